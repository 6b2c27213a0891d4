// Manages the deadlines of `ttl` checks. The API never shows these deadlines, so changing one emits no event and wakes no watch.

import { isAbsent } from "@dister/model/services";
import { LIMITS, type ServiceInstance } from "@dister/types";
import type { StatusChange } from "@dister/types/internal";
import { withoutDeadline } from "./instance-changes.ts";
import type { Context } from "./service-edit.ts";
import type { Services } from "./services.ts";

/**
 * Sets a deadline for each health check of type `ttl` (which expects regular reports), unless the check is critical or already
 * has a deadline.
 * @returns the number of deadlines that were set.
 */
export function startCheckTimers({ state: { services, logTimeMs } }: Context): number {
  let started = 0;
  for (const { record, instances } of services.values()) {
    for (const instance of instances.values()) {
      if (isAbsent(instance)) continue;
      if (!instance.checks.some(({ type }) => type === "ttl")) continue;
      const checkStates = instance.checkStates.map((check, at) => {
        const { type, ttlMs = 0 } = instance.checks[at]!;
        if (type !== "ttl" || check.status === "critical" || check.endsAtMs !== undefined) return check;
        started++;
        // Ranges are not validated when a definition is applied, and the deadline must still be encodable.
        return { ...check, endsAtMs: logTimeMs + Math.min(ttlMs, LIMITS.checkIntervalMsMax) };
      });
      replace(services, record.name, { ...instance, checkStates });
    }
  }
  return started;
}

/** Removes the deadline of a check that has a new result. */
export function clearCheckTimer({ state: { services } }: Context, change: StatusChange): void {
  const instance = services.instance(change);
  const check = instance?.checkStates.find(({ id }) => id === change.check);
  if (instance?.definedIndex !== change.definedIndex || check?.endsAtMs === undefined) return;
  const checkStates = instance.checkStates.map((one) => (one === check ? withoutDeadline(one) : one));
  replace(services, change.service, { ...instance, checkStates });
}

function replace(services: Services, service: string, instance: ServiceInstance): void {
  services.setInstance({ service, instance, bytes: services.instanceBytes({ service, id: instance.id }) });
}
