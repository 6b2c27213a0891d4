import { isDeepStrictEqual } from "node:util";
import { nodeOfToken } from "@dister/model/access";
import { NODE_CHECKS_SERVICE, nodeInstanceId } from "@dister/model/consul-catalog";
import { definitionOf, hasOwnDrain, joinConflict, previousAddress, redactInstance } from "@dister/model/services";
import {
  type Clock,
  type ClusterId,
  DisterError,
  isDisterError,
  LIMITS,
  type Logger,
  type Member,
  type NodeInfo,
  ROLE,
  type ServiceInstance,
  type StateReader,
} from "@dister/types";
import { type AgentClaim, type AgentNode, conflict, type Machine, type Permission } from "@dister/types/internal";
import { isOwnMachine } from "@dister/types/internal/addresses";
import { parseOrThrow, ServiceSpecSchema } from "@dister/types/internal/schemas";
import { type NameRecords, renameObstacle } from "../../cluster/membership/renaming.ts";
import { type AccessControl, RequestAuth } from "../../dispatch/request-auth.ts";
import { tokenOf } from "../../dispatch/token-secret.ts";
import type { Reads } from "../../gateway/reads.ts";
import type { LeaderCaller } from "../../gateway/retry.ts";
import type { HostStats } from "../../metrics/host-stats.ts";
import type { AgentAnswer, AgentChecks, AgentCredentials, AgentInstances } from "../../peers/agent-messages.ts";
import {
  HEARTBEAT_SILENT_MS_MAX,
  HEARTBEATS_PER_LEASE,
  heartbeatPeriodMs,
  untilHeartbeat,
} from "../../peers/client-messages.ts";
import type { PeerRequest } from "../../peers/peer-calls.ts";
import { assertRoomForMachine } from "../client-nodes/client-limit.ts";
import { type AgentMetaParts, storeAgentMeta, takesAgentMeta } from "./agent-meta.ts";
import { type AgentRegistry, type AgentState, agentIdOf, agentsIn } from "./agent-registry.ts";
import { HeardAgents } from "./heard-agents.ts";

/** Maximum number of checks in one reply. This many checks fit into a frame even at their largest size. */
const PART_CHECKS = 100;

/** The node that calls. */
type From = Pick<NodeInfo, "id" | "ip" | "role">;

