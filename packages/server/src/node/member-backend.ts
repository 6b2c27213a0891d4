import {
  type Clock,
  DisterError,
  isDisterError,
  type Lease,
  type LeaseId,
  type LogId,
  type Member,
  type NodeId,
  type Service,
  type StateReader,
} from "@dister/types";
import {
  type Backend,
  type BackendCall,
  type BackendState,
  type Caller,
  type Consistency,
  type Freshness,
  type InstanceName,
  NO_MEMBERSHIP,
  type Permission,
} from "@dister/types/internal";
import type { MemberState } from "../cluster/member-state.ts";
import type { LeaseOwners, Policy } from "../dispatch/policy.ts";
import { RelayedWrites } from "../dispatch/relayed-writes.ts";
import { CALLER_MOVED } from "../dispatch/request.ts";
import { type AccessControl, RequestAuth } from "../dispatch/request-auth.ts";
import type { Writes } from "../dispatch/writes.ts";
import type { Corrections } from "../features/corrections/corrections.ts";
import { sendReports } from "../features/health/handlers.ts";
import type { LeaseRenewals } from "../features/leases/lease-renewals.ts";
import type { PropagationTracker } from "../features/watches/propagation.ts";
import type { Gateway } from "../gateway/gateway.ts";
import type { Reads } from "../gateway/reads.ts";
import type { Peers } from "../peers/peers.ts";
import type { DefaultToken } from "../transport/caller.ts";

/** Minimum time that a wait for callers takes, in milliseconds. It covers callers that use DNS, which acknowledge nothing. */
const DNS_WAIT_MS = 1_000;

interface MemberBackendParts {
  readonly self: { readonly id: NodeId };
  readonly state: BackendState & LeaseOwners & Pick<StateReader, "outcome">;
  readonly member: MemberState<{ readonly gateway: Gateway; readonly leases: LeaseRenewals }>;
  readonly control: AccessControl;
  readonly defaultToken: DefaultToken;
  readonly writes: Writes;
  readonly peers: Pick<Peers, "atLeader">;
  readonly reads: Reads;
  readonly propagation: Pick<PropagationTracker, "waitUntilAcknowledged">;
  readonly corrections: Pick<Corrections, "corrected">;
  readonly clock: Clock;
}

/** The interface through which the adapters for the Consul API and DNS use a member. */
export class MemberBackend implements Backend {
  readonly self: NodeId;
  readonly state: BackendState;
  readonly #parts: MemberBackendParts;

  constructor(parts: MemberBackendParts) {
    this.self = parts.self.id;
    this.state = parts.state;
    this.#parts = parts;
  }

  members(): readonly Member[] {
    return (this.#parts.member.current?.raft.membership ?? NO_MEMBERSHIP).members;
  }

  leader(): NodeId | null {
    return this.#parts.member.current?.raft.leader ?? null;
  }

  freshness(): Freshness {
    return this.#parts.member.freshness;
  }

  async sync(consistency: Consistency): Promise<void> {
    const { member, reads } = this.#parts;
    await reads.ready(consistency);
    // Refuse a state of unknown age, because neither the Consul API nor DNS can mark a reply as such.
    if (Number.isFinite(member.freshness.ageMs)) return;
    throw new DisterError("DISTER_ERR_BEHIND", { reason: "no leader has confirmed its state since its start" });
  }

  corrected(stored: Service): Service {
    return this.#parts.corrections.corrected(stored);
  }

  isPublic(need: Permission): boolean {
    try {
      this.#parts.control.authorizer.authorize(this.#parts.defaultToken(), [need]);
      return true;
    } catch (error) {
      if (isDisterError(error)) return false;
      throw error;
    }
  }

  open(caller: Caller, name: string): BackendCall {
    const { control } = this.#parts;
    const { secret } = caller;
    const auth = new RequestAuth(control, new AdapterCaller(caller, control), name);
    /** Returns the caller's policy, or undefined for a caller without a token that has no rights. */
    const policyIfAny = (): Policy | undefined => {
      try {
        return auth.confirm();
      } catch (error) {
        if (secret === undefined && isDisterError(error, "DISTER_ERR_TOKEN")) return undefined;
        throw error;
      }
    };
    const source = new RelayedWrites(this.#parts, auth, caller.attempt);
    return {
      identify: () => auth.identify(),
      require: (needs) => {
        if (needs.some(({ right }) => right === "admin")) auth.isAudited = true;
        return auth.require(needs);
      },
      allows: (need) => auth.confirm().allows(need, this.#parts.state),
      prefixes: (right) => policyIfAny()?.prefixes(right) ?? [],
      names: (right) => policyIfAny()?.names(right) ?? [],
      write: (command) => {
        auth.isAudited = true;
        return source.write(command);
      },
      endEarlierAttempts: () => source.endEarlier(),
      report: async (reports) => {
        if (caller.attempt?.hasMoved()) throw CALLER_MOVED;
        await sendReports(this.#parts, reports);
      },
      end: (outcome) => auth.end(outcome, source.logId),
    };
  }

  async renew(id: LeaseId): Promise<Lease> {
    return (await this.#parts.member.services.leases.renew([id]))[0]!;
  }

  async waitForCallers(removed: { logId: LogId; instances: readonly InstanceName[] }, waitMs: number): Promise<void> {
    const changes = removed.instances.map((name) => ({ ...name, mode: "draining" as const }));
    const options = { waitMs, minWaitMs: DNS_WAIT_MS, signal: new AbortController().signal };
    await this.#parts.propagation.waitUntilAcknowledged({ logId: removed.logId, changes }, options);
  }
}

/** A caller whose token is ignored while the cluster has none. This is a class, because a literal with a getter is slow to create. */
class AdapterCaller implements Caller {
  readonly address: string;
  readonly channel: Caller["channel"];
  readonly #secret: string | undefined;
  readonly #control: AccessControl;

  constructor({ address, channel, secret }: Caller, control: AccessControl) {
    this.address = address;
    this.channel = channel;
    this.#secret = secret;
    this.#control = control;
  }

  /** The cluster can get its first token during the request. */
  get secret(): string | undefined {
    return this.#control.authorizer.isOn ? this.#secret : undefined;
  }
}
