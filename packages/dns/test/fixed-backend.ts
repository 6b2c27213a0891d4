import type { Service } from "@dister/types";
import type { DnsBackend } from "../src/index.ts";

/** Returns a backend that is up to date, lets everybody read these services, and never changes. */
export function fixedBackend(services: Service[]): DnsBackend {
  const never = () => () => undefined;
  return {
    sync: async () => undefined,
    freshness: () => ({ ageMs: 0, isStale: false, isBehind: false }),
    members: () => [],
    isPublic: () => true,
    state: {
      appliedLogId: () => 10_000,
      services: () => services,
      service: (name) => services.find((one) => one.name === name),
      machines: () => [],
      machine: () => undefined,
      onMachineChange: never,
      onChange: never,
      onReset: never,
    },
  };
}
