// Decides what a new registration keeps of the old one: the secrets of its checks, and their results.

import { redactField, splitSecret } from "@dister/model/services";
import { type Check, checksOf, type InstanceSpec, REDACTED } from "@dister/types/internal";

/** True if a field has stars in place of its secret. */
export function isRedacted(field: string, value: unknown): boolean {
  return splitSecret(field, value)?.secret === REDACTED;
}

/**
 * Identifies the target that receives the secrets of a check. A registration with `******` keeps the stored secret only if the
 * target is unchanged. A loopback address is a different target on each member and agent.
 */
export function secretAudience(check: Check, { member, agent }: InstanceSpec): string {
  const { type, host, port, url, user, script, tls = false, verify = true, method } = check;
  return JSON.stringify([type, host, port, redactField("url", url), user, script, tls, verify, method, member, agent]);
}

const TIMING_FIELDS: ReadonlySet<string> = new Set(["intervalMs", "timeoutMs", "rise", "fall", "jitter"]);

/**
 * Returns a string that identifies what the checks of an instance test, ignoring timing and the order of fields. Check results
 * stay valid as long as it does not change.
 */
export function checksIdentity(instance: InstanceSpec): string {
  const targets = checksOf(instance).map((check) =>
    Object.entries(check)
      .filter(([field, value]) => !TIMING_FIELDS.has(field) && value !== undefined)
      .sort(([a], [b]) => (a < b ? -1 : 1)),
  );
  return JSON.stringify([instance.host, instance.port, targets]);
}
