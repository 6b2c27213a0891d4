import { isDeepStrictEqual } from "node:util";
import {
  answering,
  type CoreStatus,
  MembershipChanges,
  type RaftNode,
  withMember,
  withoutMember,
} from "@dister/raft/internal";
import {
  type Clock,
  type Command,
  type CommandOutcome,
  DisterError,
  type Logger,
  type Member,
  type Membership,
  type NodeId,
  type NodeInfo,
  ROLE,
  type StateMachine,
  type Timer,
  type Transport,
} from "@dister/types";
import { stateVersionOf, voterIds } from "@dister/types/internal";
import { untilTick } from "@dister/types/internal/timers";
import type { HostStats } from "../../metrics/host-stats.ts";
import type { MembersView } from "../../peers/member-messages.ts";
import type { Peers } from "../../peers/peers.ts";
import { memberOf } from "../bootstrap/formation.ts";
import type { PeerDirectory } from "../discovery/peer-directory.ts";
import type { Self } from "../identity/self.ts";
import type { DuplicateIdentityCheck } from "./duplicate-identity-check.ts";
import { InvitedMembers } from "./invited-members.ts";
import { MemberAddresses } from "./member-addresses.ts";
import {
  type CleanupPolicy,
  type MembershipUpdate,
  nextMembershipUpdate,
  withNewestVersion,
} from "./membership-update.ts";
import { Newcomers } from "./newcomers.ts";
import { RemovalCheck } from "./removal-check.ts";
import { type KeptName, type NameRecords, renameObstacle } from "./renaming.ts";
import { RoleReconciler } from "./role-reconciler.ts";
import { VoteWait } from "./vote-wait.ts";

const RECONCILE_MS = 100;
/**
 * Milliseconds between two rounds of membership work while there is a leader. It is longer because every timer wakes an idle
 * node.
 */
const STEADY_RECONCILE_MS = 250;

/**
 * Manages the membership: adds nodes as learners, promotes servers that have caught up to voters, demotes voters that are gone, and
 * removes members. The leader makes every change through the log.
 *
 * A timer runs on every member. On the leader, it makes at most one automatic change per round. On other members, it checks
 * whether this node was removed. Changes run one at a time, and each is computed from the membership at its turn.
 */
export class MembershipManager {
  readonly removal: RemovalCheck;
  readonly #state: NameRecords & Pick<StateMachine, "membership">;
  readonly #gateway: { write(command: Command): Promise<unknown> };
  readonly #raft: RaftNode<CommandOutcome>;
  readonly #self: Self;
  readonly #directory: PeerDirectory;
  readonly #addresses: MemberAddresses;
  readonly #transport: Transport;
  readonly #peers: Peers;
  readonly #duplicates: DuplicateIdentityCheck;
  readonly #cleanup: CleanupPolicy;
  readonly #roles: RoleReconciler;
  readonly #invited: InvitedMembers;
  readonly #newcomers: Newcomers;
  readonly #voteWait: VoteWait;
  readonly #clock: Clock;
  readonly #logger: Logger;
  #timer: Timer | null = null;
  #stopped = false;
  /** The members whose log is damaged or has lost entries, as last logged. */
  #damaged: ReadonlyMap<NodeId, "damaged" | "lost data"> = new Map();
  /** Removed nodes that may not have received their removal yet. */
  readonly #leaving = new Set<NodeId>();
  readonly #changes: MembershipChanges;

