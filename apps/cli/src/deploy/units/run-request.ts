// Turns the options of `dister run` into one request, and checks that they fit together.

import { hostname } from "node:os";
import {
  type Overrides,
  PROCESS_SETTINGS,
  pickSettings,
  processContradiction,
  RELEASE_SETTINGS,
  releaseContradiction,
} from "@dister/deploy/internal/browser";
import { WEB } from "@dister/model/deploys";
import { InvalidArgumentError } from "commander";

/** The word in `--listen` that stands for the address of this machine in the cluster. */
export const OWN_ADDRESS = "cluster";
export const LOOPBACK = "127.0.0.1";

export interface Listen {
  /** The host to listen on; undefined for loopback. */
  readonly host: string | undefined;
  /** Undefined for a free port, which is remembered. */
  readonly port: number | undefined;
}

/** The options that belong to the machine, and that no deploy can change. Times are in milliseconds. */
export interface MachineOptions {
  /** The process types. Only `--install` and `--uninstall` take several. */
  readonly process?: readonly string[];
  readonly baseDir?: string;
  readonly passToken?: boolean;
  readonly stateDir?: string;
  readonly listen?: Listen;
  readonly trustProxy?: readonly string[];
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

/** The options as they are parsed. */
export type RunOptions = MachineOptions & Overrides;

export interface RunRequest extends MachineOptions {
  readonly service: string;
  /** The first of the process types. */
  readonly type: string;
  readonly instance: string;
  /** The settings on the command line. */
  readonly overrides: Overrides;
}

/** @throws InvalidArgumentError if the options contradict each other. */
export function runRequest(service: string, command: readonly string[], options: RunOptions): RunRequest {
  const settings = pickSettings({ ...RELEASE_SETTINGS, ...PROCESS_SETTINGS }, options);
  const overrides = command.length === 0 ? settings : { ...settings, command };
  const problem = contradictionIn(options, overrides);
  if (problem !== undefined) throw new InvalidArgumentError(problem);
  return { ...options, service, type: options.process?.[0] ?? WEB, instance: instanceId(options.name), overrides };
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
export function fixedAddresses({ listen, overrides: { port } }: RunRequest): { host: string; port: number }[] {
  const host = listen?.host === OWN_ADDRESS ? "0.0.0.0" : (listen?.host ?? LOOPBACK);
  const proxy = listen?.port === undefined ? undefined : { host, port: listen.port };
  return [...(proxy ? [proxy] : []), ...(port === undefined ? [] : [{ host: LOOPBACK, port }])];
}

function contradictionIn(
  { listen, trustProxy, process: types = [], install }: MachineOptions,
  overrides: Overrides,
): string | undefined {
  const { protocol = "http", port, cwd } = overrides;
  if (types.length > 1 && !install)
    return "one dister run runs one process type. Start it once for each, or use --install";
  if (port !== undefined && port === listen?.port) {
    return `the proxy and the program cannot both listen at port ${port}. Give --listen another port, and point your web server to it`;
  }
  if (protocol === "none" && listen !== undefined)
    return "--protocol none is for a program without a port. Leave out --listen";
  if (protocol !== "http" && trustProxy) return "--trust-proxy needs --protocol http";
  // Without a command, the stored settings may have what these options need.
  if (overrides.command === undefined) return undefined;
  return (processContradiction(overrides) ?? (cwd === undefined ? undefined : releaseContradiction(overrides)))
    ?.message;
}
