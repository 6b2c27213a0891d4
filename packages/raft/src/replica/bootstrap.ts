import { createHash } from "node:crypto";
import {
  type ClusterId,
  DisterError,
  isDisterError,
  type Member,
  type NodeId,
  type NodeInfo,
  type Timer,
} from "@dister/types";
import { encodeMembership, hexIdOf, membershipOf, NO_MEMBERSHIP } from "@dister/types/internal";
import type { BootstrapProposal } from "../identity/identity-file.ts";
import { type Commitment, initialMembersLost, isBootstrapped } from "../identity/initial-members.ts";
import { formatAddress, identify, memberAt, parseAddress } from "./address.ts";
import { call, serve } from "./calls.ts";
import type { ReplicaParts } from "./replica-parts.ts";

const STEP_MS = 100;
/** A reason to wait is logged when it has lasted for this many steps, so that a normal start logs nothing. */
const QUIET_STEPS = 20;

interface Parts extends ReplicaParts {
  /** The sorted addresses of the first members. */
  readonly list: readonly string[];
  /** What the peers have said about themselves. */
  readonly greetings: ReadonlyMap<NodeId, NodeInfo>;
  /** Called once, when the cluster is durable in the identity file. */
  readonly onEntered: () => void;
  readonly onFatal: (error: unknown) => void;
}

/**
 * Gives a new replica its cluster, which is then permanent. The state is in the identity file: a replica is *free*, has *accepted* one
 * proposal, or is *in a cluster*, and never moves backward.
 *
 * The replicas of a bootstrap list compute the same proposal from their addresses and their random ids. The cluster exists when all
 * of them have accepted it. A replica that is added later accepts a proposal without initial members, so it waits for nobody.
 */
export class Bootstrap {
  readonly #parts: Parts;
  readonly #dialed = new Set<NodeId>();
  #waiting = { reason: "it is starting", stepCount: 0 };
  #timer: Timer | undefined;
  #isStopped = false;
  /** The newest write of the identity file. */
  #saving: Promise<unknown> = Promise.resolve();

