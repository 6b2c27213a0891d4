import { writtenAddress } from "../addresses/host-and-port.ts";
import type { CheckConfig } from "./check-schema.ts";

/** The timing of a check that does not set its own. */
export const CHECK_TIMING = Object.freeze({ intervalMs: 2_000, timeoutMs: 2_000, rise: 1, fall: 2 });

/** A check with all defaults. Its target is `url` for `http`, `script` for `custom`, none for `ttl`, otherwise `host` and `port`. */
export type Check = CheckConfig & Record<keyof typeof CHECK_TIMING, number> & { id: string };

/** The fields that hold the state of an instance, as opposed to its definition. */
export const INSTANCE_STATE_FIELDS = Object.freeze([
  "definedIndex",
  "health",
  "machineChecks",
  "statusChangedAtMs",
  "sinceMs",
  "mode",
  "operatorMode",
  "machineDrained",
  "machineZone",
  "away",
  "portFailure",
  "lastResortUntilMs",
  "expired",
  "modeKeptUntilMs",
  "checkStates",
  "position",
  "owner",
  "author",
] as const);

/** The fields of an instance that its checks depend on, in a record or in a reply. */
export interface Checked {
  readonly host?: string | undefined;
  readonly port?: number | undefined;
  readonly checks: readonly CheckConfig[];
}

/**
 * Returns the checks of an instance with all defaults. The address of a check defaults to that of the instance, and a `url` that is
 * a path gets the check's host and port.
 */
export function checksOf(instance: Checked): Check[] {
  return instance.checks.map((check, at) => {
    const { id = String(at + 1), host = instance.host, port = instance.port, url } = check;
    // `Object.assign` is faster than a spread with further fields, and this runs for thousands of instances in one command.
    const complete: Check = Object.assign({}, check, {
      id,
      host,
      port,
      intervalMs: check.intervalMs ?? CHECK_TIMING.intervalMs,
      timeoutMs: check.timeoutMs ?? CHECK_TIMING.timeoutMs,
      rise: check.rise ?? CHECK_TIMING.rise,
      fall: check.fall ?? CHECK_TIMING.fall,
    });
    if (url?.startsWith("/") && host && port) complete.url = `http://${writtenAddress(host, port)}${url}`;
    return complete;
  });
}
