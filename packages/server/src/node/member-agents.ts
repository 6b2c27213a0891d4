import { type Clock, DisterError, type NodeInfo } from "@dister/types";
import type { Caller, HttpAdapter } from "@dister/types/internal";
import { isOwnMachine } from "@dister/types/internal/addresses";
import { sleep } from "@dister/types/internal/timers";
import type { MemberState } from "../cluster/member-state.ts";
import type { AccessControl } from "../dispatch/request-auth.ts";
import type { Writes } from "../dispatch/writes.ts";
import { Agent, type AgentLink } from "../features/agents/agent.ts";
import { AgentRegistry } from "../features/agents/agent-registry.ts";
import { AgentServer } from "../features/agents/agent-server.ts";
import type { AgentWrite } from "../features/agents/agent-write.ts";
import { CHECKER_DEFAULTS } from "../features/health/checker.ts";
import type { Reads } from "../gateway/reads.ts";
import type { AgentCall, PeerReply, PeerRequest } from "../peers/peer-calls.ts";
import type { Peers } from "../peers/peers.ts";
import type { MemberSettings, NodeComponents } from "./node-components.ts";

/** The shortest time between two heartbeats of a member's own agent, in milliseconds. */
const HEARTBEAT_GAP_MS = 50;

interface MemberParts {
  readonly member: Pick<MemberState, "current" | "services" | "freshness">;
  readonly peers: Peers;
  readonly reads: Reads;
  readonly writes: Writes;
  readonly asAgent: AgentWrite;
  readonly control: AccessControl;
}

type AgentHandlers = {
  readonly [N in AgentCall]: (
    request: PeerRequest<N>,
    from: Pick<NodeInfo, "id" | "ip" | "role">,
  ) => Promise<PeerReply<N>>;
};

/**
 * The parts of a member that deal with agents. An agent is a node that runs the checks of its own machine's instances. A member
 * answers the calls of all agents, and also runs an agent for its own machine.
 */
export class MemberAgents {
  readonly registry: AgentRegistry;
  readonly server: AgentServer;
  readonly own: Agent;
  readonly handlers: AgentHandlers;
  /** Returns the adapter for the Consul requests that client nodes relay. The code that creates the node sets it. */
  adapter: (() => Promise<HttpAdapter>) | undefined;
  readonly #member: MemberParts["member"];
  readonly #self: NodeComponents["self"];
  readonly #state: NodeComponents["state"];
  #stopListening: (() => void) | undefined;
  readonly #stopped = new AbortController();

  constructor(components: NodeComponents, parts: MemberParts, options: MemberSettings) {
    const { self, state, host, identity, network, clock, rng, logger } = components;
    this.#member = parts.member;
    this.#self = self;
    this.#state = state;
    this.registry = new AgentRegistry(state);
    const server = new AgentServer({
      ...parts,
      agents: this.registry,
      cluster: () => identity.current.clusterId,
      address: () => this.#address(),
      membership: () => parts.member.services.raft.membership,
      state,
      host,
      network,
      clock,
      logger,
    });
    this.server = server;
    this.handlers = {
      "agent.join": (request, from) => server.join(request, from),
      "agent.sync": (request, from) => server.sync(request, from),
      "agent.stop": (request, from) => server.agentStops(request, from),
      "agent.instances": (request, from) => server.instances(request, from),
      "agent.votes": (request, from) => server.votes(request, from),
    };
    const link: AgentLink = { call: async (name, request) => this.handlers[name](request, this.#asCaller()) };
    const onStart = (): void => void this.#sendHeartbeats(clock);
    this.own = new Agent(
      { link, write: parts.asAgent, self, identity, network, clock, rng, logger, onStart },
      { ...options.agent, checks: { ...CHECKER_DEFAULTS, ...options.checks } },
    );
  }

  /** Starts the own agent if it is needed. After a restore, it must take over the instances of this machine. */
  start(): void {
    const start = (): void => this.own.start(this.#state.machine(this.#self.info().name)?.restored === true);
    // A member that joins a restored cluster gets its state as a snapshot.
    this.#stopListening = this.#state.onReset(start);
    start();
  }

  /**
   * For a caller on this member's machine, returns a function that registers this member as the agent of that machine, so that it
   * checks the caller's instances. Returns undefined for callers on other machines; their instances are checked by the servers.
   */
  joinFor({ address, channel }: Caller): (() => Promise<string>) | undefined {
    const host = address.replace(/^::ffff:/, "");
    const isOwn = channel === "loopback" || (channel !== "proxy" && (isOwnMachine(host) || host === this.#address()));
    return isOwn ? () => this.own.join() : undefined;
  }

  /**
   * Returns the adapter that handles a relayed Consul request.
   * @throws DisterError while this node has no adapter, or no leader although one is needed.
   */
  relayedTo(needsLeader: boolean): Promise<HttpAdapter> {
    const hasLeader = this.#member.services.raft.leader !== null && !this.#member.freshness.isStale;
    if (needsLeader && !hasLeader) throw new DisterError("DISTER_ERR_NO_LEADER");
    if (this.adapter === undefined) throw new DisterError("DISTER_ERR_STOPPED", { what: "the Consul API" });
    return this.adapter();
  }

  stop(): void {
    this.#stopped.abort();
    this.#stopListening?.();
    this.own.stop();
    this.server.stop();
    this.registry.stop();
  }

  /** Sends the heartbeats of this member's own agent, as a client node does for its agent. */
  async #sendHeartbeats(clock: Clock): Promise<void> {
    const { signal } = this.#stopped;
    while (!signal.aborted) {
      const credentials = this.#address() === undefined ? undefined : this.own.heartbeat();
      const beat = credentials && this.server.heartbeat(credentials, this.#asCaller(), true);
      await Promise.all([beat?.then((answer) => this.own.answered(answer)), sleep(clock, HEARTBEAT_GAP_MS, signal)]);
    }
  }

  #asCaller(): Pick<NodeInfo, "id" | "ip" | "role"> {
    const ip = this.#address();
    if (ip === undefined) throw new DisterError("DISTER_ERR_NOT_FORMED", { reason: "it has not joined yet" });
    return { id: this.#self.id, ip, role: this.#self.role };
  }

  #address(): string | undefined {
    return this.#member.current?.raft.membership.members.find(({ id }) => id === this.#self.id)?.address.host;
  }
}
