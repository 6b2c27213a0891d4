import type { ServiceType } from "./check-types.ts";
import { writtenAddress } from "./instance-id.ts";
import type { CheckConfig, InstanceSpec } from "./instance-schema.ts";

/** A check with all defaults. Its target is `url` for `http`, `script` for `custom`, none for `ttl`, otherwise `host` and `port`. */
export type Check = CheckConfig & Pick<InstanceSpec, "intervalMs" | "timeoutMs" | "rise" | "fall"> & { id: string };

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
  "away",
  "lastResortUntilMs",
  "expired",
  "modeKeptUntilMs",
  "checkStates",
  "position",
  "owner",
  "author",
] as const);

/** Fields of an instance that are not part of its checks. */
const OWN_FIELDS: ReadonlySet<string> = new Set([
  "id",
  "tags",
  "meta",
  "start",
  "lease",
  "draining",
  "weight",
  "forgetMs",
  "member",
  "agent",
  "checks",
  "local",
  "installed",
  ...INSTANCE_STATE_FIELDS,
]);

interface Typed {
  readonly type?: ServiceType | undefined;
}

/**
 * Returns the checks of an instance, including their secrets: its `checks`, or else one check of its service's type. Fields that
 * a check leaves out default to the instance's fields, and a `url` that is a path gets the check's host and port.
 */
export function checksOf({ type }: Typed, instance: InstanceSpec): Check[] {
  const checks = instance.checks ?? (type === undefined ? [] : [{ type }]);
  if (checks.length === 0) return [];
  const fields = Object.keys(instance).filter((field) => !OWN_FIELDS.has(field)) as (keyof InstanceSpec)[];
  return checks.map((check, at) => {
    // Copy with a plain loop for speed, because this runs for thousands of instances while one command is applied.
    const defaults: Record<string, unknown> = Object.setPrototypeOf({ id: String(at + 1) }, null);
    for (const field of fields) defaults[field] = instance[field];
    const complete = Object.assign(defaults, check) as Check;
    const { url, host, port } = complete;
    if (url?.startsWith("/") && host && port) complete.url = `http://${writtenAddress(host, port)}${url}`;
    return complete;
  });
}
