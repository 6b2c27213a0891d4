import { readFileSync } from "node:fs";
import { resolve, sep } from "node:path";
import { repeatedKey, repeatedKeyText } from "@dister/model/json";
import { parseDuration } from "@dister/model/text";
import { type Config, DisterError, ROLE } from "@dister/types";
import { accepts, checkNoSurplus, checkObject, invalidArgument, nearest } from "@dister/types/internal/arguments";
import { assertPrivatePath } from "@dister/types/internal/files";
import { CONFIG_DEFAULTS, ConfigSchema, firstProblem } from "@dister/types/internal/schemas";
import { type ParseError, parse, printParseErrorCode } from "jsonc-parser";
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

type Tree = { [key: string]: unknown };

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
    .filter(([, value]) => typeof value !== "object" || Array.isArray(value))
    .map(([key]) => key.toLowerCase()),
  ...SHORT_FLAGS.keys(),
];

/** True for a flag of {@link CONFIG_FLAGS} whose key is true or false. */
export function isBooleanFlag(flag: string): boolean {
  const child = (tree: unknown, name: string): unknown => (tree as Tree)[keyOf(name, tree as Tree, "")];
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
  const tree: Tree = {};
  mergeFile(tree, readConfigFile(cfg ?? env["DISTER_CFG"]) ?? {}, CONFIG_DEFAULTS as Tree, "");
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

function variableNames(tree: Tree, prefix: string): string[] {
  return Object.entries(tree).flatMap(([key, value]) => {
    const name = `${prefix}${key.toUpperCase()}`;
    return isTree(value) ? variableNames(value, `${name}_`) : [name];
  });
}

/** Path of the configuration file if it contains a secret. */
export function fileWithSecret(sources: Pick<ConfigSources, "cfg" | "env">): string | undefined {
  const path = sources.cfg ?? sources.env["DISTER_CFG"];
  const tree = readConfigFile(path) ?? {};
  const secrets = SECRET_KEYS.map((key) => key.toLowerCase());
  const set = Object.entries(tree).some(([key, value]) => secrets.includes(key.toLowerCase()) && value !== "");
  return set ? (path ?? "dister.json") : undefined;
}

/**
 * Parses JSON with comments.
 * @param refuse - builds the error for a syntax problem. The description contains the line number, but none of the text.
 */
export function parseJsonc(text: string, refuse: (problem: string) => Error): unknown {
  const errors: ParseError[] = [];
  const tree: unknown = parse(text, errors, { allowTrailingComma: true });
  const [error] = errors;
  if (error === undefined) return tree;
  throw refuse(`${printParseErrorCode(error.error)} in line ${text.slice(0, error.offset).split("\n").length}`);
}

function readConfigFile(path: string | undefined): Tree | undefined {
  const file = path ?? "dister.json";
  assertNoDash("--cfg", file);
  let text: string;
  try {
    text = readFileSync(file, "utf8");
  } catch (cause) {
    if (path === undefined && (cause as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    const got = (cause as Error).message;
    throw new DisterError("DISTER_ERR_CONFIG", { key: "--cfg", got, allowed: "a readable file" }, { cause });
  }
  // Without --cfg, the file comes from the current directory, where another user may have planted it.
  if (path === undefined) assertPrivatePath(file, { isShared: true });
  const tree = parseJsonc(
    text,
    (got) => new DisterError("DISTER_ERR_CONFIG", { key: file, got, allowed: "JSON with comments" }),
  );
  if (typeof tree !== "object" || tree === null || Array.isArray(tree)) {
    throw new DisterError("DISTER_ERR_CONFIG", { key: file, got: "another type", allowed: "an object" });
  }
  const repeated = repeatedKey(text, { isLoose: true });
  if (repeated !== undefined) {
    const details = { key: repeated.path, got: "two values", allowed: "one value" };
    throw new DisterError("DISTER_ERR_CONFIG", details, { message: `${file}: ${repeatedKeyText(repeated)}` });
  }
  return tree as Tree;
}

/** Finds a key without regard to case. */
function keyOf(name: string, known: Tree, path: string): string {
  const key = Object.keys(known).find((one) => one.toLowerCase() === name.toLowerCase());
  if (key !== undefined) return key;
  const close = nearest(name, Object.keys(known));
  const allowed = close === undefined ? Object.keys(known).join(", ") : `${path}${close}`;
  throw new DisterError(
    "DISTER_ERR_CONFIG",
    { key: `${path}${name}`, got: "an unknown key", allowed },
    {
      message: `unknown configuration key ${path}${name}. ${close === undefined ? `The keys are: ${allowed}` : `Did you mean ${allowed}?`}`,
    },
  );
}

function isTree(value: unknown): value is Tree {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function mergeFile(into: Tree, from: Tree, known: Tree, path: string): void {
  for (const [name, value] of Object.entries(from)) {
    const key = keyOf(name, known, path);
    if (isTree(known[key]) && isTree(value)) {
      const inner: Tree = {};
      into[key] = inner;
      mergeFile(inner, value, known[key], `${path}${key}.`);
    } else if (typeof value === "string") setText(into, key, value, known[key]);
    else into[key] = value;
  }
}

/** Sets an existing key from text, converted to the type of its default. */
function setByPath(into: Tree, path: readonly string[], text: string): void {
  let tree = into;
  let known = CONFIG_DEFAULTS as Tree;
  for (const name of path) {
    const key = keyOf(name, known, "");
    const fallback = known[key];
    if (!isTree(fallback)) return setText(tree, key, text, fallback);
    tree[key] ??= {};
    tree = tree[key] as Tree;
    known = fallback;
  }
}

/** Sets a key from text; an empty text selects the default, as in the original system. */
function setText(tree: Tree, key: string, text: string, fallback: unknown): void {
  const ms = key.endsWith("Ms") ? parseDuration(text) : undefined;
  if (text === "") delete tree[key];
  else if (ms !== undefined) tree[key] = Math.round(ms);
  else tree[key] = fromText(text, fallback);
}

function fromText(text: string, fallback: unknown): unknown {
  if (typeof fallback === "number") return /^-?\d{1,15}$/.test(text) ? Number(text) : text;
  if (typeof fallback === "boolean")
    return text === "true" || text === "1" ? true : text === "false" || text === "0" ? false : text;
  if (Array.isArray(fallback)) {
    return text
      .split(",")
      .map((item) => item.trim())
      .filter((item) => item !== "");
  }
  return text;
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
  if (config.Role !== ROLE.client || config.Peers.length > 0 || config.Scan) return;
  const allowed = "at least one server address, or Scan";
  throw new DisterError(
    "DISTER_ERR_CONFIG",
    { key: "Peers", got: "nothing with Role client", allowed },
    { message: "a client node needs a server to connect to. List at least one server in Peers, or set Scan" },
  );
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
