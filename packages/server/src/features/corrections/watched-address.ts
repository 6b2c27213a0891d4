import type { ServiceInstance } from "@dister/types";
import { isOwnMachine } from "@dister/types/internal/addresses";
import { getsTraffic } from "./correct.ts";
import type { Address } from "./port-watch.ts";
import { needsWitness, WITNESS_PORT } from "./witnesses.ts";

/**
 * Returns the address to which a node connects for an instance. The result is empty for an instance without traffic or without an
 * address, and for one at loopback, which only a check with the right `checks` may probe.
 */
export function watchedAddress(instance: ServiceInstance): Address[] {
  const { host, port, local } = instance;
  if (!host || !port || local !== undefined || isOwnMachine(host) || !getsTraffic(instance)) return [];
  if (!needsWitness(instance)) return [{ host, port }];
  return port === WITNESS_PORT ? [] : [{ host, port: WITNESS_PORT }];
}
