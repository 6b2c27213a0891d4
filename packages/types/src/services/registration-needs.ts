import { leaseNeeds, type Permission } from "../base/permission.ts";
import { checksOf } from "./instance-checks.ts";
import { instanceAddress } from "./instance-id.ts";
import { isOwnMachine } from "./own-machine.ts";
import type { InstanceConfig, ServiceConfig } from "./service-schema.ts";
import { isSafeMethod } from "./web-check.ts";

/** What a registration needs, in every API. */
export function registrationNeeds(services: readonly ServiceConfig[]): Permission[] {
  return services.flatMap((service): Permission[] => [
    { right: "service:write", name: service.name },
    ...service.node.flatMap(({ lease }) => leaseNeeds(lease === undefined ? undefined : Number(lease))),
    ...(service.node.every((instance) => checksOnlyItself(service, instance)) ? [] : [{ right: "checks" } as const]),
  ]);
}

/**
 * True if the checks run no program, change nothing, and connect to nothing but the address that the users of the instance get. A loopback
 * address is not that of the instance, but of the member that checks it.
 */
function checksOnlyItself(service: ServiceConfig, instance: InstanceConfig): boolean {
  const own = instanceAddress(instance);
  return checksOf(service, instance).every(({ type, url, host, port, method }) => {
    if (type === "ttl" || type === "custom") return type === "ttl";
    if (type === "web" && !isSafeMethod(method)) return false;
    const checked = instanceAddress(type === "web" ? { url } : { host, port });
    return own.host === checked.host && own.port === checked.port && !isOwnMachine(checked.host ?? "");
  });
}
