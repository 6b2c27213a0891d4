import type { CheckConfig, ServiceNode, ServiceType } from "./schemas/instance.ts";

/** A check with all defaults. Its target is `url` for `web`, `script` for `custom`, none for `ttl`, otherwise `host` and `port`. */
export type Check = CheckConfig & Pick<ServiceNode, "interval" | "timeout" | "rise" | "fall"> & { id: string };

/** Fields with the state of an instance, which its definition does not have. */
export const INSTANCE_STATE_FIELDS = Object.freeze([
  "definedIndex",
  "checked",
  "warning",
  "statusChangedAtMs",
  "sinceMs",
  "failedAtMs",
  "mode",
  "retained",
] as const);

/** Fields of an instance that are not part of its checks. */
const OWN_FIELDS: ReadonlySet<string> = new Set([
  ...["id", "tags", "meta", "status", "start", "lease", "priority", "forget", "member", "checks"],
  ...INSTANCE_STATE_FIELDS,
]);

const TIMING_FIELDS: ReadonlySet<string> = new Set(["interval", "timeout", "rise", "fall", "jitter"]);

interface Typed {
  readonly type?: ServiceType | undefined;
}

/**
 * Returns the checks of an instance, with their secrets: its `checks`, or else one of the type of its service. The fields of
 * the instance are their defaults.
 */
export function checksOf({ type }: Typed, instance: ServiceNode): Check[] {
  const checks = instance.checks ?? (type === undefined ? [] : [{ type }]);
  const fields = Object.keys(instance).filter((field) => !OWN_FIELDS.has(field)) as (keyof ServiceNode)[];
  return checks.map((check, at) => {
    // A loop, because this runs for thousands of instances while one command is applied.
    const defaults: Record<string, unknown> = Object.setPrototypeOf({ id: String(at + 1) }, null);
    for (const field of fields) defaults[field] = instance[field];
    return Object.assign(defaults, check) as Check;
  });
}

/** Identifies what is checked, independent of timing and of the order of fields: while it is equal, results remain valid. */
export function nodeIdentity(service: Typed, instance: ServiceNode): string {
  const targets = checksOf(service, instance).map((check) =>
    Object.entries(check)
      .filter(([field, value]) => !TIMING_FIELDS.has(field) && value !== undefined)
      .sort(([a], [b]) => (a < b ? -1 : 1)),
  );
  return JSON.stringify([instance.host, instance.port, targets]);
}
