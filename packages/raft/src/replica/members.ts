import { DisterError, type Member, type Membership, type NodeId } from "@dister/types";
import { learnersCaughtUp } from "../membership/caught-up.ts";
import { MembershipChanges, withMember, withoutMember } from "../membership/membership-changes.ts";
import { answering } from "../membership/quorum.ts";
import type { RaftNode } from "../raft-node.ts";
import { formatAddress, identify, memberAt, parseAddress } from "./address.ts";
import { otherCluster } from "./bootstrap.ts";
import { call, serve } from "./calls.ts";
import type { FindLeader, ReplicaParts } from "./replica-parts.ts";
import type { Request } from "./requests.ts";

type Parts<Result> = ReplicaParts & { readonly findLeader: FindLeader<Result> };
type Change = "members.add" | "members.remove";

/**
 * Adds and removes members. The replica that the user has called asks the leader again and again. Each time, the leader takes the
 * steps that are possible now, and keeps no state about the request, so a new leader continues where the old one has stopped.
 */
export class Members<Result> {
  readonly #parts: Parts<Result>;
  #changes: MembershipChanges | undefined;

  constructor(parts: Parts<Result>) {
    this.#parts = parts;
    serve(parts.peers, "members.catchUp", () => this.#upToDate().then(() => null));
    for (const name of ["members.add", "members.remove"] as const) {
      serve(parts.peers, name, (subject) => this.#runAsLeader(name, subject));
    }
  }

  async add(address: string, request: Request): Promise<void> {
    const target = parseAddress("address", address);
    const { peers, findLeader } = this.#parts;
    // A wrong address fails here, where it is still certain that nothing has changed.
    if (address !== this.#parts.address) await request.retry(() => identify(peers, target));
    await request.retry(async () => {
      const { raft } = findLeader();
      await raft.whenApplied(await this.#askLeader("members.add", address, request));
    });
  }

  async remove(address: string, request: Request): Promise<void> {
    parseAddress("address", address);
    const raft = await request.retry(() => this.#upToDate());
    // Retries name the id, so that a late one cannot remove a later member at the same address.
    const id = findByAddress(raft.membership, address)?.id;
    if (id === undefined) {
      const known = raft.membership.members.map((member) => formatAddress(member.address));
      const message = `${address} is not a member, or has been removed already. The members are ${known.sort().join(", ")}`;
      throw new DisterError("DISTER_ERR_INVALID", { field: "address" }, { message });
    }
    await request.retry(async () => {
      // A replica that has removed itself may have no leader left to ask.
      if (!isMember(raft.membership, id) && isCommitted(raft)) return;
      const index = await this.#askLeader("members.remove", id, request);
      if (id !== raft.id) await raft.whenApplied(index);
    });
  }

  async #upToDate(): Promise<RaftNode<Result>> {
    const { raft } = this.#parts.findLeader();
    await raft.readBarrier();
    return raft;
  }

  #askLeader(name: Change, subject: string, request: Request): Promise<number> {
    const { raft, leader } = this.#parts.findLeader();
    request.isInDoubt = true;
    return leader === raft.id ? this.#runAsLeader(name, subject) : call(this.#parts.peers, leader, name, subject);
  }

  async #runAsLeader(name: Change, subject: string): Promise<number> {
    const raft = await this.#upToDate();
    const { term } = raft;
    if (raft.leader !== raft.id) throw new DisterError("DISTER_ERR_NO_LEADER");
    this.#changes ??= new MembershipChanges(raft, this.#parts.clock);
    if (name === "members.add") await this.#addAsLeader(raft, this.#changes, subject);
    else await this.#removeAsLeader(raft, this.#changes, subject);
    // An earlier attempt may have made the change without getting it committed.
    if (raft.term !== term || !isCommitted(raft)) throw new DisterError("DISTER_ERR_MEMBERSHIP_PENDING");
    return raft.status().membershipIndex;
  }

  async #addAsLeader(raft: RaftNode<Result>, changes: MembershipChanges, address: string): Promise<void> {
    if (address === this.#parts.address) return;
    const learner = await this.#invite(raft, address);
    await changes.run((membership) => {
      assertAddressIsFree(membership, learner);
      return isMember(membership, learner.id) ? membership : withMember(membership, learner);
    });
    // Entries that come meanwhile do not count, or a learner could never catch up under load.
    const { commitIndex } = raft.status();
    await call(this.#parts.peers, learner.id, "members.catchUp", null).catch((cause: unknown) => {
      throw notCaughtUp(address, cause);
    });
    await changes.run((membership) => {
      if (membership.members.some(({ id, voter }) => id === learner.id && voter)) return membership;
      if (!learnersCaughtUp({ ...raft.status(), commitIndex }).some(({ id }) => id === learner.id))
        throw notCaughtUp(address);
      return withMember(membership, { ...learner, voter: true });
    });
  }

  /** Makes the replica at an address store this cluster. It gets no entries before that, so it never has those of two clusters. */
  async #invite(raft: RaftNode<Result>, text: string): Promise<Member> {
    const { peers, identity } = this.#parts;
    const { clusterId } = identity.current;
    const address = parseAddress("address", text);
    const { id, cluster } = await identify(peers, address);
    const learner = memberAt(id, address, false);
    if (cluster !== "" && cluster !== clusterId) throw otherCluster(text);
    assertAddressIsFree(raft.membership, learner);
    if (isMember(raft.membership, id)) return learner;
    peers.setPeer(id, address);
    try {
      await call(peers, id, "bootstrap.join", clusterId);
      return learner;
    } catch (error) {
      if (!isMember(raft.membership, id)) peers.removePeer(id);
      throw error;
    }
  }

  #removeAsLeader(raft: RaftNode<Result>, changes: MembershipChanges, id: NodeId): Promise<void> {
    return changes.run((membership) => {
      if (raft.leader !== raft.id) throw new DisterError("DISTER_ERR_NO_LEADER");
      if (!isMember(membership, id)) return membership;
      const remaining = withoutMember(
        membership,
        id,
        answering(raft.status(), (peer) => this.#parts.peers.isUp(peer)),
      );
      if (id !== raft.id) return remaining;
      // The next leader removes this one, which saves the cluster an election timeout (Raft dissertation §4.2.2).
      raft.transferLeadership();
      throw new DisterError("DISTER_ERR_TRANSFERRING");
    });
  }
}

function findByAddress({ members }: Membership, address: string): Member | undefined {
  return members.find((member) => formatAddress(member.address) === address);
}

function isMember({ members }: Membership, id: NodeId): boolean {
  return members.some((member) => member.id === id);
}

function isCommitted(raft: Pick<RaftNode, "status">): boolean {
  const { membershipIndex, commitIndex } = raft.status();
  return membershipIndex <= commitIndex;
}

function assertAddressIsFree(membership: Membership, newcomer: Member): void {
  const address = formatAddress(newcomer.address);
  const owner = findByAddress(membership, address);
  if (owner === undefined || owner.id === newcomer.id) return;
  const reason = `the replica at ${address} has another directory than the member with that address. If the old directory is lost, call removeMember("${address}") first`;
  throw new DisterError("DISTER_ERR_MEMBERSHIP", { reason });
}

function notCaughtUp(address: string, cause?: unknown): DisterError {
  const message = `${address} has not caught up. Check that it can reach the leader and applies commands, and call addMember again to give it a vote`;
  return new DisterError("DISTER_ERR_MEMBERSHIP_PENDING", {}, { message, cause });
}
