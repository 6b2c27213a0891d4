import { redactNode } from "@dister/model";
import { DisterError, logIdIndex, type NodeId, type NodeInfo, type Service } from "@dister/types";
import { ForwardedRequestSchema, parseOrThrow } from "@dister/types/schemas";
import type { ServiceReads } from "../../api/api-node.ts";
import {
  decodeForwarded,
  encodeForwarded,
  type ForwardedReply,
  type ForwardedRequest,
} from "../../client-node/forwarded.ts";
import type { MemberServices } from "../../node/member-state.ts";
import type { NodeComponents } from "../../node/node-components.ts";
import {
  CLIENT_HOLD_MS,
  type FollowReply,
  type ReadCall,
  type ServiceReply,
  type ServicesReply,
} from "../../peers/client-messages.ts";
import type { PeerRequest } from "../../peers/peer-calls.ts";
import { ChangeStream } from "./change-stream.ts";

/** Maximum length of a reply in characters, apart from its last item: well below a frame. */
const REPLY_CHARS_MAX = 4 * 1024 * 1024;

interface ClientCallNode {
  readonly components: Pick<NodeComponents, "state" | "clock">;
  readonly reads: ServiceReads;
  /** @throws DisterError `DISTER_ERR_NOT_FORMED`. */
  member(): Pick<MemberServices, "gateway" | "raft">;
  /**
   * Answers a request like the HTTP API.
   * @param address - the client's address.
   */
  answer(request: ForwardedRequest, address: string): Promise<ForwardedReply>;
}

/** Serves the calls of client nodes on a member. */
export class ClientCallServer {
  readonly changes: ChangeStream;
  readonly #node: ClientCallNode;

  constructor(node: ClientCallNode) {
    this.#node = node;
    this.changes = new ChangeStream(node.components);
  }

  async follow({ after }: PeerRequest<"client.follow">, from: NodeInfo): Promise<FollowReply> {
    const reply = await this.changes.follow(from, after, () => this.#leader());
    const { state } = this.#node.components;
    if (state.access().tokens.size === 0) return reply;
    const throughLogId = Math.max(after, state.appliedLogId());
    return { compacted: false, keys: [], services: [], throughLogId, leader: this.#leader(), hasTokens: true };
  }

  async request(body: Uint8Array, from: NodeInfo): Promise<Uint8Array> {
    const forwarded = decodeForwarded<ForwardedRequest>(body);
    const request = { ...parseOrThrow(ForwardedRequestSchema, forwarded, "request"), body: forwarded.body };
    const { gateway } = this.#node.member();
    await gateway.applied(logIdIndex(request.minLogId), CLIENT_HOLD_MS);
    return encodeForwarded(await this.#node.answer(request, from.ip));
  }

  async service(call: PeerRequest<"client.service">): Promise<ServiceReply> {
    await this.#ready(call);
    const { value, logId } = await this.#node.reads.service(call.name, "local");
    return { service: value === undefined ? null : withoutSecrets(value), logId };
  }

  async services(call: PeerRequest<"client.services">): Promise<ServicesReply> {
    await this.#ready(call);
    const { value, logId } = await this.#node.reads.services("local");
    const after = Buffer.from(call.after);
    const rest = value.filter(({ name }) => Buffer.compare(Buffer.from(name), after) > 0);
    const services = within(rest.map(withoutSecrets), (service) => JSON.stringify(service).length);
    return { services, more: services.length < rest.length, logId };
  }

  /**
   * Waits until the state of this node is recent enough for the read. `minLogId` does not matter for a linearizable
   * one.
   */
  async #ready({ consistency, minLogId }: ReadCall): Promise<void> {
    const { gateway } = this.#node.member();
    if (consistency === "linearizable") await gateway.readBarrier(CLIENT_HOLD_MS);
    else await gateway.applied(logIdIndex(minLogId), CLIENT_HOLD_MS);
  }

  /** A server without a leader may be partitioned, and must not report "no changes" if it may have missed some. */
  #leader(): NodeId {
    const { leader } = this.#node.member().raft;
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
