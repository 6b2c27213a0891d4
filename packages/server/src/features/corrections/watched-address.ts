import type { ServiceInstance } from "@dister/types";
import { isOwnMachine } from "@dister/types/internal/addresses";
import { getsTraffic } from "./correct.ts";
import type { Address } from "./port-watch.ts";

const MYSQL_PORT = 3306;

/**
 * Returns the address to which a node connects for an instance. The result is empty for an instance without traffic or without an
 * address, and for one at loopback, which only a check with the right `checks` may probe.
 */
export function watchedAddress(instance: ServiceInstance): Address[] {
  const { host, port, local, checks } = instance;
  if (!host || !port || local !== undefined || isOwnMachine(host) || !getsTraffic(instance)) return [];
  return [{ host, port, countsConnections: port === MYSQL_PORT || checks.some(({ type }) => type === "mysql") }];
}