interface AgentServerParts extends LeaderCaller, AgentMetaParts {
  readonly state: AgentState & NameRecords & Pick<StateReader, "machineCount">;
  readonly agents: AgentRegistry;
  /** Returns the address of this member. */
  readonly address: () => string | undefined;
  readonly host: HostStats | undefined;
  readonly reads: Pick<Reads, "ready">;
  readonly cluster: () => ClusterId;
  readonly control: AccessControl;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Runs on a member, and answers the calls of agents (nodes that run the checks of their own machine's instances). The agent on a
 * client node needs a token with the right `agent` for its node name. The agent on a member needs no token, because members trust
 * each other.
 */
export class AgentServer {
  readonly #parts: AgentServerParts;
  readonly #heard: HeardAgents;
  /** For each agent whose heartbeat is being held, the function that ends its wait. An agent has at most one such wait. */
  readonly #waiting = new Map<string, () => void>();
  /**
   * The machine record that each repeated heartbeat has last matched, and the addresses of both nodes at that time. The same heartbeat
   * on the same connection is the same object, so a machine at rest costs no hash and no comparison of addresses.
   */
  readonly #matched = new WeakMap<AgentCredentials, { readonly machine: Machine; readonly addresses: string }>();
  readonly #stopListening: readonly (() => void)[];
  #isStopped = false;

  constructor(parts: AgentServerParts) {
    this.#parts = parts;
    this.#heard = new HeardAgents(parts);
    this.#stopListening = [
      parts.state.onChange((event) => {
        if (event.type === "service") for (const agent of agentsIn(event)) this.#waiting.get(agent)?.();
      }),
      parts.state.onReset(() => this.#wakeAll()),
    ];
  }

  /** Describes the calling agent as a node of the catalog: its id, name, and address, and any conflict with another machine. */
  identify(request: AgentCredentials, from: From): AgentNode {
    const claim = this.#claim(request, from);
    return { id: claim.agent, name: claim.name, address: claim.address, conflict: this.#conflict(claim) };
  }

  /**
   * Handles `agent.join`. @returns the id of the agent.
   * @throws DisterError `DISTER_ERR_FORBIDDEN`, or `DISTER_ERR_CONFLICT`. The latter has `details.recordedName` if the agent's
   * node must keep another name, with which the agent must join again.
   */
  async join(request: AgentCredentials, from: From): Promise<string> {
    const { state, host, reads, writes, logger } = this.#parts;
    await reads.ready("linearizable");
    const claim = this.#claim(request, from);
    const { agent, name, address } = claim;
    await this.#followName(request, claim, from);
    const auth = await this.#authorize(request, from);
    // The state machine checks this too. Checking here avoids a log entry for each retry of a refused agent.
    const reason = this.#conflict(claim);
    if (reason !== undefined) throw conflict("nameFree", reason);
    const old = state.machine(name);
    if (old === undefined && !claim.isMember) assertRoomForMachine(host, state.machineCount());
    const writer = auth && { auth };
    if (!this.#hasJoined(request, claim, old) || this.#leaseOf(old)!.ttlMs !== request.leaseMs) {
      // Called only to validate: the name and the address become part of instances, so they must be valid there.
      checksInstance(claim, undefined);
      const keepsAddress = !hasLost(request, previousAddress(claim, old));
      await writes.write({ type: "machineJoin", ...claim, leaseMs: request.leaseMs, keepsAddress }, writer);
      logger.info("agent joined", { name, address, agent });
    }
    const drained = claim.isMember ? undefined : drainedOrigin(request, state);
    if (drained !== undefined) {
      await writes.write({ type: "machineMode", name, mode: "draining", reason: drained.reason }, writer);
    }
    return agent;
  }

  /**
   * Handles the heartbeat of an agent: the leader renews its lease a moment later. This reads only the state of this member, and
   * ignores an agent that it does not accept.
   * @param waits - holds the heartbeat until the next one is due, or until the checks of the agent change.
   */
  async heartbeat(request: AgentCredentials, from: From, waits: boolean): Promise<AgentAnswer> {
    const { agents, clock } = this.#parts;
    const id = this.#matched.get(request)?.machine.agent ?? agentIdOf(request);
    const isAccepted = this.#isAccepted(request, from);
    if (isAccepted) this.#heard.add(id);
    const periodMs = heartbeatPeriodMs(request.leaseMs);
    if (waits) await this.#nextChange(id, untilHeartbeat(clock.nowMs(), id, periodMs));
    const wantsVotes = this.#heard.takeWanted(id);
    const isMetaDue = request.awaitsUpgrade && takesAgentMeta(this.#parts);
    if (!isAccepted || isMetaDue) return { checksVersion: null, wantsVotes };
    return { checksVersion: agents.checksOf(id).version, instancesVersion: agents.versionOf(id), wantsVotes };
  }

  /** True while the leader waits for machines that are reconnecting. A member that gets no heartbeats of agents must ask. */
  get isLeaderWaiting(): boolean {
    return this.#heard.isLeaderWaiting;
  }

  /** Brings `isLeaderWaiting` up to date in a moment. */
  askLeader(): void {
    this.#heard.askLeader();
  }

  /** False if this member has been unable to pass heartbeats to the leader for so long that an agent must find another server. */
  canRenew({ leaseMs }: AgentCredentials): boolean {
    return this.#heard.failingMs <= Math.min(HEARTBEAT_SILENT_MS_MAX, leaseMs / HEARTBEATS_PER_LEASE);
  }

  /** Handles `agent.sync`. @throws DisterError `DISTER_ERR_LEASE_NOT_FOUND` if the agent must join again. */
  async sync(request: PeerRequest<"agent.sync">, from: From): Promise<AgentChecks> {
    const { agents, reads, membership } = this.#parts;
    await reads.ready("linearizable");
    const auth = await this.#authorize(request, from);
    const machine = this.#ownMachine(request, from);
    const { address, agent } = machine;
    const member = from.role === ROLE.client ? undefined : membership().members.find(({ id }) => id === from.id);
    const sender = { machine, member, addresses: request.addresses, writer: auth && { auth } };
    const meta = request.meta && (await storeAgentMeta(request.meta, sender, this.#parts));
    const { version, checks } = agents.checksOf(agent!);
    const offset = version === request.version ? request.offset : 0;
    const page = checks.slice(offset, offset + PART_CHECKS);
    return { address, version, total: checks.length, checks: page.map((check) => agents.assigned(check)), meta };
  }

  /** Handles `agent.stop`. */
  async agentStops(request: AgentCredentials, from: From): Promise<void> {
    const auth = await this.#authorize(request, from);
    const { agent } = this.#ownMachine(request, from);
    await this.#parts.writes.write({ type: "machineStop", agent: agent! }, auth && { auth });
  }

  /** Handles `agent.instances`. */
  async instances(request: AgentCredentials, from: From): Promise<AgentInstances> {
    const { state, agents, reads } = this.#parts;
    await reads.ready("linearizable");
    await this.#authorize(request, from);
    const { name, address } = this.#ownMachine(request, from);
    const agent = agentIdOf(request);
    const stored = state.instance({ service: NODE_CHECKS_SERVICE, id: nodeInstanceId(name) });
    const fromFiles = agents
      .instancesOf(agent)
      .flatMap(({ service, id, instance: { file } }) => (file === undefined ? [] : [{ service, id, file }]));
    return {
      cluster: this.#parts.cluster(),
      node: checksInstance({ agent, name, address }, stored),
      fromFiles,
    };
  }

  /** Handles `agent.votes`. */
  async votes(request: PeerRequest<"agent.votes">, from: From): Promise<void> {
    await this.#authorize(request, from);
    const { agent } = this.#ownMachine(request, from);
    const votes = request.votes.map((vote) => ({ ...vote, output: vote.output.slice(0, LIMITS.checkOutputCharsMax) }));
    await this.#heard.report(agent!, votes, request.isAll);
  }

  /** Ends all waits, and passes no more heartbeats to the leader. */
  stop(): void {
    this.#isStopped = true;
    this.#heard.stop();
    for (const stop of this.#stopListening) stop();
    this.#wakeAll();
  }

  /** Combines what an agent says about itself with the address at which this member sees it. */
  #claim(request: AgentCredentials, from: From): AgentClaim {
    const { name, ip, addresses, place, isCopy, knownAddress } = request;
    const isMember = from.role !== ROLE.client;
    // An agent that connects over loopback is on the machine of this member.
    const seen = (isOwnMachine(from.ip) ? this.#parts.address() : undefined) ?? from.ip;
    const isOwn = (address: string): boolean =>
      addresses.includes(address) || (isOwnMachine(address) && isOwnMachine(seen));
    // Two servers can see a machine at different addresses. So keep the recorded address for as long as the machine still has it.
    const address = ip || (!isMember && knownAddress && isOwn(knownAddress) ? knownAddress : seen);
    // Use the observed address as an alias only if the machine has it. Behind NAT, it belongs to another machine.
    const aliases = isOwn(seen) ? [seen] : [];
    const claim = { agent: agentIdOf(request), name, address, aliases, place, isMember, isCopy, knownAddress };
    const isVerified = isOwn(address) && (address === seen || (isOwnMachine(address) && isOwnMachine(seen)));
    return isVerified ? { ...claim, isAddressVerified: true } : claim;
  }

  /**
   * Renames the record of the agent's machine, if the agent now gives another name. The key of the agent proves whose record it is.
   * @throws DisterError `DISTER_ERR_CONFLICT` with `details.recordedName` if the node must keep its name.
   */
  async #followName(request: AgentCredentials, claim: AgentClaim, from: From): Promise<void> {
    const { state, membership, writes, logger } = this.#parts;
    const { name, agent, isMember } = claim;
    const listed = this.#memberName(from) ?? name;
    if (listed !== name) throw keptName(listed, "the leader has not renamed this member");
    if (state.machine(name)?.agent === agent) return;
    const invitedAs = nodeOfToken(tokenOf(request.secret ?? "", state.access()));
    const record = state
      .machines()
      .find(
        (machine) =>
          (isMember || machine.name === invitedAs || isAtPlaceOf(claim, machine)) &&
          machine.agent === agentIdOf({ ...request, name: machine.name }),
      );
    if (record === undefined) return;
    // For a member, the leader has applied this rule.
    const obstacle = isMember
      ? undefined
      : renameObstacle({ id: from.id, from: record.name, to: name }, membership(), state);
    if (obstacle !== undefined) throw keptName(record.name, obstacle);
    try {
      const auth = await this.#authorize(request, from);
      await writes.write({ type: "machineRename", from: record.name, name, agent }, auth && { auth });
    } catch (error) {
      throw isDisterError(error, "DISTER_ERR_FORBIDDEN")
        ? keptName(record.name, String(error.details["reason"]))
        : error;
    }
    logger.info("machine renamed", { name, former: record.name });
  }

  /** The name of a member in the membership, under which its agent must work. Undefined for a client node. */
  #memberName({ id, role }: From): string | undefined {
    return role === ROLE.client ? undefined : this.#parts.membership().members.find((member) => member.id === id)?.name;
  }

  #conflict(claim: AgentClaim): string | undefined {
    const { state, membership } = this.#parts;
    const hasName = ({ name }: Member): boolean => name.toLowerCase() === claim.name.toLowerCase();
    if (!claim.isMember && membership().members.some(hasName))
      return `a member already has the name ${claim.name}: set another Name in the configuration of the client node at ${claim.address}`;
    const machine = state.machine(claim.name);
    return joinConflict(claim, machine, this.#leaseOf(machine));
  }

  #leaseOf(machine: Machine | undefined) {
    return machine?.lease === undefined ? undefined : this.#parts.state.lease(machine.lease);
  }

  /** Whether the record of a machine is that of a running agent with this claim, and has a lease that can be renewed. */
  #hasJoined(request: AgentCredentials, claim: AgentClaim, machine: Machine | undefined): boolean {
    const lease = this.#leaseOf(machine);
    return lease !== undefined && !lease.isInherited && !machine!.stopped && isRecordOf(request, claim, machine);
  }

  /** Whether a heartbeat counts. A refusal is neither audited nor explained, because the agent then calls `agent.sync`. */
  #isAccepted(request: AgentCredentials, from: From): boolean {
    const { control, state } = this.#parts;
    try {
      if (from.role === ROLE.client) control.authorizer.authorize(this.#secretOf(request), needsOf(request));
      const matched = this.#matched.get(request);
      const addresses = `${from.ip} ${this.#parts.address()}`;
      const isSame = matched?.addresses === addresses && matched.machine === state.machine(request.name);
      if (!isSame) this.#matched.set(request, { machine: this.#ownMachine(request, from), addresses });
      return true;
    } catch (error) {
      if (isDisterError(error)) return false;
      throw error;
    }
  }

  #secretOf({ secret }: AgentCredentials): string | undefined {
    return this.#parts.control.authorizer.isOn ? secret : undefined;
  }

  /** Verifies the identity and the address of an agent. @throws DisterError `DISTER_ERR_LEASE_NOT_FOUND` if it must join again. */
  #ownMachine(request: AgentCredentials, from: From): Machine {
    const claim = this.#claim(request, from);
    const machine = this.#parts.state.machine(request.name);
    const isRenamed = (this.#memberName(from) ?? request.name) !== request.name;
    if (!isRenamed && this.#hasJoined(request, claim, machine)) return machine!;
    const hasMoved = machine?.lease !== undefined && machine.address !== claim.address;
    const problem = hasMoved ? `is at ${claim.address}, but its lease is for ${machine.address}` : "has lost its lease";
    throw new DisterError("DISTER_ERR_LEASE_NOT_FOUND", {}, { message: `agent ${claim.name} ${problem}` });
  }

  async #authorize(request: AgentCredentials, from: From): Promise<RequestAuth | undefined> {
    const { control } = this.#parts;
    const { name, secret } = request;
    if (from.role !== ROLE.client) return undefined;
    const caller = { address: from.ip, channel: "peer", secret: this.#secretOf(request) } as const;
    const auth = new RequestAuth(control, caller, "agent");
    try {
      await auth.require(needsOf(request));
      return auth;
    } catch (cause) {
      if (!isDisterError(cause, "DISTER_ERR_TOKEN") && !isDisterError(cause, "DISTER_ERR_DENIED")) throw cause;
      // Audit the denial only if a token was sent. A client node without one keeps retrying, and would flood the audit trail.
      if (secret !== undefined) auth.end(cause.code);
      const problem = cause.code === "DISTER_ERR_TOKEN" ? cause.message : "its token lacks that rule";
      const reason = `the client node ${name} needs an Agent.token with the rule 'agent ${name.toLowerCase()}': ${secret === undefined ? "it has no token" : problem}`;
      throw new DisterError("DISTER_ERR_FORBIDDEN", { reason }, { cause });
    }
  }

  /** Resolves after a change of an instance of the agent, or after `waitMs`. */
  async #nextChange(id: string, waitMs: number): Promise<void> {
    const { clock } = this.#parts;
    if (this.#isStopped) return;
    const changed = Promise.withResolvers<void>();
    const timer = clock.setTimer(waitMs, changed.resolve);
    this.#waiting.set(id, changed.resolve);
    await changed.promise;
    timer.cancel();
    if (this.#waiting.get(id) === changed.resolve) this.#waiting.delete(id);
  }

  #wakeAll(): void {
    for (const wake of this.#waiting.values()) wake();
  }
}

/**
 * Returns the drained machine whose data an agent has brought to a record that is not drained. The agent may be that machine under
 * another name and at another address, or its clone. Nothing tells the two apart, so both records get the drain.
 */
function drainedOrigin({ key, name, lastName }: AgentCredentials, state: NameRecords): Machine | undefined {
  if (lastName === undefined || hasOwnDrain(state.machine(name))) return undefined;
  const origin = state.machine(lastName);
  return hasOwnDrain(origin) && origin!.agent === agentIdOf({ key, name: lastName }) ? origin : undefined;
}

function needsOf({ name }: AgentCredentials): Permission[] {
  return [{ right: "agent", name: name.toLowerCase() }];
}

function keptName(recordedName: string, reason: string): DisterError {
  return conflict("renameAllowed", reason, { recordedName });
}

/** Client nodes from one image share their key and their directory, so only an address tells a renamed machine from its clone. */
function isAtPlaceOf(claim: AgentClaim, { place, address, aliases }: Machine): boolean {
  const hasAddress = address === claim.address || aliases.some((alias) => claim.aliases.includes(alias));
  return place?.directory === claim.place.directory && hasAddress;
}

function hasLost({ addresses }: AgentCredentials, address: string | undefined): boolean {
  return address !== undefined && !isOwnMachine(address) && !addresses.includes(address);
}

function isRecordOf(
  request: AgentCredentials,
  { agent, address, place }: AgentClaim,
  machine: Machine | undefined,
): boolean {
  if (hasLost(request, machine?.formerAddress)) return false;
  return machine?.agent === agent && machine.address === address && isDeepStrictEqual(machine.place, place);
}

/**
 * Returns the definition of the instance that holds the checks of an agent's machine itself.
 * @param old - the stored instance, whose checks and metadata are kept.
 * @throws DisterError `DISTER_ERR_INVALID` for a name or address that no instance can have.
 */
function checksInstance(
  { agent, name, address }: Pick<AgentClaim, "agent" | "name" | "address">,
  old: ServiceInstance | undefined,
) {
  const node = {
    checks: [],
    start: "passing",
    ...(old && redactInstance(definitionOf(old))),
    id: nodeInstanceId(name),
    host: address,
    agent,
    machine: name,
  };
  return parseOrThrow(ServiceSpecSchema, { name: NODE_CHECKS_SERVICE, instances: [node] }, "node").instances[0]!;
}
