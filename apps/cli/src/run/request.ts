// Turns the options of `dister run` into one request: checks that they fit together, and fills in the defaults that depend on others.

import { hostname } from "node:os";
import { assertReportable, environmentKey, releasePart } from "@dister/model";
import type { ProcessCheck } from "@dister/supervisor";
import { InvalidArgumentError } from "commander";

/** The word in `--listen` that stands for the address of this machine in the cluster. */
export const OWN_ADDRESS = "cluster";
export const LOOPBACK = "127.0.0.1";
/** The maximum number of `--env` keys. The instance reports its version of each key in its `meta`, which has a size limit. */
const ENV_KEYS_MAX = 16;

export interface Listen {
  /** The host to listen on; undefined for loopback. */
  readonly host: string | undefined;
  readonly port: number;
}

/** The options as they are parsed. Times are in milliseconds. */
export interface RunOptions {
  readonly env?: readonly string[];
  readonly count: number;
  readonly cwd?: string;
  readonly fetch?: string;
  readonly fetchTimeout: number;
  readonly keepReleases: number;
  readonly exclusive?: boolean;
  readonly stopSignal: NodeJS.Signals;
  readonly stopTimeout: number;
  readonly passToken?: boolean;
  readonly stateDir?: string;
  readonly listen?: Listen;
  readonly protocol: "http" | "tcp" | "none";
  readonly port?: number;
  readonly extraPort?: readonly string[];
  readonly trustProxy?: readonly string[];
  readonly drainTimeout?: number;
  readonly check?: string;
  readonly checkHeader?: readonly string[];
  readonly checkCommand?: string;
  readonly checkInterval?: number;
  readonly checkTimeout?: number;
  readonly startTimeout: number;
  readonly hangTimeout: number;
  readonly name?: string;
  readonly host?: string;
  readonly tag?: readonly string[];
  readonly weight: number;
  readonly minWait: number;
  readonly ttl: number;
  readonly installed?: true;
  readonly install?: boolean;
  readonly uninstall?: boolean;
}

type Defaulted = "exclusive" | "drainTimeout" | "checkInterval" | "checkTimeout";

export interface RunRequest extends Omit<RunOptions, Defaulted | "check">, Required<Pick<RunOptions, Defaulted>> {
  readonly service: string;
  readonly instance: string;
  readonly command: readonly string[];
  /** The keys of `--env`, or else the default key. */
  readonly keys: readonly string[];
  readonly check: ProcessCheck;
}

/** @throws InvalidArgumentError if the options contradict each other. */
export function runRequest(service: string, command: readonly string[], options: RunOptions): RunRequest {
  const problem = command.length === 0 ? "the command is missing. Put it after --" : contradictionIn(options);
  if (problem !== undefined) throw new InvalidArgumentError(problem);
  const keys = options.env ?? [environmentKey(service)];
  for (const key of keys) assertReportable(key);
  const check = checkOf(options);
  const exclusive = options.exclusive === true || options.port !== undefined;
  return {
    // An exclusive process gets a short drain, because new requests wait until its last connection has ended.
    drainTimeout: exclusive ? 5_000 : 30_000,
    // A check command runs less often, because a command such as `celery inspect ping` needs a second or more of CPU time.
    checkInterval: check.type === "command" ? 10_000 : 1_000,
    checkTimeout: check.type === "command" ? 20_000 : 5_000,
    ...options,
    ...{ service, instance: instanceId(options.name), command, keys, check, exclusive },
  };
}

/** Returns the id of an instance of this machine, which stays the same across restarts. */
export function instanceId(name: string | undefined): string {
  const machine = hostname().replace(/\..*/, "");
  return name === undefined ? machine : `${machine}-${name}`;
}

/**
 * Returns the fixed addresses that must be free for this instance. The machine's own address is unknown without the cluster, so
 * `0.0.0.0` takes its place.
 */
export function fixedAddresses({ listen, port }: RunRequest): { host: string; port: number }[] {
  const proxy = listen && {
    host: listen.host === OWN_ADDRESS ? "0.0.0.0" : (listen.host ?? LOOPBACK),
    port: listen.port,
  };
  return [...(proxy ? [proxy] : []), ...(port === undefined ? [] : [{ host: LOOPBACK, port }])];
}

function contradictionIn(options: RunOptions): string | undefined {
  const { protocol, listen, port, check = "none", env = [] } = options;
  const exclusiveFlag = port !== undefined ? "--port" : options.exclusive && "--exclusive";
  if (exclusiveFlag && options.count > 1) return `${exclusiveFlag} allows only one process. Leave out --count`;
  if (port !== undefined && port === listen?.port) {
    return `the proxy and the program cannot both listen at port ${port}. Give --listen another port, and point your web server to it`;
  }
  if (protocol === "none" && (listen ?? port) !== undefined)
    return "--protocol none is for a program without a port. Leave out --listen and --port";
  if (protocol === "none" && check !== "none") return "--check needs a port. For a worker, use --check-command";
  if (protocol !== "http" && options.trustProxy) return "--trust-proxy needs --protocol http";
  if (options.checkHeader && !check.startsWith("/")) return "--check-header needs a path in --check";
  if (options.fetch !== undefined && releasePart(options.cwd ?? "") === undefined)
    return "--fetch needs $RELEASE in --cwd. Use single quotes, so that your shell keeps it: --cwd '/srv/shop/$RELEASE'";
  if (env.length > ENV_KEYS_MAX) return `--env can be given at most ${ENV_KEYS_MAX} times`;
  if (new Set(env).size < env.length) return "--env names the same key twice";
  return undefined;
}

function checkOf({ protocol, check, checkHeader = [], checkCommand }: RunOptions): ProcessCheck {
  if (checkCommand !== undefined) return { type: "command", command: checkCommand };
  if (check?.startsWith("/")) return { type: "http", path: check, headers: checkHeader };
  return { type: check === "none" || protocol === "none" ? "none" : "tcp" };
}
