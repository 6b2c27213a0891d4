import { redactNode } from "@dister/model";
import {
  type Clock,
  DisterError,
  logIdIndex,
  type NodeId,
  type NodeInfo,
  type Scheduler,
  type Service,
  type StateReader,
} from "@dister/types";
import type { MemberState } from "../../cluster/member-state.ts";
import type { Gateway } from "../../gateway/gateway.ts";
import type { Reads } from "../../gateway/reads.ts";
import {
  CLIENT_HOLD_MS,
  type Confirmed,
  type FollowReply,
  type ReadCall,
  type ReadReply,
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
  readonly reads: Pick<Reads, "ready" | "answer">;
  readonly changes: ChangeStream;
  readonly clock: Pick<Clock, "nowMs">;
  readonly scheduler: Scheduler;
}

/** Serves the calls with which client nodes keep their copy of the services and their cache of keys. */
export class ClientCallServer {
  readonly #parts: ClientCallParts;

  constructor(parts: ClientCallParts) {
    this.#parts = parts;
  }

  async follow(
    { after }: PeerRequest<"client.follow">,
    from: NodeInfo,
    closed: AbortSignal,
  ): Promise<FollowReply & Confirmed> {
    const { state, member, changes, clock } = this.#parts;
    const startMs = clock.nowMs();
    const reply = await changes.follow({ ...from, closed }, after, () => this.#leader());
    const confirmedMs = clock.nowMs() - member.freshness.ageMs - startMs;
    if (state.access().tokens.size === 0) return { ...reply, confirmedMs };
    const [throughLogId, leader] = [Math.max(after, state.appliedLogId()), this.#leader()];
    return { compacted: false, keys: [], services: [], throughLogId, leader, hasTokens: true, confirmedMs };
  }

  async service(call: PeerRequest<"client.service">): Promise<ServiceReply> {
    await this.#ready(call);
    const { state } = this.#parts;
    const service = state.service(call.name);
    // In a stale state, it can have been registered since.
    if (service === undefined) this.#leader();
    return { service: service === undefined ? null : withoutSecrets(service), ...this.#position(call) };
  }

  async services(call: PeerRequest<"client.services">): Promise<ServicesReply> {
    await this.#ready(call);
    const { state } = this.#parts;
    const after = Buffer.from(call.after);
    const rest = state.services().filter(({ name }) => Buffer.compare(Buffer.from(name), after) > 0);
    const services = within(rest.map(withoutSecrets), (service) => JSON.stringify(service).length);
    return { services, more: services.length < rest.length, ...this.#position(call) };
  }

  #position({ consistency }: ReadCall): ReadReply {
    const { logId, metadata } = this.#parts.reads.answer(null, consistency);
    return { logId, metadata };
  }

  /**
   * Waits until the state of this node is recent enough for the read. `minLogId` does not matter for a linearizable
   * one.
   */
  async #ready({ consistency, minLogId }: ReadCall): Promise<void> {
    const { gateway } = this.#parts.member.services;
    if (consistency === "linearizable") await gateway.readBarrier(CLIENT_HOLD_MS);
    else await Promise.all([gateway.applied(logIdIndex(minLogId), CLIENT_HOLD_MS), this.#parts.reads.ready("local")]);
    // Many large reads can become ready together.
    await this.#parts.scheduler.next();
  }

  /** A stale server must not report "no changes", because it may have missed some. */
  #leader(): NodeId {
    const { raft } = this.#parts.member.services;
    if (raft.leader === null) throw new DisterError("DISTER_ERR_NO_LEADER");
    if (raft.freshness().isStale) throw new DisterError("DISTER_ERR_BEHIND", { reason: "its state is stale" });
    return raft.leader;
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
