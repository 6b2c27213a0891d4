import type { CoreStatus } from "@dister/raft/internal";
import { DisterError, isDisterError, type NodeId, type NodeInfo, type PeerRpc, ROLE } from "@dister/types";
import { invariant } from "@dister/types/internal";
import { TIMER_MS_MAX } from "@dister/types/internal/arguments";
import { parseOrThrow } from "@dister/types/internal/schemas";
import type { CallOutcome } from "../metrics/metrics.ts";
import { NODE_JSON, parseNodeJson } from "./node-json.ts";
import {
  type LeaderCall,
  PEER_CALLS,
  type PeerCall,
  type PeerCaller,
  type PeerCallKind,
  type PeerHandlers,
  type PeerReply,
  type PeerRequest,
} from "./peer-calls.ts";
import { roleName } from "./role-names.ts";

/** The size of the largest request that is kept for a repetition. */
const REPEATED_BYTES_MAX = 4 * 1024;

/** The components of a member that are needed to send and answer calls between nodes. */
export interface PeerMember {
  readonly raft: Pick<CoreStatus, "leader" | "membership"> & { status(): Pick<CoreStatus, "term"> };
  readonly gateway: { readBarrier(holdMs: number): Promise<void>; caughtUp(withinMs: number): Promise<void> };
}

export interface PeersParts {
  readonly rpc: PeerRpc;
  readonly self: NodeId;
  /**
   * Returns the parts of the member. Absent on a client node.
   * @throws DisterError `DISTER_ERR_NOT_FORMED` while this node belongs to no cluster.
   */
  readonly member?: () => PeerMember;
  /** Called when an outgoing call has ended. */
  readonly onEnded?: (method: string, outcome: CallOutcome) => void;
}

/** A handler of any call. The schema of the call guarantees the type of its request. */
type Handler = (request: unknown, from: Pick<NodeInfo, "id">, closed?: AbortSignal) => unknown;

/** Sends and serves the calls of {@link PEER_CALLS}. Checks the caller and the request of each incoming call. */
export class Peers {
  readonly #parts: PeersParts;
  readonly #handlers = new Map<PeerCall, Handler>();
  /** For each connection, its last request of a call that `repeats`. */
  readonly #repeated = new WeakMap<AbortSignal, { name: PeerCall; body: Buffer; request: unknown }>();

  constructor(parts: PeersParts) {
    this.#parts = parts;
  }

  /** Registers the handlers of all calls, or of those in the type argument. */
  serve<Served extends PeerCall = PeerCall>(handlers: NoInfer<PeerHandlers<Served>>): void {
    for (const [name, handler] of Object.entries(handlers) as [PeerCall, Handler][]) {
      this.#handlers.set(name, handler);
      this.#parts.rpc.serve(name, (from, body, closed) => this.#receive(name, from, body, closed));
    }
  }

  /**
   * Calls another node.
   * @param timeoutMs - overrides the time limit that {@link PEER_CALLS} defines for this call.
   * @throws DisterError as {@link PeerRpc.call}.
   */
  async call<N extends PeerCall>(
    to: NodeId,
    name: N,
    request: PeerRequest<N>,
    timeoutMs?: number,
  ): Promise<PeerReply<N>> {
    const kind: PeerCallKind = PEER_CALLS[name];
    // Callers pass the time until their deadline, which may be over.
    const options = { timeoutMs: Math.min(Math.max(0, timeoutMs ?? kind.timeoutMs), TIMER_MS_MAX) };
    const reply = await this.#counted(name, this.#parts.rpc.call(to, name, encode(kind, request), options));
    return (kind.request === "bytes" ? reply : parseNodeJson(reply)) as PeerReply<N>;
  }

