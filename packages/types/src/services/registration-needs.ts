import { leaseNeeds, type Permission } from "../base/permission.ts";
import { isSafeMethod } from "./http-check.ts";
import { checksOf } from "./instance-checks.ts";
import { instanceAddress } from "./instance-id.ts";
import { isOwnMachine } from "./own-machine.ts";
import type { InstanceConfig, ServiceSpec } from "./service-schema.ts";

const IP_ADDRESS = /^\d+(?:\.\d+){3}$|:/;

/** Returns the permissions needed to register services. All APIs share this rule. */
export function registrationNeeds(services: readonly ServiceSpec[]): Permission[] {
  return services.flatMap((service): Permission[] => [
    { right: "service:write", name: service.name },
    ...service.instances.flatMap(({ lease }) => leaseNeeds(lease === undefined ? undefined : Number(lease))),
    ...(service.instances.every((instance) => checksOnlyItself(service, instance))
      ? []
      : [{ right: "checks" } as const]),
  ]);
}

/**
 * Marks the checks of host names in the registration of a caller without the right `checks`. Only the node that runs a check can
 * tell whether its name means loopback. All APIs share this rule.
 */
export function withoutLoopback(service: ServiceSpec): ServiceSpec {
  const marked = <T>(target: T, type = "ttl"): T => (type === "ttl" ? target : { ...target, loopback: "off" });
  const instances = service.instances.map((instance) => {
    if (IP_ADDRESS.test(instanceAddress(instance).host ?? "")) return instance;
    if (instance.checks === undefined) return marked(instance, service.type);
    return { ...instance, checks: instance.checks.map((check) => marked(check, check.type)) };
  });
  return { ...service, instances };
}

/**
 * True if an instance's checks are harmless: they run no program, change nothing, and connect only to the instance's own address.
 * A loopback address does not count as its own, because it reaches the member that runs the check.
 */
function checksOnlyItself(service: ServiceSpec, instance: InstanceConfig): boolean {
  const own = instanceAddress(instance);
  return checksOf(service, instance).every(({ type, url, host, port, method }) => {
    if (type === "ttl" || type === "custom") return type === "ttl";
    if (type === "http" && !isSafeMethod(method)) return false;
    const checked = instanceAddress(type === "http" ? { url } : { host, port });
    return (
      own.host?.toLowerCase() === checked.host?.toLowerCase() &&
      own.port === checked.port &&
      !isOwnMachine(checked.host ?? "")
    );
  });
}
