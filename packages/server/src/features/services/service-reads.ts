import { type Consistency, DisterError, type Service, type StateReader } from "@dister/types";
import type { Call } from "../../dispatch/call.ts";
import type { Answer, Reads } from "../../gateway/reads.ts";

/** Reads of services, on a member or a client node. */
export interface ServiceReads {
  /** Sorted by name. */
  services(consistency: Consistency): Promise<Answer<readonly Service[]>>;
  service(name: string, consistency: Consistency): Promise<Answer<Service | undefined>>;
  /** Calls the listener with the new state of each changed service; null for a deleted one. */
  onServiceChanged(listener: (name: string, service: Service | null) => void): void;
}

export function memberServiceReads(state: StateReader, reads: Reads): ServiceReads {
  return {
    async services(consistency) {
      await reads.ready(consistency);
      return reads.answer(state.services(), consistency);
    },
    async service(name, consistency) {
      await reads.ready(consistency);
      const answer = reads.answer(state.service(name), consistency);
      // It can have been registered since this node lost its leader.
      if (answer.value === undefined && answer.metadata?.stale) throw new DisterError("DISTER_ERR_NO_LEADER");
      return answer;
    },
    onServiceChanged(listener) {
      state.onChange((event) => {
        if (event.type === "service") listener(event.name, event.service && (state.service(event.name) ?? null));
      });
    },
  };
}

/**
 * Returns the service of an answer.
 * @throws DisterError `DISTER_ERR_SERVICE_NOT_FOUND`; `DISTER_ERR_NO_SERVER` if the answer is stale, because the service
 *   can exist by now.
 */
export function foundService(name: string, { value, metadata }: Answer<Service | undefined>): Service {
  if (value !== undefined) return value;
  if (metadata?.stale !== true) throw new DisterError("DISTER_ERR_SERVICE_NOT_FOUND", { name });
  const reason = `${metadata.ageMs ?? 0} ms ago there was no service named '${name}'`;
  throw new DisterError("DISTER_ERR_NO_SERVER", { reason });
}

/** Marks a reply about services that keep critical instances in use. */
export function markProtection(call: Call, services: readonly Service[]): void {
  if (services.some(({ protectedMs }) => protectedMs > 0)) call.metadata = { ...call.metadata, protected: true };
}