  constructor(
    parts: {
      raft: RaftNode<CommandOutcome>;
      self: Self;
      directory: PeerDirectory;
      transport: Transport;
      peers: Peers;
      duplicates: DuplicateIdentityCheck;
      state: NameRecords & Pick<StateMachine, "membership">;
      gateway: { write(command: Command): Promise<unknown> };
      host?: HostStats | undefined;
      clock: Clock;
      logger: Logger;
    },
    options: { cleanup: CleanupPolicy },
  ) {
    this.removal = new RemovalCheck(parts);
    this.#state = parts.state;
    this.#gateway = parts.gateway;
    this.#raft = parts.raft;
    this.#changes = new MembershipChanges(parts.raft, parts.clock);
    this.#self = parts.self;
    this.#directory = parts.directory;
    this.#addresses = new MemberAddresses(parts);
    this.#transport = parts.transport;
    this.#peers = parts.peers;
    this.#duplicates = parts.duplicates;
    this.#cleanup = options.cleanup;
    this.#roles = new RoleReconciler(parts);
    this.#invited = new InvitedMembers(parts);
    this.#newcomers = new Newcomers(parts);
    const isUp = (id: NodeId): boolean => parts.transport.isUp(id);
    this.#voteWait = new VoteWait({
      id: parts.self.id,
      isUp,
      clock: parts.clock,
      minVoters: options.cleanup.minVoters,
    });
    this.#clock = parts.clock;
    this.#logger = parts.logger;
  }

  start(): void {
    this.statusChanged(this.#raft.status());
    this.#timer = this.#clock.setTimer(RECONCILE_MS, () => void this.#reconcile());
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
  }

  /** Connects to the members after a change of role or membership. */
  statusChanged(status: CoreStatus): void {
    for (const member of status.membership.members) this.#directory.addMember(member);
    this.#voteWait.update(status.membership);
  }

  /**
   * What this server waits for before it votes in place of a server that is gone; undefined once it does, and on a monitor. The vote
   * counts when its entry is applied, because an entry that is not committed can still be overwritten.
   */
  get withoutVoteReason(): string | undefined {
    const { membership } = this.#raft;
    const { id } = this.#self;
    const applied = this.#state.membership() ?? membership;
    if (voterIds(membership).includes(id) && voterIds(applied).includes(id)) return this.#voteWait.reasonWithVote;
    const own = this.#invited.accepted(this.#self.info(), membership.members);
    if (own.role !== ROLE.server) return undefined;
    return this.#voteWait.reasonWithoutVote(memberOf(own, false), membership);
  }

  /** Undefined unless the leader will not give this member its configured name. */
  get keptName(): KeptName | undefined {
    const { membership } = this.#raft;
    const { id, name: to } = this.#self.info();
    const name = membership.members.find((member) => member.id === id)?.name ?? to;
    const reason = name === to ? undefined : renameObstacle({ id, from: name, to }, membership, this.#state);
    return reason === undefined ? undefined : { name, reason };
  }

  view(): MembersView {
    const status = this.#raft.status();
    const { membership, membershipIndex, commitIndex, damaged } = status;
    return {
      ids: membership.members.map(({ id }) => id),
      index: commitIndex >= membershipIndex ? membershipIndex : 0,
      connected: this.#connected(status),
      election: { membership, membershipIndex, damaged },
    };
  }

  /**
   * Forwards a node's request to join to the leader. `from.ip` is the address at which the node was observed.
   * @returns the membership. The joining node needs it to reach the leader, because it may know only the follower that it
   * contacted.
   */
  join(joining: NodeInfo, from: NodeInfo): Promise<Membership> {
    return this.#peers.atLeader("members.add", { ...joining, ip: joining.ip === "" ? from.ip : joining.ip });
  }

  /** On the leader, adds a node as a learner, unless it is a member. */
  async add(given: NodeInfo): Promise<Membership> {
    const info = this.#invited.accepted(given, this.#raft.membership.members);
    await this.#newcomers.assertOwnAddress(info, this.#raft.membership);
    this.#directory.observeIndirectly(given);
    await this.#changes.run((membership) => {
      if (membership.members.some((member) => member.id === info.id)) return membership;
      this.#newcomers.assertRoomFor(info, membership);
      this.#logger.info("adding a learner", { node: info.id, name: info.name });
      return withMember(membership, memberOf(info, false));
    });
    return this.#raft.membership;
  }

  /**
   * On the leader, removes members by id, name, host or host:raftPort, one after the other.
   * @param beforeRemoval - called for each member that can be removed.
   * @throws DisterError `DISTER_ERR_INVALID` for an unknown member; then nothing is removed. `DISTER_ERR_MEMBERSHIP` if
   *   the remaining reachable voters would have no majority.
   */
  async remove(names: readonly string[], beforeRemoval: (member: Member) => Promise<void>): Promise<void> {
    const ids = new Set(names.map((name) => findMember(this.#raft.status().membership, name).id));
    // Remove this node last, because it must stay the leader to remove the others.
    if (ids.delete(this.#self.id)) ids.add(this.#self.id);
    for (const id of ids) {
      const without = (membership: Membership) => withoutMember(membership, id, this.#answering(this.#raft.status()));
      const member = this.#raft.membership.members.find((one) => one.id === id);
      without(this.#raft.membership);
      if (member !== undefined) await beforeRemoval(member);
      await this.#changes.run((membership) => {
        const left = without(membership);
        this.#logger.info("removing a member", { node: id });
        return left;
      });
      if (id !== this.#self.id) this.#leaving.add(id);
    }
  }

  /**
   * On the leader, raises the state version (the version of the replicated commands and data) to the newest one that all members
   * support, and returns that version.
   * @throws DisterError as {@link withNewestVersion}.
   */
  async raiseStateVersion(): Promise<number> {
    const peerInfo = (id: NodeId) => (this.#transport.isUp(id) ? this.#directory.get(id)?.info : undefined);
    await this.#changes.run((membership) => {
      const to = withNewestVersion(membership, (id) => (id === this.#self.id ? this.#self.info() : peerInfo(id)));
      if (to !== membership) this.#logger.info("raising the state version", { stateVersion: stateVersionOf(to) });
      return to;
    });
    return stateVersionOf(this.#raft.membership);
  }

  /**
   * Disconnects from removed nodes once Raft has sent them their removal or has given up. An earlier disconnect would keep the
   * removal from reaching them.
   */
  #disconnectRemoved(status: CoreStatus): void {
    for (const id of this.#leaving) {
      if (status.progress.some((peer) => peer.id === id)) continue;
      this.#leaving.delete(id);
      if (!status.membership.members.some((member) => member.id === id)) this.#directory.forget(id);
    }
  }

  /** Logs each change in the condition of the members' logs once. */
  #reportDamage({ progress }: CoreStatus): void {
    const damaged = new Map<NodeId, "damaged" | "lost data">();
    for (const { id, damaged: isDamaged, lostData } of progress) {
      if (isDamaged) damaged.set(id, "damaged");
      if (lostData) damaged.set(id, "lost data");
    }
    for (const [id, problem] of damaged) {
      if (this.#damaged.get(id) === problem) continue;
      if (problem === "damaged") this.#logger.warn("repairing the damaged log of a member", { node: id });
      else this.#logger.error("a member lost acknowledged log entries and does not count", { node: id });
    }
    for (const id of this.#damaged.keys()) {
      if (!damaged.has(id) && progress.some((peer) => peer.id === id)) {
        this.#logger.info("log of a member repaired", { node: id });
      }
    }
    this.#damaged = damaged;
  }

  #connected({ membership }: CoreStatus): NodeId[] {
    return membership.members.map(({ id }) => id).filter((id) => this.#transport.isUp(id));
  }

  #answering(status: CoreStatus): (id: NodeId) => boolean {
    return answering(status, (id) => this.#transport.isUp(id));
  }

  async #reconcile(): Promise<void> {
    if (this.#stopped) return;
    try {
      const status = this.#raft.status();
      this.#disconnectRemoved(status);
      this.#reportDamage(status);
      this.#voteWait.update(status.membership);
      this.#duplicates.check(this.#connected(status));
      if (status.role === "leader") await this.#updateMembership(status);
      await this.removal.check(status);
    } catch (error) {
      this.#logger.debug("membership change failed, retrying", { error });
    }
    const delayMs = this.#raft.leader === null ? RECONCILE_MS : untilTick(this.#clock, STEADY_RECONCILE_MS);
    if (!this.#stopped) this.#timer = this.#clock.setTimer(delayMs, () => void this.#reconcile());
  }

  /** Makes the next automatic membership change, if one is due. The change is dropped if another change comes first. */
  async #updateMembership(status: CoreStatus): Promise<void> {
    const accepted = (info: NodeInfo) => this.#invited.accepted(info, status.membership.members);
    const connectedPeer = (id: NodeId) => {
      const peer = this.#transport.isUp(id) ? this.#directory.get(id) : undefined;
      return peer && { info: accepted(peer.info) };
    };
    const liveness = await this.#newcomers.liveness(status, this.#cleanup.minVoters);
    const self = accepted(this.#self.info());
    const known = { self, connectedPeer, answers: this.#answering(status) };
    if (this.#roles.reconcile(status, known)) return;
    const update = nextMembershipUpdate(status, {
      ...known,
      liveness,
      records: this.#state,
      corrected: (member) => this.#addresses.correction(member, status.membership),
      cleanup: this.#cleanup,
    });
    if (update !== null) await this.#commit(update, status.membership);
  }

  async #commit({ message, fields, to, before, next }: MembershipUpdate, from: Membership): Promise<void> {
    if (before !== undefined) await this.#gateway.write(before);
    await this.#changes.run((membership) => {
      if (!isDeepStrictEqual(membership, from)) return membership;
      this.#logger.info(message, fields);
      return to;
    });
    if (next !== undefined) await this.#commit(next, to);
  }
}

/** Finds a member by its unique id, or by a name or address that matches only one member. */
function findMember({ members }: Membership, name: string): Member {
  const wanted = name.trim();
  const byId = members.find(({ id }) => id === wanted);
  if (byId !== undefined) return byId;
  const matches = members.filter(({ name: known, address: { host, ports } }) =>
    [known, host, `${host}:${ports.raft}`, `[${host}]:${ports.raft}`].includes(wanted),
  );
  if (matches.length === 1) return matches[0]!;
  const shown = matches.map(
    ({ id, name: known, address: { host, ports } }) => `${id} (${known}, ${host}:${ports.raft})`,
  );
  const allowed =
    matches.length === 0
      ? "id, name, host or host:raftPort of a member"
      : `one member, by its id: ${shown.join(" or ")}`;
  throw new DisterError("DISTER_ERR_INVALID", { field: "node", got: JSON.stringify(name), allowed });
}
