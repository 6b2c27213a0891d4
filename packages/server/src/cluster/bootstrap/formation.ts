import {
  type BootstrapProposal,
  type IdentityFile,
  initialMembersLost,
  isBootstrapped,
} from "@dister/raft/internal/identity";
import {
  type Clock,
  DisterError,
  isDisterError,
  type Logger,
  type Member,
  type Membership,
  type NodeId,
  type NodeInfo,
  type Rng,
  ROLE,
  type Timer,
} from "@dister/types";
import { drawHexId, membershipOf, parseMembership } from "@dister/types/internal";
import { type HostStats, onlyAddress } from "../../metrics/host-stats.ts";
import type { InitialMemberState } from "../../peers/member-messages.ts";
import { type Peers, replies } from "../../peers/peers.ts";
import type { Discovery } from "../discovery/discovery.ts";
import { addressOf } from "../discovery/peer-address.ts";
import type { PeerDirectory } from "../discovery/peer-directory.ts";
import type { Self } from "../identity/self.ts";
import { type BootstrapFacts, decideBootstrap, missingInitialMembers, possibleCluster } from "./bootstrap-decision.ts";

/**
 * The first delay between two steps, which doubles up to `STEP_MS`. It is short because the first search for peers usually ends
 * within milliseconds.
 */
const FIRST_STEP_MS = 10;
const STEP_MS = 100;
/** The delay after the leader has refused this node. Such a refusal lasts until an operator acts. */
const REFUSED_MS = 2_000;

export function memberOf(info: NodeInfo, voter: boolean): Member {
  const { id, name, role } = info;
  return { id, name, role, voter, address: addressOf(info) };
}

/**
 * Bootstraps a cluster with the agreement of all initial members, or joins an existing cluster. Discovery finds the candidates.
 *
 * The state is stored in the identity file. A node is *free* (no proposal and no cluster), has *accepted* a proposal and waits
 * for the other initial members, or is *in a cluster*. It never moves backward: a node accepts at most one proposal, and after that it
 * can enter only the proposed cluster.
 */
export class Formation {
  /** The membership that has admitted this node, if it has joined since its start. */
  joined: Membership | undefined;
  readonly #identity: IdentityFile;
  readonly #self: Self;
  readonly #directory: PeerDirectory;
  readonly #discovery: Discovery;
  readonly #peers: Peers;
  readonly #host: HostStats | undefined;
  readonly #clock: Clock;
  readonly #rng: Rng;
  readonly #logger: Logger;
  readonly #minNode: number | undefined;
  readonly #isInvited: boolean;
  readonly #formed: () => void;
  #timer: Timer | null = null;
  #stopped = false;
  #waitingFor = "starting";
  /** True once the search has been repeated after another server came into reach. */
  #hasSearchedAgain = false;
  /** The largest `MinNode` of the other waiting servers. It applies if this server has none, so one server can set it for all. */
  #minNodeOfOthers: number | undefined;
  #metCluster: string | undefined;

  /** @param formed - called once, after the membership in a cluster is durable in the identity file. */
  constructor(
    parts: {
      identity: IdentityFile;
      self: Self;
      directory: PeerDirectory;
      discovery: Discovery;
      peers: Peers;
      host?: HostStats | undefined;
      clock: Clock;
      rng: Rng;
      logger: Logger;
    },
    options: { minNode: number | undefined; isInvited?: boolean | undefined; formed: () => void },
  ) {
    this.#identity = parts.identity;
    this.#self = parts.self;
    this.#directory = parts.directory;
    this.#discovery = parts.discovery;
    this.#peers = parts.peers;
    this.#host = parts.host;
    this.#clock = parts.clock;
    this.#rng = parts.rng;
    this.#logger = parts.logger;
    this.#minNode = options.minNode;
    this.#isInvited = options.isInvited ?? false;
    this.#formed = options.formed;
  }

  /** Explains to operators what this node is waiting for before it can create or join a cluster. */
  get waitingFor(): string {
    return this.#waitingFor;
  }

  start(): void {
    this.#timer = this.#clock.setTimer(0, () => void this.#tick());
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
  }

