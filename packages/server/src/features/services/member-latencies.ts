import type { Service } from "@dister/types";
import type { Latencies } from "../../api/api-node.ts";
import type { MemberState } from "../../node/member-state.ts";
import type { NodeComponents } from "../../node/node-components.ts";
import { JsonRpc } from "../../peers/json-rpc.ts";
import {
  AskedLatencies,
  LATENCIES_CALL_MS,
  LATENCIES_METHOD,
  type LatenciesCall,
  type LatenciesMs,
  type LatenciesReply,
  latenciesReply,
  NOTHING_KNOWN,
} from "./asked-latencies.ts";

interface MemberLatenciesParts extends Pick<NodeComponents, "rpc" | "state" | "clock"> {
  readonly member: MemberState;
}

/** Latencies of instances: from its own checks on a leader, otherwise requested from the leader. */
export class MemberLatencies implements Latencies {
  readonly #parts: MemberLatenciesParts;
  readonly #asked: AskedLatencies;

  constructor(parts: MemberLatenciesParts) {
    this.#parts = parts;
    const { rpc, clock, state } = parts;
    const json = new JsonRpc(rpc);
    this.#asked = new AskedLatencies(clock, (call) => this.#ask(json, call));
    // A client node asks any server, which asks the leader; a member asks the leader, which answers of its own.
    json.serve<LatenciesCall, LatenciesReply>(LATENCIES_METHOD, async (_from, call) => {
      const service = state.service(call.name);
      return service === undefined ? NOTHING_KNOWN : latenciesReply(service, call, await this.of(service));
    });
  }

  of(service: Service): Promise<LatenciesMs> {
    return this.#asked.of(service);
  }

  async #ask(json: JsonRpc, call: LatenciesCall): Promise<LatenciesReply> {
    const { raft, health } = this.#parts.member.services;
    const { leader } = raft;
    if (raft.status().role === "leader") {
      const service = this.#parts.state.service(call.name);
      return service === undefined ? NOTHING_KNOWN : latenciesReply(service, call, health.latenciesOf(service));
    }
    if (leader === null) return NOTHING_KNOWN;
    return json.call<LatenciesCall, LatenciesReply>(leader, LATENCIES_METHOD, call, LATENCIES_CALL_MS);
  }
}
