import { CATALOG_META, definitionOf, NODES_SERVICE, nodeInstanceId, redactNode } from "@dister/model";
import {
  type AgentNode,
  type Clock,
  type ClusterId,
  type Command,
  type CommandOutcome,
  DisterError,
  isDisterError,
  isOwnMachine,
  LIMITS,
  type Logger,
  type Member,
  type NodeInfo,
  ROLE,
  type ServiceInstance,
} from "@dister/types";
import { parseOrThrow, ServiceConfigSchema } from "@dister/types/schemas";
import type { Writes } from "../../dispatch/call.ts";
import { type AccessControl, RequestAuth } from "../../dispatch/request-auth.ts";
import type { Reads } from "../../gateway/reads.ts";
import { atAnyLeader, type LeaderCaller } from "../../gateway/retry.ts";
import type { AgentChecks, AgentCredentials, AgentInstances, AgentJoin } from "../../peers/agent-messages.ts";
import type { PeerRequest } from "../../peers/peer-calls.ts";
import { type AgentRegistry, type AgentState, agentIdOf, agentsIn, leaseIdOf } from "./agent-registry.ts";

/** Checks in one reply. The largest ones fit into a frame. */
const PART_CHECKS = 100;
/** Instances that one command removes. */
const DELETED_MAX = 1_000;

/** The node that calls. */
type From = Pick<NodeInfo, "ip" | "role">;

interface AgentServerParts extends LeaderCaller {
  readonly state: Pick<AgentState, "onChange" | "onReset">;
  readonly agents: AgentRegistry;
  /** Of this member. */
  readonly address: () => string | undefined;
  readonly members: () => readonly Member[];
  readonly reads: Pick<Reads, "ready">;
  readonly writes: Writes;
  readonly cluster: () => ClusterId;
  readonly control: AccessControl;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Serves the calls of agents on a member. A client node needs the right `agent` for its name; members trust each other. */
export class AgentServer {
  readonly #parts: AgentServerParts;
  /** Ends the wait of each agent that has one: it has at most one. */
  readonly #waiting = new Map<string, () => void>();
  readonly #stopListening: readonly (() => void)[];
  #isStopped = false;

  constructor(parts: AgentServerParts) {
    this.#parts = parts;
    this.#stopListening = [
      parts.state.onChange((event) => {
        if (event.type === "service") for (const agent of agentsIn(event)) this.#waiting.get(agent)?.();
      }),
      parts.state.onReset(() => this.#wakeAll()),
    ];
  }