  constructor(parts: Parts) {
    this.#parts = parts;
    serve(parts.peers, "bootstrap.state", async () => ({ ...this.#commitment, list: parts.list }));
    serve(parts.peers, "bootstrap.join", (cluster) => this.#join(cluster));
  }

  /** Why the replica has no cluster yet, and what the user can do. */
  get waitingFor(): string {
    return this.#waiting.reason;
  }

  start(): void {
    if (this.#commitment.clusterId === "") void this.#tick();
    else this.#parts.onEntered();
  }

  /** Resolves when the identity file is no longer being written. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.cancel();
    await this.#saving;
  }

  get #commitment(): Commitment {
    const { clusterId, accepted } = this.#parts.identity.current;
    return { clusterId, accepted: accepted?.clusterId ?? "" };
  }

  async #tick(): Promise<void> {
    const { identity, clock, peers, onEntered } = this.#parts;
    try {
      const proposal = identity.current.accepted ?? (await this.#acceptList());
      await this.#assertBootstrapped(proposal);
      await this.#save(() => identity.setCluster(proposal.clusterId));
    } catch (error) {
      if (this.#isStopped) return;
      this.#noteReason((error as Error).message);
      this.#timer = clock.setTimer(STEP_MS, () => void this.#tick());
      return;
    }
    for (const { id } of identity.bootstrapMembership.members) this.#dialed.delete(id);
    for (const id of this.#dialed) peers.removePeer(id);
    if (!this.#isStopped) onEntered();
  }

  async #acceptList(): Promise<BootstrapProposal> {
    const { address, list, identity } = this.#parts;
    if (list.length === 0) throw waiting(`it has not been added yet. ${this.#howToJoin}`);
    if (!list.includes(address))
      throw waiting(`to bootstrap a cluster, the list must include ${address}. ${this.#howToJoin}`);
    const answers = await Promise.allSettled(list.map((initialMember) => this.#initialMemberAt(initialMember)));
    const obstacles = answers.flatMap((answer) => (answer.status === "rejected" ? [answer.reason.message] : []));
    if (obstacles.length > 0) throw waiting([...new Set(obstacles)].join("; "));
    const membership = membershipOf(answers.flatMap((answer) => (answer.status === "fulfilled" ? [answer.value] : [])));
    const hash = createHash("sha256").update(encodeMembership(membership)).digest();
    const proposal = { clusterId: hexIdOf(hash.subarray(0, 8)), membership };
    await this.#save(() => identity.accept(proposal));
    return proposal;
  }

  /** Returns the replica at an address of the list, if it has no cluster and has the same list. */
  async #initialMemberAt(text: string): Promise<Member> {
    const { identity, peers, list } = this.#parts;
    const address = parseAddress("bootstrap", text);
    if (text === this.#parts.address) return memberAt(identity.current.nodeId, address, true);
    const { id, cluster } = await identify(peers, address);
    if (cluster !== "") throw waiting(`a replica of the bootstrap list already has a cluster. ${this.#howToJoin}`);
    const initialMember = memberAt(id, address, true);
    const theirs = (await this.#stateOf(initialMember)).list.join(", ");
    if (theirs === list.join(", ")) return initialMember;
    throw waiting(`${text} has another bootstrap list, [${theirs}]. Start all replicas of the list with the same list`);
  }

  async #assertBootstrapped(proposal: BootstrapProposal): Promise<void> {
    const { identity, greetings } = this.#parts;
    // The other initial members may have been replaced while this replica was down.
    if ([...greetings.values()].some(({ cluster }) => cluster === proposal.clusterId)) return;
    const states = new Map([[identity.current.nodeId, this.#commitment]]);
    const others = proposal.membership.members.filter(({ id }) => !states.has(id));
    await Promise.allSettled(
      others.map(async (initialMember) => states.set(initialMember.id, await this.#stateOf(initialMember))),
    );
    if (isBootstrapped(proposal, states)) return;
    const missing = others.filter(({ id }) => states.get(id)?.accepted !== proposal.clusterId);
    const names = missing.map(({ address }) => formatAddress(address)).join(" and ");
    const startOver = "start all replicas of the list that have no cluster with empty directories";
    if (initialMembersLost(proposal, states).length > 0) throw waiting(`${names} chose another cluster: ${startOver}`);
    throw waiting(`the bootstrap still needs ${names}. If a directory was lost during the bootstrap, ${startOver}`);
  }

  #stateOf({ id, address }: Member) {
    this.#dialed.add(id);
    this.#parts.peers.setPeer(id, address);
    return call(this.#parts.peers, id, "bootstrap.state", null);
  }

  async #join(clusterId: ClusterId): Promise<null> {
    const { identity, address } = this.#parts;
    try {
      await this.#save(() => identity.accept({ clusterId, membership: NO_MEMBERSHIP }));
    } catch (error) {
      if (!isDisterError(error, "DISTER_ERR_BOOTSTRAP")) throw error;
      if (this.#commitment.accepted !== clusterId) throw otherCluster(address);
    }
    return null;
  }

  /** Writes the identity file. A failure of the disk stops the replica, because the content of the file is unknown then. */
  async #save(write: () => Promise<void>): Promise<void> {
    if (this.#isStopped) throw new DisterError("DISTER_ERR_STOPPED", { what: "the replica" });
    const written = write();
    this.#saving = written.catch((error: unknown) => {
      if (!isDisterError(error, "DISTER_ERR_BOOTSTRAP")) this.#parts.onFatal(error);
    });
    await written;
  }

  get #howToJoin(): string {
    return `To join a cluster that has a leader, call addMember("${this.#parts.address}") on a member`;
  }

  #noteReason(reason: string): void {
    if (reason !== this.#waiting.reason) this.#waiting = { reason, stepCount: 0 };
    if (++this.#waiting.stepCount === QUIET_STEPS) this.#parts.logger.warn("waiting for a cluster", { reason });
  }
}

/** The error for a replica that cannot be added, because two histories can never be merged. */
export function otherCluster(address: string): DisterError {
  const reason = `${address} belongs to another cluster. Start it with an empty directory and without bootstrap`;
  return new DisterError("DISTER_ERR_MEMBERSHIP", { reason });
}

function waiting(reason: string): DisterError {
  return new DisterError("DISTER_ERR_NOT_FORMED", { reason }, { message: reason });
}
