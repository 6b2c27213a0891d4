import { type Consistency, DisterError, type Service, type StateReader } from "@dister/types";
import type { Call } from "../../dispatch/call.ts";
import type { Answer, Reads } from "../../gateway/reads.ts";

/** Reads of services, on a member or a client node. */
export interface ServiceReads {
  /** Sorted by name. */
  services(consistency: Consistency, maxStale?: number): Promise<Answer<readonly Service[]>>;
  service(name: string, consistency: Consistency, maxStale?: number): Promise<Answer<Service | undefined>>;
  /** Calls the listener with the new state of each changed service; null for a deleted one. */
  onServiceChanged(listener: (name: string, service: Service | null) => void): void;
}

export function memberServiceReads(state: StateReader, reads: Reads): ServiceReads {
  return {
    async services(consistency, maxStale) {
      await reads.ready(consistency, maxStale);
      return reads.answer(state.services(), consistency);
    },
    async service(name, consistency, maxStale) {
      await reads.ready(consistency, maxStale);
      return reads.answer(state.service(name), consistency);
    },
    onServiceChanged(listener) {
      state.onChange((event) => {
        if (event.type === "service") listener(event.name, event.service && (state.service(event.name) ?? null));
      });
    },
  };
}

/** @throws DisterError `DISTER_ERR_SERVICE_NOT_FOUND`. */
export function foundService(name: string, { value }: Answer<Service | undefined>): Service {
  if (value === undefined) throw new DisterError("DISTER_ERR_SERVICE_NOT_FOUND", { name });
  return value;
}

/** Marks a reply about services that keep critical instances in use. */
export function markProtection(call: Call, services: readonly Service[]): void {
  if (services.some(({ protectedMs }) => protectedMs > 0)) call.metadata = { ...call.metadata, protected: true };
}
