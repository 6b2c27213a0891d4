import { readFileSync } from "node:fs";
import { resolve, sep } from "node:path";
import { type ConfigTree, isSection, keyOf, parseConfigFile, setByPath } from "@dister/model/config-file";
import { type Config, DisterError, ROLE } from "@dister/types";
import type { DirectoryMeta } from "@dister/types/internal";
import { accepts, checkNoSurplus, checkObject, invalidArgument, nearest } from "@dister/types/internal/arguments";
import { assertPrivatePath } from "@dister/types/internal/files";
import { CONFIG_DEFAULTS, ConfigSchema, firstProblem } from "@dister/types/internal/schemas";
import { assertApiSecured, assertReachable, assertSecured, assertUsableIp } from "./listen-rules.ts";
import { SECRET_KEYS } from "./secrets.ts";

/** Sources of a configuration, in ascending order of precedence. */
export interface ConfigSources {
  /** Path of the file; default: `dister.json` in the working directory, if it exists. */
  readonly cfg?: string | undefined;
  /** For example `process.env`. Variables whose names start with `DISTER_` set keys, and `DISTER_CFG` is the default of `cfg`. */
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Flags by lower-case name, such as `minnode`. */
  readonly flags: ReadonlyMap<string, string>;
}

const checkSources = accepts.fields<ConfigSources>({
  cfg: accepts.optional(accepts.string(0)),
  env: checkObject,
  flags: (field, value) => {
    if (!(value instanceof Map)) throw invalidArgument(field, value, 'a Map, such as new Map([["minnode", "1"]])');
  },
});

/**
 * Environment variables that are not configuration keys: `DISTER_URL`, `DISTER_CFG`, those that `dister` sets for a command,
 * and those that Kubernetes sets for a service named `dister`.
 */
const OTHER_VARIABLES =
  /^DISTER_(URL|TOKEN|TOKEN_FILE|CA_FILE|KEYPAIR_DIR|CFG|TREE|ROUTE|LOCK_TOKEN|LOCK_FENCE|PORT|PORT_.*|SERVICE_HOST|SERVICE_PORT.*)$/;

const PREFIX = "DISTER_";

/** Short flags for nested keys. */
const SHORT_FLAGS: ReadonlyMap<string, readonly string[]> = new Map([
  ["raftport", ["Ports", "raft"]],
  ["replport", ["Ports", "repl"]],
  ["apiport", ["Ports", "api"]],
  ["apihost", ["Api", "host"]],
  ["apihosts", ["Api", "hosts"]],
  ["apiorigins", ["Api", "origins"]],
  ["tlscert", ["Tls", "cert"]],
  ["tlskey", ["Tls", "key"]],
  ["tlsca", ["Tls", "ca"]],
  ["tlsstricthosts", ["Tls", "strictHosts"]],
  ["heartbeatms", ["Election", "heartbeatMs"]],
  ["timeoutms", ["Election", "timeoutMs"]],
  ["checkscustom", ["Checks", "custom"]],
  ["checkstargets", ["Checks", "targets"]],
  ["checksca", ["Checks", "ca"]],
  ["checksobservers", ["Checks", "observers"]],
  ["checksdampingms", ["Checks", "dampingMs"]],
  ["cachebytes", ["Cache", "bytes"]],
  ["deadafterms", ["Cleanup", "deadAfterMs"]],
  ["minvoters", ["Cleanup", "minVoters"]],
  ["backupsdirectory", ["Backups", "directory"]],
  ["agenttokenfile", ["Agent", "tokenFile"]],
  ["agentleasems", ["Agent", "leaseMs"]],
  ["agentdirectory", ["Agent", "directory"]],
  ["consulport", ["Consul", "port"]],
  ["consulhost", ["Consul", "host"]],
  ["dnsport", ["Dns", "port"]],
  ["dnshost", ["Dns", "host"]],
]);

/** All environment variables that set a key. */
const VARIABLES: readonly string[] = variableNames(CONFIG_DEFAULTS, PREFIX);

/** All flags that set a key, in lower case. */
export const CONFIG_FLAGS: readonly string[] = [
  ...Object.entries(CONFIG_DEFAULTS)
    .filter(([, value]) => !isSection(value))
    .map(([key]) => key.toLowerCase()),
  ...SHORT_FLAGS.keys(),
];

