import { translatedRules } from "@dister/model/access";
import {
  type Clock,
  type Command,
  type CommandOutcome,
  DisterError,
  type ErrorCode,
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
  type AccountName,
  type Backend,
  type BackendCall,
  type BackendState,
  type Caller,
  type Consistency,
  type ConsulTokenSettings,
  type Freshness,
  type InstanceName,
  NO_MEMBERSHIP,
  type Permission,
  type PolicyRule,
  type Right,
  type ServiceReport,
  type Token,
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
import { recordToken } from "../features/tokens/handlers.ts";
import type { SealedSecrets } from "../features/tokens/sealed-secrets.ts";
import type { PropagationTracker } from "../features/watches/propagation.ts";
import type { Gateway } from "../gateway/gateway.ts";
import type { Reads } from "../gateway/reads.ts";
import type { HasStateVersion } from "../gateway/state-version.ts";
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
  readonly corrections: Pick<Corrections, "corrected" | "untilCorrected">;
  readonly sealed: Pick<SealedSecrets, "newToken" | "secretOf">;
  readonly hasStateVersion: HasStateVersion;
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

  untilCorrected(stored: Service): Promise<void> | undefined {
    return this.#parts.corrections.untilCorrected(stored);
  }

  hasStateVersion(version: number): Promise<boolean> {
    return this.#parts.hasStateVersion(version);
  }

  secretOf(token: Token): string | undefined {
    return this.#parts.sealed.secretOf(token);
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
    return new MemberCall(this.#parts, caller, name);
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

/** One request of an adapter. */
class MemberCall implements BackendCall {
  readonly #parts: MemberBackendParts;
  readonly #caller: Caller;
  readonly #auth: RequestAuth;
  readonly #source: RelayedWrites;

  constructor(parts: MemberBackendParts, caller: Caller, name: string) {
    this.#parts = parts;
    this.#caller = caller;
    this.#auth = new RequestAuth(parts.control, new AdapterCaller(caller, parts.control), name);
    this.#source = new RelayedWrites(parts, this.#auth, caller.attempt);
  }

  identify(): AccountName | Promise<AccountName> {
    return this.#auth.identify();
  }

  require(needs: readonly Permission[]): Promise<void> | undefined {
    if (needs.some(({ right }) => right === "admin")) this.#auth.isAudited = true;
    return this.#auth.require(needs);
  }

  allows(need: Permission): boolean {
    return this.#auth.confirm().allows(need, this.#parts.state);
  }

  prefixes(right: Right, area?: "reserved"): readonly string[] {
    return this.#policyIfAny()?.prefixes(right, area) ?? [];
  }

  policyRules(): readonly PolicyRule[] {
    return this.#policyIfAny()?.policyRules ?? [];
  }

  names(right: Right): readonly string[] {
    return this.#policyIfAny()?.names(right) ?? [];
  }

  write(command: Command): Promise<CommandOutcome> {
    this.#auth.isAudited = true;
    recordGrants(this.#auth, command);
    return this.#source.write(command);
  }

  async addToken(settings: ConsulTokenSettings): Promise<Token> {
    const token = await this.#parts.sealed.newToken(settings);
    await this.write({ type: "tokenAdd", token, isFirst: false });
    return token;
  }

  endEarlierAttempts(): Promise<CommandOutcome | undefined> | undefined {
    return this.#source.endEarlier();
  }

  async report(reports: readonly ServiceReport[]): Promise<void> {
    if (this.#caller.attempt?.hasMoved()) throw CALLER_MOVED;
    await sendReports(this.#parts, reports);
  }

  end(outcome: "ok" | ErrorCode): void {
    this.#auth.end(outcome, this.#source.logId);
  }

  /** Returns the caller's policy, or undefined for a caller without a token that has no rights. */
  #policyIfAny(): Policy | undefined {
    try {
      return this.#auth.confirm();
    } catch (error) {
      if (this.#caller.secret === undefined && isDisterError(error, "DISTER_ERR_TOKEN")) return undefined;
      throw error;
    }
  }
}

/** Adds to the audit trail what a command grants. */
function recordGrants(auth: RequestAuth, command: Command): void {
  if (command.type === "tokenAdd") recordToken(auth, command.token);
  if (command.type === "tokenUpdate") auth.grants = { rules: [], roles: command.roles };
  if (command.type !== "policySet") return;
  auth.changed = [command.name];
  auth.grants = { rules: translatedRules(command.policy.rules) };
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
