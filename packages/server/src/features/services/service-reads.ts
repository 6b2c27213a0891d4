import { type Consistency, DisterError, type Service, type ServiceChange, type StateReader } from "@dister/types";
import type { Call } from "../../dispatch/call.ts";
import type { Answer, Reads } from "../../gateway/reads.ts";

/**
 * @param service - the newest state; null for a deleted one.
 * @param change - absent after a reload.
 */
export type ServiceListener = (name: string, service: Service | null, change?: ServiceChange) => void;

/** Reads of services, on a member or a client node. */
export interface ServiceReads {
  /** Sorted by name. */
  services(consistency: Consistency, call: Call, maxStale?: number): Promise<Answer<readonly Service[]>>;
  service(name: string, consistency: Consistency, call: Call, maxStale?: number): Promise<Answer<Service | undefined>>;
  onServiceChanged(listener: ServiceListener): void;
}

export function memberServiceReads(state: StateReader, reads: Reads): ServiceReads {
  return {
    async services(consistency, _call, maxStale) {
      await reads.ready(consistency, maxStale);
      return reads.answer(state.services(), consistency);
    },
    async service(name, consistency, _call, maxStale) {
      await reads.ready(consistency, maxStale);
      return reads.answer(state.service(name), consistency);
    },
    onServiceChanged(listener) {
      state.onChange((event) => {
        if (event.type === "service") listener(event.name, event.service && (state.service(event.name) ?? null), event);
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