/** True for a flag of {@link CONFIG_FLAGS} whose key is true or false. */
export function isBooleanFlag(flag: string): boolean {
  const child = (tree: unknown, name: string): unknown => (tree as ConfigTree)[keyOf(name, tree as ConfigTree, "")];
  return (
    CONFIG_FLAGS.includes(flag) && typeof (SHORT_FLAGS.get(flag) ?? [flag]).reduce(child, CONFIG_DEFAULTS) === "boolean"
  );
}

/**
 * Loads the configuration from the file, the environment, and the flags. Keys are case-insensitive, so that a file written for
 * the original system of 2018 loads unchanged.
 * @throws DisterError `DISTER_ERR_CONFIG` with a one-line message that names the key, the value, and the expected values.
 * @example
 * ```js
 * const config = loadConfig({ env: process.env, flags: new Map([["minnode", "1"]]) });
 * ```
 */
export function loadConfig(options: ConfigSources, ...surplus: undefined[]): Config {
  checkNoSurplus(surplus);
  checkSources("options", options);
  const { cfg, env, flags } = options;
  const tree = readConfigFile(cfg ?? env["DISTER_CFG"]) ?? {};
  for (const name of variablesOf(env)) {
    const path = keyPathOf(name);
    if (path === undefined) assertNotMisspelled(name);
    else setByPath(tree, path, env[name]!);
  }
  for (const [flag, text] of flags) setByPath(tree, SHORT_FLAGS.get(flag) ?? [flag], text);
  const read = ConfigSchema.safeParse(tree);
  if (!read.success) {
    const { field, got, allowed } = firstProblem(read.error, tree, "configuration");
    throw new DisterError("DISTER_ERR_CONFIG", { key: field, got, allowed });
  }
  for (const [key, path] of Object.entries(pathsOf(read.data))) assertNoDash(key, path);
  assertPossible(read.data);
  return read.data;
}

/** The keys that name a file or a directory, with their values. */
function pathsOf({
  SavePath,
  LogPath,
  SecretFile,
  FormerSecretFile,
  ClientSecretFile,
  Tls,
  Checks,
  Backups,
  Agent,
}: Config) {
  return {
    SavePath,
    LogPath,
    SecretFile,
    FormerSecretFile,
    ClientSecretFile,
    "Tls.cert": Tls.cert,
    "Tls.key": Tls.key,
    "Tls.ca": Tls.ca,
    "Checks.ca": Checks.ca,
    "Backups.directory": Backups.directory,
    "Agent.tokenFile": Agent.tokenFile,
    "Agent.defaultTokenFile": Agent.defaultTokenFile,
    "Agent.directory": Agent.directory,
  };
}

/** Refuses `-` as a path. Users mean standard input or output by it, and would get a file with that name. */
export function assertNoDash(key: string, path: string): void {
  if (path !== "-") return;
  const message = `${key} needs a path, and cannot use standard input or output. For a file named -, write ./-`;
  throw new DisterError("DISTER_ERR_CONFIG", { key, got: path, allowed: "a path" }, { message });
}

/** Returns advice for a flag that is written like a nested key, such as `Ports.api`; undefined if there is no such key. */
export function nestedFlagAdvice(name: string): string | undefined {
  const variable = PREFIX + name.toUpperCase().replaceAll(".", "_");
  if (!name.includes(".") || !VARIABLES.includes(variable)) return undefined;
  const [flag] = [...SHORT_FLAGS].find(([, path]) => path.join(".").toLowerCase() === name.toLowerCase()) ?? [];
  return flag === undefined ? `Set this key in the file, or with the variable ${variable}` : `Did you mean --${flag}?`;
}

/** Variables that start with `DISTER_` but set no key. They can belong to other programs, so they only cause a warning. */
export function unknownVariables(env: ConfigSources["env"]): string[] {
  return variablesOf(env).filter((name) => keyPathOf(name) === undefined);
}

/** The variables that Kubernetes and Docker set for a service whose name starts with `dister-`. */
const OF_A_SERVICE = /_PORT(_|$)|_SERVICE_/;

/** Refuses a variable that nearly names a key, because the node would start without that setting, such as its secret. */
function assertNotMisspelled(variable: string): void {
  const name = variable.slice(PREFIX.length);
  // A short name is close to too many keys.
  if (name.length < 5 || OF_A_SERVICE.test(variable)) return;
  const meant = nearest(
    name,
    VARIABLES.map((one) => one.slice(PREFIX.length)),
  );
  if (meant === undefined) return;
  const message = `the variable ${variable} sets nothing. Did you mean ${PREFIX}${meant}? Otherwise, unset it for this program`;
  throw new DisterError("DISTER_ERR_CONFIG", { key: variable }, { message });
}

