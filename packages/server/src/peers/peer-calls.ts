import {
  DisterError,
  invariant,
  isDisterError,
  type NodeId,
  type NodeInfo,
  type PeerRpc,
  ROLE,
  type RpcHandler,
  roleName,
} from "@dister/types";
import {
  FoundingProposalSchema,
  NamesSchema,
  NodeInfoSchema,
  type parseOrThrow,
  ServiceReportsSchema,
} from "@dister/types/schemas";
import type { CallOutcome } from "../metrics/metrics.ts";

/**
 * Allowed callers: any node of the group, including client nodes; servers and monitors, which can be founding or
 * joining; or only members of this cluster.
 */
export type PeerCaller = "node" | "server" | "member";

interface PeerCallRule {
  readonly from: PeerCaller;
  /** The reply has data that needs a token, so a client node only gets it while the cluster has no tokens. */
  readonly hasData?: true;
  /** Schema of a JSON body that affects decisions or data. */
  readonly question?: Parameters<typeof parseOrThrow>[0];
}

/**
 * Every call between nodes and its allowed callers. A call without an entry neither compiles nor starts. For Raft
 * messages and snapshots, see {@link MemberCheck}.
 */
export const PEER_CALLS = Object.freeze({
  peers: { from: "node" },
  "balance.latencies": { from: "node", hasData: true },
  // With the rights of the token in the request.
  "client.request": { from: "node" },
  "client.service": { from: "node", hasData: true },
  "client.services": { from: "node", hasData: true },
  // Without names in a cluster with tokens.
  "client.follow": { from: "node" },

  "node.info": { from: "server" },
  "address.seen": { from: "server" },
  "identity.twin": { from: "server" },
  "founding.state": { from: "server" },
  "founding.ready": { from: "server" },
  "founding.accept": { from: "server", question: FoundingProposalSchema },
  "cluster.join": { from: "server", question: NodeInfoSchema },
  // Also for a node that was removed while it was down.
  "members.view": { from: "server" },

  propose: { from: "member" },
  "state.digests": { from: "member" },
  "lease.renew": { from: "member" },
  "members.remove": { from: "member", question: NamesSchema },
  "cluster.leader": { from: "member" },
  "cluster.transfer": { from: "member" },
  "health.votes": { from: "member" },
  "health.report": { from: "member", question: ServiceReportsSchema },
  "health.checks": { from: "member" },
  "health.ttlChanges": { from: "member" },
  "health.ttlReports": { from: "member" },
  "watchers.acknowledged": { from: "member" },
} as const satisfies Record<string, PeerCallRule>);

export type PeerCall = keyof typeof PEER_CALLS;

export function ruleOf(method: string): PeerCallRule {
  invariant(Object.hasOwn(PEER_CALLS, method), `no rule for call ${method}`);
  return PEER_CALLS[method as PeerCall];
}

export interface PeerCallsOptions {
  /** Called when an outgoing call has ended. */
  readonly ended: (method: string, outcome: CallOutcome) => void;
  /** @throws DisterError `DISTER_ERR_NOT_FORMED` while this node belongs to no cluster. */
  readonly isMember: (id: NodeId) => boolean;
  readonly hasTokens: () => boolean;
}

/** Checks the permission of incoming calls and counts outgoing ones. */
export class PeerCalls implements PeerRpc {
  readonly #rpc: PeerRpc;
  readonly #options: PeerCallsOptions;

  constructor(rpc: PeerRpc, options: PeerCallsOptions) {
    this.#rpc = rpc;
    this.#options = options;
  }

  serve(method: string, handler: RpcHandler): void {
    const { from: allowed, hasData } = ruleOf(method);
    this.#rpc.serve(method, async (from, body) => {
      if (!this.#isAllowed(from, allowed)) {
        const caller = allowed === "member" ? `${roleName(from.role)} that is not a member` : roleName(from.role);
        throw new DisterError("DISTER_ERR_PEER_FORBIDDEN", { method, caller, allowed });
      }
      const reply = await handler(from, body);
      // After the read, whose state can be newer than the one before it.
      if (hasData && from.role === ROLE.client && this.#options.hasTokens()) {
        throw new DisterError("DISTER_ERR_TOKEN", { got: "none" });
      }
      return reply;
    });
  }

  /** The handshake has verified that the credentials allow this role. */
  #isAllowed({ id, role }: NodeInfo, allowed: PeerCaller): boolean {
    if (allowed === "node") return true;
    return role !== ROLE.client && (allowed === "server" || this.#options.isMember(id));
  }

  call(to: NodeId, method: string, body: Uint8Array, options: { timeoutMs: number }): Promise<Uint8Array> {
    return this.#counted(method, this.#rpc.call(to, method, body, options));
  }

  hello(address: { host: string; raftPort: number }, options?: { timeoutMs: number }): Promise<NodeInfo> {
    return this.#counted("hello", this.#rpc.hello(address, options));
  }

  ports(): ReturnType<PeerRpc["ports"]> {
    return this.#rpc.ports();
  }

  async #counted<T>(method: string, call: Promise<T>): Promise<T> {
    try {
      const answer = await call;
      this.#options.ended(method, "ok");
      return answer;
    } catch (error) {
      this.#options.ended(method, outcomeOf(error));
      throw error;
    }
  }
}

function outcomeOf(error: unknown): CallOutcome {
  if (isDisterError(error, "DISTER_ERR_TIMEOUT")) return "timeout";
  if (isDisterError(error, "DISTER_ERR_PEER_UNREACHABLE")) return "unreachable";
  return isDisterError(error, "DISTER_ERR_BUSY") ? "busy" : "refused";
}
