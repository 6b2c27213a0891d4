import { urlAddress } from "../addresses/host-and-port.ts";
import { isOwnMachine } from "../addresses/own-machine.ts";
import { leaseNeeds, type Permission } from "../base/permission.ts";
import { isSafeMethod } from "./http-check.ts";
import { checksOf } from "./instance-checks.ts";
import type { InstanceConfig, ServiceSpec } from "./service-schema.ts";

const IP_ADDRESS = /^\d+(?:\.\d+){3}$|:/;

/** Returns the permissions needed to register services. All APIs share this rule. */
export function registrationNeeds(services: readonly ServiceSpec[]): Permission[] {
  return services.flatMap((service): Permission[] => [
    { right: "service:write", name: service.name },
    ...service.instances.flatMap(({ lease }) => leaseNeeds(lease)),
    ...(service.instances.every(checksOnlyItself) ? [] : [{ right: "checks" } as const]),
  ]);
}

/**
 * Marks the checks of host names in the registration of a caller without the right `checks`. Only the node that runs a check can
 * tell whether its name means loopback. All APIs share this rule.
 */
export function withoutLoopback(service: ServiceSpec): ServiceSpec {
  const instances = service.instances.map((instance) => {
    if (IP_ADDRESS.test(instance.host ?? "")) return instance;
    const checks = instance.checks.map((check) => (check.type === "ttl" ? check : { ...check, loopback: false }));
    return { ...instance, checks };
  });
  return { ...service, instances };
}

/**
 * True if an instance's checks are harmless: they run no program, change nothing, and connect only to the instance's own address.
 * A loopback address does not count as its own, because it reaches the member that runs the check.
 */
function checksOnlyItself(instance: InstanceConfig): boolean {
  return checksOf(instance).every((check) => {
    const { type, url = "", method } = check;
    if (type === "ttl" || type === "custom") return type === "ttl";
    if (type === "http" && !isSafeMethod(method)) return false;
    const { host = "", port } = (type === "http" ? urlAddress(url) : check) ?? {};
    return instance.host?.toLowerCase() === host.toLowerCase() && instance.port === port && !isOwnMachine(host);
  });
}