  /** An agent as a node of the catalog. One that connects over loopback is on the machine of this member. */
  identify(request: AgentJoin, from: From): AgentNode {
    const address = request.ip || ((isOwnMachine(from.ip) ? this.#parts.address() : undefined) ?? from.ip);
    return { id: agentIdOf(request), name: request.name, address };
  }

  /** Handles `agent.join`. The name of an agent that is down is free, and its instances are removed with it. */
  async join(request: AgentJoin, from: From): Promise<string> {
    const { agents, members, reads, writes, logger } = this.#parts;
    const [{ id, name, address }, { leaseMs }] = [this.identify(request, from), request];
    await reads.ready("linearizable");
    const auth = await this.#authorize(request, from);
    const write = (command: Command): Promise<CommandOutcome> => writes.write(command, { address: from.ip, auth });
    if (from.role === ROLE.client && members().some((member) => member.name.toLowerCase() === name.toLowerCase()))
      throw new DisterError("DISTER_ERR_CONFLICT", { reason: `a member has the name ${name}: set another Name` });
    const old = agents.node(name);
    const lease = agents.leaseOf(old);
    const isOwn = old?.agent === id;
    const hasLease = lease !== undefined && !lease.isInherited;
    if (hasLease && !isOwn) {
      const reason = `the agent at ${old!.host} has the name ${name}: set another Name, or wait for the end of its lease`;
      throw new DisterError("DISTER_ERR_CONFLICT", { reason });
    }
    if (hasLease && lease.ttlMs === leaseMs && old!.host === address) return id;
    const node = nodeOf({ id, name, address }, isOwn ? old : undefined);
    if (old?.agent !== undefined && !isOwn) for (const command of this.#removal(old.agent)) await write(command);
    if (isOwn && old.host !== address) for (const command of this.#move(id, address)) await write(command);
    const { logId } = await write({ type: "leaseAdd", lease: { ttlMs: leaseMs, name: `agent ${name}` } });
    const meta = { ...node.meta, [CATALOG_META.lease]: String(logId) };
    await write({ type: "instanceSet", services: [{ name: NODES_SERVICE, node: [{ ...node, meta }] }] });
    logger.info("agent joined", { name, address, agent: id });
    return id;
  }

  /** Handles `agent.sync`. @throws DisterError `DISTER_ERR_LEASE_NOT_FOUND` if the agent must join again. */
  async sync(request: PeerRequest<"agent.sync">, from: From): Promise<AgentChecks> {
    const { agents, reads, clock } = this.#parts;
    const [id, endMs] = [agentIdOf(request), clock.nowMs() + request.waitMs];
    await reads.ready("linearizable");
    const auth = await this.#authorize(request, from);
    await atAnyLeader(this.#parts, "lease.renew", [this.#leaseId(request)]);
    for (;;) {
      if (this.#isStopped) throw new DisterError("DISTER_ERR_STOPPED", { what: "the node" });
      const { version, checks } = agents.checksOf(id);
      const offset = version === request.version ? request.offset : 0;
      if (version !== request.version || offset < checks.length || clock.nowMs() >= endMs) {
        auth?.confirm();
        return {
          version,
          total: checks.length,
          checks: checks.slice(offset, offset + PART_CHECKS).map((check) => agents.assigned(check)),
        };
      }
      await this.#nextChange(id, endMs);
    }
  }

  /** Handles `agent.instances`. */
  async instances(request: AgentCredentials, from: From): Promise<AgentInstances> {
    const { agents, reads } = this.#parts;
    await reads.ready("linearizable");
    await this.#authorize(request, from);
    this.#leaseId(request);
    const [agent, node] = [agentIdOf(request), agents.node(request.name)!];
    const marks = agents.instancesOf(agent).flatMap(({ service, id, instance }) => {
      const mark = instance.meta?.[CATALOG_META.file];
      return mark === undefined ? [] : [{ service, id, mark }];
    });
    return {
      cluster: this.#parts.cluster(),
      node: nodeOf({ id: agent, name: request.name, address: node.host! }, node),
      marks,
    };
  }

  /** Handles `agent.votes`. */
  async votes(request: PeerRequest<"agent.votes">, from: From): Promise<{ readonly wantsAll: boolean }> {
    await this.#authorize(request, from);
    this.#leaseId(request);
    const votes = request.votes.map((vote) => ({ ...vote, output: vote.output.slice(0, LIMITS.checkOutputCharsMax) }));
    return this.#parts.peers.atLeader("health.votes", { votes, agent: agentIdOf(request) });
  }

  stop(): void {
    this.#isStopped = true;
    for (const stop of this.#stopListening) stop();
    this.#wakeAll();
  }

  /** Removes the instances of an agent. Its node comes last, so that a repetition finds the rest. */
  *#removal(agent: string): Generator<Command> {
    const all = this.#parts.agents.instancesOf(agent).map(({ service, id }) => ({ service, id }));
    all.sort((a, b) => Number(a.service === NODES_SERVICE) - Number(b.service === NODES_SERVICE));
    while (all.length > 0) yield { type: "instanceDelete", instances: all.splice(0, DELETED_MAX) };
  }

  /** Gives the new address of an agent to its instances that were registered without one. */
  *#move(agent: string, host: string): Generator<Command> {
    for (const { service: name, instance } of this.#parts.agents.instancesOf(agent)) {
      if (instance.meta?.[CATALOG_META.nodeAddress] === undefined || instance.host === host) continue;
      yield { type: "instanceSet", services: [{ name, node: [{ ...definitionOf(instance), host }] }] };
    }
  }

  #leaseId({ key, name }: AgentCredentials): number {
    const node = this.#parts.agents.node(name);
    const id = node?.agent === agentIdOf({ key, name }) ? leaseIdOf(node) : Number.NaN;
    if (Number.isSafeInteger(id) && id > 0) return id;
    throw new DisterError("DISTER_ERR_LEASE_NOT_FOUND", { id: `of the agent ${name}` });
  }

  async #authorize({ name, secret }: AgentCredentials, from: From): Promise<RequestAuth | undefined> {
    const { control } = this.#parts;
    if (from.role !== ROLE.client) return undefined;
    const caller = { address: from.ip, channel: "peer", secret: control.authorizer.isOn ? secret : undefined } as const;
    const auth = new RequestAuth(control, caller, "agent");
    try {
      await auth.require([{ right: "agent", name: name.toLowerCase() }]);
      return auth;
    } catch (cause) {
      if (!isDisterError(cause, "DISTER_ERR_TOKEN") && !isDisterError(cause, "DISTER_ERR_DENIED")) throw cause;
      // A client node without a token asks again and again, and would displace the other lines of the audit trail.
      if (secret !== undefined) auth.end(cause.code);
      const got = cause.details["got"] ?? "one without it";
      const reason = `the client node ${name} needs an Agent.token with the rule 'agent ${name.toLowerCase()}', and has ${String(got)}`;
      throw new DisterError("DISTER_ERR_FORBIDDEN", { reason }, { cause });
    }
  }

  /** Resolves after a change of an instance of the agent, or at `endMs`. */
  async #nextChange(id: string, endMs: number): Promise<void> {
    const { clock } = this.#parts;
    const changed = Promise.withResolvers<void>();
    const timer = clock.setTimer(endMs - clock.nowMs(), changed.resolve);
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
 * The definition of the node of an agent.
 * @param old - its checks and metadata remain.
 * @throws DisterError `DISTER_ERR_INVALID` for a name or address that no instance can have.
 */
function nodeOf({ id, name, address }: AgentNode, old: ServiceInstance | undefined) {
  const node = {
    ...{ checks: [], start: "passing", ...(old && redactNode(definitionOf(old))) },
    ...{ id: nodeInstanceId(name), host: address, agent: id, meta: { ...old?.meta, [CATALOG_META.node]: name } },
  };
  return parseOrThrow(ServiceConfigSchema, { name: NODES_SERVICE, node: [node] }, "node").node[0]!;
}
