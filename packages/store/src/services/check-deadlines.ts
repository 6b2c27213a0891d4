// The deadlines of `ttl` checks are in no reply, so a change of one has no event and wakes no watch.

import { isAbsent } from "@dister/model";
import { checksOf, type ServiceInstance, type StatusChange } from "@dister/types";
import { withoutDeadline } from "./instance-changes.ts";
import type { Context } from "./service-edit.ts";
import type { Services } from "./services.ts";

/** Gives each `ttl` check that is not critical a deadline, unless it has one. @returns their number. */
export function startCheckTimers({ state: { services, logTimeMs } }: Context): number {
  let started = 0;
  for (const { record, instances } of services.values()) {
    for (const instance of instances.values()) {
      if (isAbsent(instance)) continue;
      if (record.type !== "ttl" && !instance.checks?.some(({ type }) => type === "ttl")) continue;
      const definitions = checksOf(record, instance);
      const checkStates = instance.checkStates.map((check, at) => {
        const { type, ttl } = definitions[at] ?? {};
        if (type !== "ttl" || check.status === "critical" || check.endsAtMs !== undefined) return check;
        started++;
        // Definitions are not validated while they are applied, but the row must be encodable.
        return { ...check, endsAtMs: logTimeMs + (/^\d{1,15}$/.test(ttl ?? "") ? Number(ttl) : 0) };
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
