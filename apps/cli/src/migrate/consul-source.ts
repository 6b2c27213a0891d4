import { EXIT } from "../terminal/exit-code.ts";
import { CommandError } from "../terminal/failure.ts";
import { printable, shortened } from "../terminal/table.ts";

export interface ConsulKey {
  readonly Key: string;
  /** The value in base64. */
  readonly Value: string | null;
  /** The 64-bit flags as a decimal string. */
  readonly Flags: string;
  /** The id of the session that holds the key's lock, if any. */
  readonly Session?: string;
}

/** What a token can see of a running Consul. */
export interface ConsulContent {
  readonly keys: readonly ConsulKey[];
  /** Names of the services, without that of Consul's own servers. */
  readonly services: readonly string[];
  readonly sessions: number;
  readonly preparedQueries: number;
  /** The number of ACL tokens in Consul; null if the token used for the migration is not allowed to list tokens. */
  readonly tokens: number | null;
}

/** The time limit for one reply of Consul. It is long, because all keys come in a single reply. */
const REPLY_MS_MAX = 300_000;
const TOKEN_HINT = "The token for Consul comes from --consul-token-file, CONSUL_HTTP_TOKEN_FILE, or CONSUL_HTTP_TOKEN.";

/** Reads the HTTP API of Consul, and never writes. */
export class ConsulSource {
  readonly #url: string;
  readonly #token: string;

  /** @param token - empty for none. */
  constructor(url: string, token: string) {
    this.#url = url.replace(/\/$/, "");
    this.#token = token;
  }

  /**
   * Reads everything that a migration needs.
   * @throws CommandError if a part cannot be read, because the copy would be incomplete.
   */
  async read(): Promise<ConsulContent> {
    return {
      services: Object.keys(await this.#json("catalog/services")).filter((name) => name !== "consul"),
      keys: (await this.#list("kv/", { query: "&recurse", emptyStatus: 404 })) as ConsulKey[],
      sessions: (await this.#list("session/list")).length,
      preparedQueries: (await this.#list("query")).length,
      tokens: await this.#tokenCount(),
    };
  }

  async #tokenCount(): Promise<number | null> {
    try {
      // 401 means that access control is off.
      return (await this.#list("acl/tokens", { emptyStatus: 401 })).length;
    } catch (error) {
      if (error instanceof CommandError && error.exitCode !== EXIT.unreachable) return null;
      throw error;
    }
  }

  async #list(path: string, options?: { query?: string; emptyStatus: number }): Promise<unknown[]> {
    const list = await this.#json(path, options);
    if (Array.isArray(list)) return list;
    throw this.#unexpected(path, "no list");
  }

  async #json(path: string, { query = "", emptyStatus = 0 } = {}): Promise<object> {
    const { status, text } = await this.#get(`${path}?consistent${query}`);
    if (status === emptyStatus) return [];
    const excerpt = printable(shortened(text.trim(), 200));
    if (status === 403) {
      throw new CommandError(
        "DISTER_ERR_DENIED",
        `Consul denies access: ${path}: ${excerpt}\n${TOKEN_HINT}`,
        EXIT.denied,
      );
    }
    if (status !== 200) throw this.#unexpected(path, `status ${status}: ${excerpt}`);
    try {
      // Parse the flags as strings, because they have 64 bits, more than a JavaScript number can hold.
      return JSON.parse(text.replaceAll(/("Flags": ?)(\d+)/g, '$1"$2"')) ?? [];
    } catch {
      throw this.#unexpected(path, "invalid JSON");
    }
  }

  async #get(target: string): Promise<{ status: number; text: string }> {
    try {
      const response = await fetch(`${this.#url}/v1/${target}`, {
        headers: this.#token === "" ? {} : { "X-Consul-Token": this.#token },
        // Do not follow redirects, which would send the token to another server.
        redirect: "manual",
        signal: AbortSignal.timeout(REPLY_MS_MAX),
      });
      return { status: response.status, text: await response.text() };
    } catch (error) {
      const { message } = ((error as Error).cause ?? error) as Error;
      const problem = `no answer from Consul at ${this.#url}: ${message}`;
      throw new CommandError("DISTER_ERR_PEER_UNREACHABLE", problem, EXIT.unreachable);
    }
  }

  #unexpected(path: string, got: string): CommandError {
    return new CommandError("DISTER_ERR_INVALID", `cannot read ${this.#url}/v1/${path}: got ${got}`, EXIT.failed);
  }
}
