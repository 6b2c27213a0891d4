// Many instances that change at once, for the benchmark `stalls`.

import { setTimeout as delay } from "node:timers/promises";
import type { System } from "./systems.ts";

/** Prepares a change, and returns the function that makes it or waits for it. */
type MassChange = (system: System) => Promise<() => Promise<unknown>>;

const EXPIRING_TTL_MS = 8_000;
const LASTING_TTL_MS = 600_000;

const range = (length: number): number[] => Array.from({ length }, (_, at) => at);

function serviceOf(name: string, count: number, leaseAt?: (at: number) => number | undefined): object {
  const instances = range(count).map((at) => {
    const address = { id: `i${at}`, host: `127.1.${at >> 8}.${at & 255}`, port: 80 };
    return { ...address, checks: [{ type: "ttl", ttlMs: 86_400_000 }], start: "passing", lease: leaseAt?.(at) };
  });
  return { name, instances };
}

const replace = (system: System, services: readonly object[]): Promise<string> =>
  system.call("/api/v1/batch/set-services?replace=true", services);

async function addLeases(system: System, count: number, ttlMs: number): Promise<number[]> {
  const add = async (): Promise<number> => JSON.parse(await system.call("/api/v1/leases", { ttlMs })).id;
  const leases: number[] = [];
  while (leases.length < count) leases.push(...(await Promise.all(range(50).map(add))));
  return leases;
}

function registration(count: number): MassChange {
  return async (system) => {
    await replace(system, [serviceOf("mass", 1)]);
    return () => replace(system, [serviceOf("mass", count)]);
  };
}

/** Registers services with new leases, which all expire at the same moment. */
function expiry(count: number, servicesOf: (leases: readonly number[]) => object[]): MassChange {
  return async (system) => {
    const leases = await addLeases(system, count, EXPIRING_TTL_MS);
    await system.call("/api/v1/batch/renew-leases", leases);
    await replace(system, servicesOf(leases));
    await system.call("/api/v1/batch/renew-leases", leases);
    return async () => {
      await delay(EXPIRING_TTL_MS);
      while (JSON.parse(await system.call("/api/v1/leases")).items.length > 0) await delay(500);
    };
  };
}

export const MASS_CHANGES: Readonly<Record<string, MassChange>> = {
  "registration of 1,000 instances": registration(1_000),
  "registration of 10,000 instances": registration(10_000),
  "end of 100 of 10,000 instances": async (system) => {
    const leases = await addLeases(system, 100, LASTING_TTL_MS);
    await replace(system, [serviceOf("mass", 10_000, (at) => leases[at])]);
    return () => system.call(`/api/v1/leases/-?id=${leases.join("&id=")}`, undefined, "DELETE");
  },
  "expiry of 500 of 1,000 instances": expiry(500, (leases) => [serviceOf("mass", 1_000, (at) => leases[at])]),
  "expiry of 1,000 shared leases": expiry(1_000, (leases) =>
    range(500).map((nth) => serviceOf(`mass${nth}`, 10, (at) => leases[(nth + 100 * at) % 1_000])),
  ),
};
