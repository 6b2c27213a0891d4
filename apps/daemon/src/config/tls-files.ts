import { readFile, stat } from "node:fs/promises";
import { decodeText, fileProblem } from "@dister/model/text";
import { type Clock, type Config, DisterError, isDisterError, type Logger, ROLE, type Timer } from "@dister/types";
import { isReadableByAll } from "@dister/types/internal/files";
import { TlsCredentials } from "@dister/wire";

/** Interval between checks of the files, in milliseconds. */
const CHECK_MS = 10_000;
const DAY_MS = 86_400_000;
/** Remaining validity at which daily warnings start, in milliseconds. */
const SOON_MS = 14 * DAY_MS;
const FIELDS = ["cert", "key", "ca"] as const;

type TlsConfig = Pick<Config, "Tls" | "Group" | "Role">;

interface Loaded {
  readonly fingerprint: string;
  readonly credentials: TlsCredentials;
}

interface Parts {
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * The certificate files of a node, reloaded when they change. If the new files are invalid, the node logs an error and keeps
 * the old certificates.
 */
export class TlsFiles {
  readonly #config: TlsConfig;
  readonly #parts: Parts;
  #current: TlsCredentials;
  /**
   * The inodes, sizes, and modification times of the certificate files when they were last loaded. `#checked` has the same data
   * from the last check for changes.
   */
  #loaded: string;
  #checked: string;
  #timer: Timer | undefined;
  #warnedMs = Number.NEGATIVE_INFINITY;
  #isExpiryReported = false;
  #isClosed = false;

  private constructor(config: TlsConfig, parts: Parts, { fingerprint, credentials }: Loaded) {
    this.#config = config;
    this.#parts = parts;
    this.#loaded = fingerprint;
    this.#checked = fingerprint;
    this.#current = credentials;
    warnIfReadable(config.Tls.key, "Tls.key", parts.logger);
    this.#warnBeforeExpiry();
    this.#wait();
  }

  /**
   * Loads the files and watches them; returns undefined if `Tls` is not set.
   * @throws DisterError `DISTER_ERR_CONFIG` with the name of the key.
   */
  static async open(config: TlsConfig, parts: Parts): Promise<TlsFiles | undefined> {
    if (config.Tls.cert === "") return undefined;
    const fingerprint = await fingerprintOf(config.Tls);
    return new TlsFiles(config, parts, { fingerprint, credentials: await readCredentials(config, parts.clock) });
  }

  /** The certificates for new connections. */
  get current(): TlsCredentials {
    return this.#current;
  }

  /** Reloads the files now, even if they have not changed. Never rejects. */
  async reload(): Promise<void> {
    this.#checked = await fingerprintOf(this.#config.Tls);
    await this.#load();
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  #wait(): void {
    if (!this.#isClosed) this.#timer = this.#parts.clock.setTimer(CHECK_MS, () => void this.#check());
  }

  /**
   * Reloads changed files once they have stayed the same for one check interval. The certificate and the key are separate files,
   * and must not be read halfway through an update.
   */
  async #check(): Promise<void> {
    const before = this.#checked;
    this.#checked = await fingerprintOf(this.#config.Tls);
    if (this.#checked === before && this.#checked !== this.#loaded) await this.#load();
    this.#warnBeforeExpiry();
    this.#wait();
  }

  async #load(): Promise<void> {
    const { logger } = this.#parts;
    this.#loaded = this.#checked;
    try {
      this.#current = await readCredentials(this.#config, this.#parts.clock);
      const validTo = new Date(this.#current.validToMs).toISOString();
      logger.info("certificates reloaded", { cert: this.#config.Tls.cert, validTo });
      this.#warnedMs = Number.NEGATIVE_INFINITY;
    } catch (error) {
      const reason = isDisterError(error) ? error.message : String(error);
      logger.error("certificate reload failed", { reason });
    }
  }

  #warnBeforeExpiry(): void {
    const { clock, logger } = this.#parts;
    const now = clock.wallMs();
    const leftMs = this.#current.validToMs - now;
    const expired = leftMs <= 0;
    const isReported = this.#isExpiryReported === expired && clock.nowMs() - this.#warnedMs < DAY_MS;
    if (leftMs > SOON_MS || isReported) return;
    this.#warnedMs = clock.nowMs();
    this.#isExpiryReported = expired;
    const { validToMs, expiringIssuer: issuer } = this.#current;
    const validTo = new Date(validToMs).toISOString();
    const fields = { cert: this.#config.Tls.cert, validTo, ...(issuer !== undefined && { issuer }) };
    if (!expired) logger.warn("certificate expires soon", fields);
    else logger.error("certificate expired", fields);
  }
}

async function readCredentials({ Tls, Group, Role }: TlsConfig, clock: Clock): Promise<TlsCredentials> {
  const read = (field: (typeof FIELDS)[number]): Promise<string> =>
    readFile(Tls[field])
      .then((bytes) => decodeText(bytes, Tls[field]))
      .catch((cause: unknown) => {
        const got = `${Tls[field]} (${fileProblem(cause)})`;
        throw new DisterError(
          "DISTER_ERR_CONFIG",
          { key: `Tls.${field}`, got, allowed: "a readable PEM file" },
          { cause },
        );
      });
  const pem = { cert: await read("cert"), key: await read("key"), ca: await read("ca") };
  return TlsCredentials.of(pem, { group: Group, client: Role === ROLE.client, wallMs: clock.wallMs() });
}

/** Returns a text that changes whenever one of the files changes, appears, or disappears. */
async function fingerprintOf(paths: Config["Tls"]): Promise<string> {
  const states: string[] = [];
  for (const field of FIELDS) {
    const found = await stat(paths[field]).catch(() => undefined);
    states.push(found === undefined ? "none" : `${found.ino} ${found.size} ${found.mtimeMs}`);
  }
  return states.join("; ");
}

/** Warns about a secret file that all users of the machine can read. */
export function warnIfReadable(path: string, key: string, logger: Logger): void {
  if (!isReadableByAll(path)) return;
  logger.warn("secret file is readable by all users", { key, path, allowed: "mode 0600" });
}
