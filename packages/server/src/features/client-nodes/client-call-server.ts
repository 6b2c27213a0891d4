import { redactNode } from "@dister/model";
import { DisterError, logIdIndex, type NodeId, type NodeInfo, type Service, type StateReader } from "@dister/types";
import type { MemberState } from "../../cluster/member-state.ts";
import type { Gateway } from "../../gateway/gateway.ts";
import {
  CLIENT_HOLD_MS,
  type FollowReply,
  type ReadCall,
  type ServiceReply,
  type ServicesReply,
} from "../../peers/client-messages.ts";
import type { PeerRequest } from "../../peers/peer-calls.ts";
import type { ChangeStream } from "./change-stream.ts";

/** Maximum length of a reply in characters, apart from its last item: well below a frame. */
const REPLY_CHARS_MAX = 4 * 1024 * 1024;

interface ClientCallParts {
  readonly state: StateReader;
  readonly member: MemberState<{ readonly gateway: Gateway }>;
  readonly changes: ChangeStream;
}

/** Serves the calls with which client nodes keep their copy of the services and their cache of keys. */
export class ClientCallServer {
  readonly #parts: ClientCallParts;

  constructor(parts: ClientCallParts) {
    this.#parts = parts;
  }

  async follow({ after }: PeerRequest<"client.follow">, from: NodeInfo): Promise<FollowReply> {
    const { state, changes } = this.#parts;
    const reply = await changes.follow(from, after, () => this.#leader());
    if (state.access().tokens.size === 0) return reply;
    const throughLogId = Math.max(after, state.appliedLogId());
    return { compacted: false, keys: [], services: [], throughLogId, leader: this.#leader(), hasTokens: true };
  }

  async service(call: PeerRequest<"client.service">): Promise<ServiceReply> {
    await this.#ready(call);
    const { state } = this.#parts;
    const service = state.service(call.name);
    // Without a leader, it can have been registered since.
    if (service === undefined) this.#leader();
    return { service: service === undefined ? null : withoutSecrets(service), logId: state.appliedLogId() };
  }

  async services(call: PeerRequest<"client.services">): Promise<ServicesReply> {
    await this.#ready(call);
    const { state } = this.#parts;
    const after = Buffer.from(call.after);
    const rest = state.services().filter(({ name }) => Buffer.compare(Buffer.from(name), after) > 0);
    const services = within(rest.map(withoutSecrets), (service) => JSON.stringify(service).length);
    return { services, more: services.length < rest.length, logId: state.appliedLogId() };
  }

  /**
   * Waits until the state of this node is recent enough for the read. `minLogId` does not matter for a linearizable
   * one.
   */
  async #ready({ consistency, minLogId }: ReadCall): Promise<void> {
    const { gateway } = this.#parts.member.services;
    if (consistency === "linearizable") await gateway.readBarrier(CLIENT_HOLD_MS);
    else await gateway.applied(logIdIndex(minLogId), CLIENT_HOLD_MS);
  }

  /** A server without a leader may be partitioned, and must not report "no changes" if it may have missed some. */
  #leader(): NodeId {
    const { leader } = this.#parts.member.services.raft;
    if (leader === null) throw new DisterError("DISTER_ERR_NO_LEADER");
    return leader;
  }
}

/** The first items up to the maximum length, but at least one, so that every reply makes progress. */
function within<T>(items: readonly T[], charsOf: (item: T) => number): readonly T[] {
  let chars = 0;
  const end = items.findIndex((item, at) => {
    if (at > 0 && chars >= REPLY_CHARS_MAX) return true;
    chars += charsOf(item);
    return false;
  });
  return end < 0 ? items : items.slice(0, end);
}

function withoutSecrets(service: Service): Service {
  return { ...service, node: service.node.map(redactNode) };
}