function variablesOf(env: ConfigSources["env"]): string[] {
  return Object.keys(env).filter(
    (name) => name.startsWith(PREFIX) && env[name] !== undefined && !OTHER_VARIABLES.test(name),
  );
}

/** Path of the key that a variable sets; undefined if it sets none. */
function keyPathOf(variable: string): string[] | undefined {
  return VARIABLES.includes(variable.toUpperCase()) ? variable.slice(PREFIX.length).split("_") : undefined;
}

function variableNames(tree: ConfigTree, prefix: string): string[] {
  return Object.entries(tree).flatMap(([key, value]) => {
    const name = `${prefix}${key.toUpperCase()}`;
    return isSection(value) ? variableNames(value, `${name}_`) : [name];
  });
}

/** Path of the configuration file if it contains a secret. */
export function fileWithSecret(sources: Pick<ConfigSources, "cfg" | "env">): string | undefined {
  const path = sources.cfg ?? sources.env["DISTER_CFG"];
  const tree = readConfigFile(path) ?? {};
  return SECRET_KEYS.some((key) => key in tree) ? (path ?? "dister.json") : undefined;
}

function readConfigFile(path: string | undefined): ConfigTree | undefined {
  const file = path ?? "dister.json";
  assertNoDash("--cfg", file);
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(file);
  } catch (cause) {
    if (path === undefined && (cause as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    const got = (cause as Error).message;
    throw new DisterError("DISTER_ERR_CONFIG", { key: "--cfg", got, allowed: "a readable file" }, { cause });
  }
  // Without --cfg, the file comes from the current directory, where another user may have planted it.
  if (path === undefined) assertPrivatePath(file, { isShared: true });
  return parseConfigFile(bytes, file);
}

/** @throws DisterError `DISTER_ERR_CONFIG` if the node could not reach its peers, or would be open to the network. */
export function assertPossible(config: Config): void {
  assertReachable(config);
  assertSecured(config);
  assertApiSecured(config);
  assertUsableIp(config);
  if (config.Role === ROLE.client && config.Backups.directory !== "") {
    const got = `${config.Backups.directory} with Role client`;
    throw new DisterError(
      "DISTER_ERR_CONFIG",
      { key: "Backups.directory", got, allowed: "Role server or monitor" },
      {
        message:
          "Backups.directory is set, but a client node has no data to back up. Set it on a server or a monitor instead",
      },
    );
  }
  assertBackupsApart(config);
  // The files of `Agent.directory` can name the zone too. They are read when the node starts.
  if (config.Agent.directory === "") assertHasZone(config);
  if (config.Role !== ROLE.client || config.Peers.length > 0 || config.Scan) return;
  const allowed = "at least one server address, or Scan";
  throw new DisterError(
    "DISTER_ERR_CONFIG",
    { key: "Peers", got: "nothing with Role client", allowed },
    { message: "a client node needs a server to connect to. List at least one server in Peers, or set Scan" },
  );
}

/**
 * @param fromFiles - the metadata in the files of `Agent.directory`.
 * @throws DisterError `DISTER_ERR_CONFIG` if the node is to prefer a zone, and has none.
 */
export function assertHasZone({ PreferZone, Meta }: Config, fromFiles?: DirectoryMeta): void {
  if (!PreferZone || (Meta["zone"] ?? fromFiles?.values["zone"]) !== undefined) return;
  const advice =
    'PreferZone is set, but this machine has no zone. Add "Meta": { "zone": "NAME" }, or remove PreferZone';
  const causes = Array.from(fromFiles?.errors ?? [], ([file, reason]) => `${file}: ${reason}`);
  const message = [advice, ...causes].join(". ");
  const details = { key: "PreferZone", got: "true without a zone", allowed: "a zone in Meta" };
  throw new DisterError("DISTER_ERR_CONFIG", details, { message });
}

/** Refuses backups inside the data directory, because a reset would move or delete them together with the data. */
function assertBackupsApart({ Backups, SavePath }: Config): void {
  const data = resolve(SavePath, "dister.db");
  if (Backups.directory === "" || !`${resolve(Backups.directory)}${sep}`.startsWith(`${data}${sep}`)) return;
  const message = `Backups.directory is inside the data directory ${data}, so a reset would remove the backups too. Choose a directory beside it`;
  throw new DisterError(
    "DISTER_ERR_CONFIG",
    { key: "Backups.directory", got: Backups.directory, allowed: "another directory" },
    { message },
  );
}
