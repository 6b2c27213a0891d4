import { isListed } from "@dister/model/services";
import { DisterError, type Service, type StateReader } from "@dister/types";
import type { Consistency, ServiceChange } from "@dister/types/internal";
import type { Call } from "../../dispatch/call.ts";
import { withPrefix } from "../../dispatch/page.ts";
import type { Answer, Reads } from "../../gateway/reads.ts";

/**
 * Receives the changes of services.
 * @param service - the newest state of the service; null if it was deleted.
 * @param change - what has changed; absent if the whole state was loaded again.
 */
export type ServiceListener = (name: string, service: Service | null, change?: ServiceChange) => void;

/** The first `count` services that a list shows with a prefix, from the name `after` on. */
export interface ServicesPart {
  readonly prefix?: string | undefined;
  readonly after?: string | undefined;
  readonly count: number;
}

/** Reads of services, on a member or a client node. */
export interface ServiceReads {
  /** Returns the services, sorted by name. @param part - the result may leave out the services outside of it. */
  services(
    consistency: Consistency,
    call: Call,
    maxStaleMs?: number,
    part?: ServicesPart,
  ): Promise<Answer<readonly Service[]>>;
  service(
    name: string,
    consistency: Consistency,
    call: Call,
    maxStaleMs?: number,
  ): Promise<Answer<Service | undefined>>;
  onServiceChanged(listener: ServiceListener): void;
}

export function memberServiceReads(state: StateReader, reads: Reads): ServiceReads {
  return {
    async services(consistency, _call, maxStaleMs, part = { count: Number.POSITIVE_INFINITY }) {
      await reads.ready(consistency, maxStaleMs);
      const services = withPrefix((name) => state.servicesFrom(name), part).filter(isListed);
      return reads.answer(services.take(part.count).toArray(), consistency);
    },
    async service(name, consistency, _call, maxStaleMs) {
      await reads.ready(consistency, maxStaleMs);
      return reads.answer(state.service(name), consistency);
    },
    onServiceChanged(listener) {
      state.onChange((event) => {
        if (event.type === "service") listener(event.name, event.service && (state.service(event.name) ?? null), event);
      });
    },
  };
}

/** Returns the service in an answer. @throws DisterError `DISTER_ERR_SERVICE_NOT_FOUND` if there is none. */
export function foundService(name: string, { value }: Answer<Service | undefined>): Service {
  if (value === undefined) throw new DisterError("DISTER_ERR_SERVICE_NOT_FOUND", { name });
  return value;
}
