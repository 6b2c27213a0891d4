import type { Service } from "@dister/types";
import type { Latencies } from "../../api/api-node.ts";
import type { NodeComponents } from "../../node/node-components.ts";
import type { LatenciesCall, LatenciesReply } from "../../peers/member-messages.ts";
import type { Peers } from "../../peers/peers.ts";
import { AskedLatencies, type LatenciesMs, latenciesReply, NOTHING_KNOWN } from "./asked-latencies.ts";

interface MemberLatenciesParts extends Pick<NodeComponents, "state" | "clock"> {
  readonly peers: Pick<Peers, "atLeader">;
}

/** Latencies of instances, requested from the leader. */
export class MemberLatencies implements Latencies {
  readonly #state: MemberLatenciesParts["state"];
  readonly #asked: AskedLatencies;

  constructor({ peers, clock, state }: MemberLatenciesParts) {
    this.#state = state;
    this.#asked = new AskedLatencies(clock, (call) => peers.atLeader("health.latencies", call));
  }

  of(service: Service): Promise<LatenciesMs> {
    return this.#asked.of(service);
  }

  /** Replies to another node with the latencies from a source. */
  async reply(
    call: LatenciesCall,
    source: (service: Service) => LatenciesMs | Promise<LatenciesMs>,
  ): Promise<LatenciesReply> {
    const service = this.#state.service(call.name);
    return service === undefined ? NOTHING_KNOWN : latenciesReply(service, call, await source(service));
  }
}
