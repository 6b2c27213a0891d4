import { readFileSync } from "node:fs";
import { decodeText } from "@dister/model/text";
import { type Config, DisterError, type Logger, ROLE } from "@dister/types";
import { ConfigSchema } from "@dister/types/internal/schemas";
import { type TlsFiles, warnIfReadable } from "./tls-files.ts";

/**
 * The configuration keys that contain a secret. Each has a second key with the suffix `File`, which names a file with the secret.
 */
export const SECRET_KEYS = ["Secret", "ClientSecret"] as const;

/** Returns the secrets in a `Secret` or `ClientSecret` as a list. The setting can hold none, one, or several. */
export function secretList(value: Config["Secret"]): readonly string[] {
  return value === "" ? [] : [value].flat();
}

/**
 * Returns the keys that can open a backup or the CA's key: those of `Secret`, of which the first also encrypts, and the former ones.
 * @throws DisterError `DISTER_ERR_CONFIG` for an unreadable file.
 */
export function openingSecrets({ Secret, FormerSecretFile }: Config): readonly string[] {
  // A backup of 0.6.0 can be encrypted with a key that is not text, so these bytes need not be UTF-8.
  const former = FormerSecretFile === "" ? "" : bytesOf(FormerSecretFile, refusal("FormerSecretFile")).toString();
  return [...secretList(Secret), ...keysIn(former)];
}

/** Returns the credentials with which nodes prove to each other that they belong to the group. */
export function peerCredentials(config: Config, tls: TlsFiles | undefined) {
  return {
    group: config.Group,
    secret: config.Secret || undefined,
    clientSecret: config.ClientSecret || undefined,
    tls: tls && { credentials: () => tls.current, strictHosts: config.Tls.strictHosts },
  };
}

/** True if the node refuses peers that have neither a secret nor a certificate. */
export function requiresCredentials(config: Config): boolean {
  const hasSecret = SECRET_KEYS.some((key) => config[key] !== "" || config[`${key}File`] !== "");
  return hasSecret || config.Tls.cert !== "";
}

/**
 * Reads the secret files and sets the corresponding keys.
 * @throws DisterError `DISTER_ERR_CONFIG` for an unreadable or empty file, and for conflicting secrets.
 */
export function withSecretFiles(config: Config, logger: Logger): Config {
  const secrets = SECRET_KEYS.filter((key) => config[`${key}File`] !== "").map((key) => {
    const name = `${key}File` as const;
    const path = config[name];
    const refuse = refusal(name);
    if (config[key] !== "")
      throw refuse(`${path} in addition to ${key}`, "only one of them", {
        message: `both ${key} and ${name} are set. Remove one of them`,
      });
    const text = textOf(path, refuse);
    const lines = keysIn(text);
    if (!ConfigSchema.shape[key].safeParse(lines).success) {
      throw refuse(`${path} with ${text.length} characters`, "a file with 1 to 8 lines of at most 1024 characters");
    }
    warnIfReadable(path, name, logger);
    return [key, lines] as const;
  });
  if (config.FormerSecretFile !== "") warnIfReadable(config.FormerSecretFile, "FormerSecretFile", logger);
  const read = { ...config, ...Object.fromEntries(secrets), Agent: withTokenFile(config.Agent, logger) };
  assertSeparate(read);
  return read;
}

function withTokenFile(agent: Config["Agent"], logger: Logger): Config["Agent"] {
  const key = "Agent.tokenFile";
  const path = agent.tokenFile;
  if (path === "") return agent;
  const refuse = refusal(key);
  if (agent.token !== "")
    throw refuse(`${path} in addition to Agent.token`, "only one of them", {
      message: `both Agent.token and ${key} are set. Remove one of them`,
    });
  return { ...agent, token: readTokenFile({ key, path }, logger) };
}

/** @throws DisterError `DISTER_ERR_CONFIG`, which names `key`, unless the file contains one token. */
export function readTokenFile({ key, path }: { key: string; path: string }, logger: Logger): string {
  const refuse = refusal(key);
  const token = textOf(path, refuse);
  if (!/^\S{1,200}$/.test(token)) throw refuse(`${path} with ${token.length} characters`, "a file with one token");
  warnIfReadable(path, key, logger);
  return token;
}

function refusal(key: string) {
  return (got: string, allowed: string, options?: { cause?: unknown; message?: string }): DisterError =>
    new DisterError("DISTER_ERR_CONFIG", { key, got, allowed }, options);
}

/**
 * Requires that `ClientSecret` differs from `Secret`, and that a client node does not have both. The secret of client nodes must
 * not give access to the connections between servers.
 */
function assertSeparate({ Role, Secret, ClientSecret }: Config): void {
  const isShared = secretList(ClientSecret).some((one) => secretList(Secret).includes(one));
  if (ClientSecret === "" || (Role === ROLE.client ? Secret === "" : Secret !== "" && !isShared)) return;
  const [got, allowed] =
    Role === ROLE.client
      ? ["a value in addition to Secret", "only one of them on a client node"]
      : [Secret === "" ? "a value without Secret" : "the value of Secret", "a different value in addition to Secret"];
  const serverProblem = Secret === "" ? "ClientSecret is set, but Secret is not" : "ClientSecret is the same as Secret";
  const message =
    Role === ROLE.client
      ? "both Secret and ClientSecret are set. A client node needs only one of them"
      : `${serverProblem}. A server needs both, with different values`;
  throw new DisterError("DISTER_ERR_CONFIG", { key: "ClientSecret", got, allowed }, { message });
}

function keysIn(text: string): string[] {
  return text.split("\n").flatMap((line) => line.trim() || []);
}

function bytesOf(path: string, refuse: ReturnType<typeof refusal>): Buffer {
  try {
    return readFileSync(path);
  } catch (cause) {
    throw refuse(`${path} (${(cause as NodeJS.ErrnoException).code})`, "a readable file", { cause });
  }
}

function textOf(path: string, refuse: ReturnType<typeof refusal>): string {
  const bytes = bytesOf(path, refuse);
  try {
    return decodeText(bytes, path).trim();
  } catch (cause) {
    throw refuse(path, "text in UTF-8", { cause, message: (cause as Error).message });
  }
}

/** Warns about secrets on the command line, which is visible to all users of the machine. */
export function warnSecretFlags(flags: ReadonlyMap<string, string>, logger: Logger): void {
  for (const key of SECRET_KEYS) {
    if (!flags.has(key.toLowerCase())) continue;
    const fields = { flag: `--${key}`, allowed: `${key}File, the configuration file, or the environment` };
    logger.warn("secret on the command line is visible to all users", fields);
  }
}