  get state(): InitialMemberState {
    const { clusterId, accepted } = this.#identity.current;
    const minNode = this.#isInvited ? undefined : this.#minNode;
    return { clusterId, accepted: accepted?.clusterId ?? "", waitingFor: this.#waitingFor, minNode };
  }

  /** Accepts the proposal of another initial member, unless this node has accepted one or belongs to a cluster. */
  async receiveProposal(proposal: BootstrapProposal): Promise<InitialMemberState> {
    if (this.state.accepted === "" && this.state.clusterId === "") await this.#accept(proposal);
    return this.state;
  }

  /**
   * True if this node would accept a proposal from the node `lowest`. The proposer asks this first, because an acceptance is
   * permanent.
   */
  isReadyFor(lowest: NodeId): boolean {
    const { clusterId, accepted } = this.#identity.current;
    if (clusterId !== "" || accepted !== null || this.#self.role !== ROLE.server) return false;
    // A node that has found a cluster is about to join it, or has joined already.
    if (this.#directory.formed().length > 0) return false;
    // This node may know addresses that the proposer does not know.
    if (possibleCluster(this.#facts()) !== undefined) return false;
    const known = [this.#self.id, ...this.#directory.freeServers().map(({ info }) => info.id)].sort();
    return known[0]! >= lowest;
  }

  /**
   * What the search for an existing cluster still waits for. A search that has reached nobody proves nothing, because the
   * machine may have had no network yet. It is therefore repeated when the first server answers.
   */
  #searching(): string | null {
    const hasCompany = this.#directory.freeServers().length > 0;
    if (hasCompany && !this.#hasSearchedAgain) this.#discovery.searchAgain();
    this.#hasSearchedAgain = hasCompany;
    return this.#discovery.searching;
  }

  async #accept(proposal: BootstrapProposal): Promise<void> {
    const isInitialMember = proposal.membership.members.some((member) => member.id === this.#self.id);
    if (!isInitialMember)
      throw new DisterError("DISTER_ERR_BOOTSTRAP", { reason: "this node is not one of the initial members" });
    await this.#identity.accept(proposal);
    const initialMembers = proposal.membership.members.length;
    this.#logger.info("bootstrap proposal accepted", { cluster: proposal.clusterId, initialMembers });
  }

  async #tick(delayMs = FIRST_STEP_MS): Promise<void> {
    if (this.#stopped || this.#identity.current.clusterId !== "") return;
    let nextMs = delayMs;
    try {
      await this.#step();
    } catch (error) {
      if (isRefusal(error)) nextMs = REFUSED_MS;
      this.#logger.debug("bootstrap step failed, retrying", { error });
    }
    if (this.#stopped) return;
    this.#timer = this.#clock.setTimer(nextMs, () => void this.#tick(Math.min(2 * delayMs, STEP_MS)));
  }

  async #step(): Promise<void> {
    await this.#discovery.refresh();
    const { accepted } = this.#identity.current;
    if (accepted !== null) return this.#completeBootstrap(accepted);
    if (this.#self.role !== ROLE.server) {
      const [known] = this.#directory.formed();
      if (known !== undefined) return this.#join(known.info.cluster);
      return this.#wait(
        this.#discovery.refusal ?? "waiting for a cluster to join, because only servers can bootstrap one",
      );
    }
    if (this.#minNode === undefined) await this.#askForMinNode();
    const step = decideBootstrap(this.#facts());
    if (step.do === "wait") return this.#wait(step.reason);
    if (step.do === "join") return this.#join(step.cluster);
    return this.#propose(step.initialMembers);
  }

  #facts(): BootstrapFacts {
    const searching = this.#searching();
    const formed = this.#directory.formed().map(({ info }) => info);
    this.#metCluster ??= formed[0]?.cluster ?? this.#discovery.answeredCluster;
    const { refusal, silentPeers, onlyScans } = this.#discovery;
    return {
      self: this.#self.info(),
      minNode: this.#minNode ?? this.#minNodeOfOthers,
      isInvited: this.#isInvited,
      free: this.#directory.freeServers().map(({ info }) => info),
      formed,
      searching,
      refusal,
      silentPeers,
      onlyScans,
      metCluster: this.#metCluster,
    };
  }

  async #askForMinNode(): Promise<void> {
    const calls = this.#directory.freeServers().map(({ info }) => this.#peers.call(info.id, "bootstrap.state", null));
    const values = (await replies(calls)).flatMap(({ minNode }) => minNode ?? []);
    this.#minNodeOfOthers = values.length === 0 ? undefined : Math.max(...values);
  }

  /** Logs each new reason once. */
  #wait(reason: string): void {
    if (this.#waitingFor === reason) return;
    this.#waitingFor = reason;
    this.#logger.info("waiting for a cluster", { reason });
  }

  async #propose(initialMembers: readonly NodeId[]): Promise<void> {
    const others = initialMembers.filter((id) => id !== this.#self.id);
    const lowest = this.#self.id;
    const ready = await Promise.all(others.map((id) => this.#peers.call(id, "bootstrap.ready", { lowest })));
    if (!ready.every(Boolean))
      return this.#wait("another server is not ready to bootstrap a cluster: `dister status` on that server shows why");
    const members = others.map((id) => this.#directory.get(id)!.info);
    const own = { ...this.#self.info(), ip: await this.#ownAddress(others) };
    const infos = [own, ...members];
    const stateVersion = Math.min(...infos.map((info) => info.stateVersion));
    const membership = membershipOf(
      infos.map((info) => memberOf(info, true)),
      stateVersion,
    );
    const proposal = { clusterId: drawHexId(this.#rng), membership };
    await this.#accept(proposal);
    await this.#completeBootstrap(proposal);
  }

  /** Returns the configured `Ip` or, without one, the address at which a peer sees this node, or else that of the machine. */
  async #ownAddress(others: readonly NodeId[]): Promise<string> {
    const configured = this.#self.info().ip;
    if (configured !== "") return configured;
    if (others.length === 0) return onlyAddress(this.#host) ?? "127.0.0.1";
    const seen = await this.#peers.call(others[0]!, "peers", null);
    const own = seen.find((info) => info.id === this.#self.id);
    if (own === undefined)
      throw new DisterError("DISTER_ERR_BOOTSTRAP", { reason: "no peer knows this node's address yet" });
    return own.ip;
  }

  /**
   * Asks each initial member of a proposed new cluster to accept the proposal. Any of these members can drive this step, not only
   * the one that made the proposal.
   */
  async #completeBootstrap(proposal: BootstrapProposal): Promise<void> {
    const states = new Map<NodeId, InitialMemberState>();
    states.set(this.#self.id, { ...this.state, accepted: proposal.clusterId });
    for (const member of proposal.membership.members) {
      if (member.id !== this.#self.id && this.#directory.get(member.id) === undefined) {
        await this.#discovery
          .hello({ host: member.address.host, raftPort: member.address.ports.raft })
          .catch(() => undefined);
      }
    }
    await Promise.all(
      proposal.membership.members.map(async ({ id }) => {
        if (id === this.#self.id) return;
        const call = this.#peers.call(id, "bootstrap.accept", proposal);
        const state = await call.catch(() => undefined);
        if (state !== undefined) states.set(id, state);
      }),
    );
    const lost = initialMembersLost(proposal, states);
    if (lost.length > 0) {
      return this.#wait(
        `${lost.join(", ")} accepted another bootstrap proposal: run \`dister node reset\` here to join that cluster`,
      );
    }
    if (!isBootstrapped(proposal, states)) return this.#wait(missingInitialMembers(proposal, states));
    await this.#enter(proposal.clusterId, "cluster bootstrapped");
  }

  async #join(cluster: string): Promise<void> {
    for (const { info } of this.#directory.formed()) {
      if (info.cluster !== cluster) continue;
      try {
        const own = this.#self.info();
        const membership = await this.#peers.call(info.id, "cluster.join", own);
        this.joined = parseMembership(membership);
        for (const member of this.joined.members) this.#directory.addMember(member);
        return await this.#enter(cluster, "joined the cluster");
      } catch (error) {
        this.#wait(`cannot join cluster ${cluster} yet: ${(error as Error).message}`);
        if (isRefusal(error)) throw error;
      }
    }
  }

  async #enter(cluster: string, message: string): Promise<void> {
    await this.#identity.setCluster(cluster);
    this.#waitingFor = "";
    this.#logger.info(message, { cluster });
    this.#formed();
  }
}

function isRefusal(error: unknown): boolean {
  return isDisterError(error, "DISTER_ERR_MEMBERSHIP") || isDisterError(error, "DISTER_ERR_STATE_VERSION");
}
