import type { Clock, Service, StateReader } from "@dister/types";
import type { LatenciesCall, LatenciesReply } from "../../peers/member-messages.ts";
import type { Peers } from "../../peers/peers.ts";
import { type LatenciesMs, LatencyCache } from "./latency-cache.ts";

interface MemberLatenciesParts {
  readonly state: Pick<StateReader, "service">;
  readonly clock: Clock;
  readonly peers: Pick<Peers, "atLeader">;
}

/** Latencies of instances, requested from the leader. */
export class MemberLatencies {
  readonly #state: MemberLatenciesParts["state"];
  readonly #cache: LatencyCache;

  constructor({ peers, clock, state }: MemberLatenciesParts) {
    this.#state = state;
    this.#cache = new LatencyCache(clock, (call) => peers.atLeader("health.latencies", call));
  }

  of(service: Service): Promise<LatenciesMs> {
    return this.#cache.of(service);
  }

  /** Replies to another node with the latencies from a source. */
  async reply(
    call: LatenciesCall,
    source: (service: Service) => LatenciesMs | Promise<LatenciesMs>,
  ): Promise<LatenciesReply> {
    const service = this.#state.service(call.name);
    return { latenciesMs: service === undefined ? [] : [...(await source(service))] };
  }
}