  /**
   * Runs a call on the leader, forwarding it if necessary, in one attempt.
   * @throws DisterError `DISTER_ERR_NOT_FORMED`, `DISTER_ERR_NO_LEADER`, `DISTER_ERR_NOT_LEADER`, or as {@link Peers.call}.
   */
  async atLeader<N extends LeaderCall>(name: N, request: PeerRequest<N>, timeoutMs?: number): Promise<PeerReply<N>> {
    const leader = this.#leader();
    if (leader !== this.#parts.self) return this.call(leader, name, request, timeoutMs);
    return (await this.#run(name, request, { id: leader })) as PeerReply<N>;
  }

  /** See {@link PeerRpc.hello}. */
  hello(address: { host: string; raftPort: number }, options?: { timeoutMs: number }): Promise<NodeInfo> {
    return this.#counted("hello", this.#parts.rpc.hello(address, options));
  }

  /** See {@link PeerRpc.ports}. */
  ports(): ReturnType<PeerRpc["ports"]> {
    return this.#parts.rpc.ports();
  }

  async #receive(name: PeerCall, from: NodeInfo, body: Uint8Array, closed: AbortSignal): Promise<Uint8Array> {
    const kind: PeerCallKind = PEER_CALLS[name];
    if (!this.#isAllowed(from, kind.from)) {
      const caller = kind.from === "member" ? `${roleName(from.role)} that is not a member` : roleName(from.role);
      throw new DisterError("DISTER_ERR_PEER_FORBIDDEN", { method: name, caller, allowed: kind.from });
    }
    const request = kind.repeats ? this.#decodeRepeated(name, body, closed) : decode(name, body);
    return encode(kind, await this.#run(name, request, from, closed));
  }

  #decodeRepeated(name: PeerCall, body: Uint8Array, closed: AbortSignal): unknown {
    const last = this.#repeated.get(closed);
    if (last?.name === name && last.body.equals(body)) return last.request;
    const request = decode(name, body);
    if (body.length <= REPEATED_BYTES_MAX) this.#repeated.set(closed, { name, body: Buffer.from(body), request });
    return request;
  }

  /**
   * True if a node is allowed to make a call. Its role can be trusted, because the handshake has checked it against the
   * credentials.
   */
  #isAllowed({ id, role }: NodeInfo, allowed: PeerCaller): boolean {
    if (allowed === "node") return true;
    if (role === ROLE.client) return false;
    return allowed === "server" || this.#member().raft.membership.members.some((member) => member.id === id);
  }

  async #run(name: PeerCall, request: unknown, from: Pick<NodeInfo, "id">, closed?: AbortSignal): Promise<unknown> {
    const kind: PeerCallKind = PEER_CALLS[name];
    const handler = this.#handlers.get(name);
    invariant(handler !== undefined, "a call has a handler");
    if (kind.at === "leader") {
      this.#assertLeader();
      const { raft, gateway } = this.#member();
      const { term } = raft.status();
      await (kind.readBarrier ? gateway.readBarrier(kind.timeoutMs) : gateway.caughtUp(kind.timeoutMs));
      // Check again: a node that has become a follower also passes the barrier, through the new leader.
      this.#assertLeader();
      if (raft.status().term !== term) throw new DisterError("DISTER_ERR_NO_LEADER");
    }
    return handler(request, from, closed);
  }

  #assertLeader(): void {
    const leader = this.#leader();
    if (leader !== this.#parts.self) throw new DisterError("DISTER_ERR_NOT_LEADER", { leader });
  }

  #leader(): NodeId {
    const { leader } = this.#member().raft;
    if (leader === null) throw new DisterError("DISTER_ERR_NO_LEADER");
    return leader;
  }

  #member(): PeerMember {
    invariant(this.#parts.member !== undefined, "only a member handles the calls of members");
    return this.#parts.member();
  }

  async #counted<T>(method: string, call: Promise<T>): Promise<T> {
    try {
      const reply = await call;
      this.#parts.onEnded?.(method, "ok");
      return reply;
    } catch (error) {
      this.#parts.onEnded?.(method, classifyFailure(error));
      throw error;
    }
  }
}

/** Returns the results of the calls that succeed. */
export async function replies<Reply>(calls: readonly Promise<Reply>[]): Promise<Reply[]> {
  const results = await Promise.allSettled(calls);
  return results.flatMap((result) => (result.status === "fulfilled" ? [result.value] : []));
}

function decode(name: PeerCall, body: Uint8Array): unknown {
  const kind: PeerCallKind = PEER_CALLS[name];
  // Only the calls of members grow with the data of the cluster.
  const limits = kind.from === "member" ? undefined : NODE_JSON;
  return kind.request === "bytes" ? body : parseOrThrow(kind.request, parseNodeJson(body, limits), name);
}

function encode(kind: PeerCallKind, message: unknown): Uint8Array {
  return kind.request === "bytes" ? (message as Uint8Array) : Buffer.from(JSON.stringify(message ?? null));
}

function classifyFailure(error: unknown): CallOutcome {
  if (isDisterError(error, "DISTER_ERR_TIMEOUT")) return "timeout";
  if (isDisterError(error, "DISTER_ERR_PEER_UNREACHABLE")) return "unreachable";
  return isDisterError(error, "DISTER_ERR_BUSY") ? "busy" : "refused";
}
