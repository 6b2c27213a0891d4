import { type CoreStatus, learnersCaughtUp } from "@dister/raft/internal";
import { DisterError, LIMITS, type Logger, type Membership, type NodeInfo, ROLE } from "@dister/types";
import { stateVersionOf } from "@dister/types/internal";
import type { Peers } from "../../peers/peers.ts";
import { memberOf } from "../bootstrap/formation.ts";
import { addressKey, addressOf, helloAddressOf } from "../discovery/peer-address.ts";
import type { PeerDirectory } from "../discovery/peer-directory.ts";
import type { Self } from "../identity/self.ts";
import { demotableVoters, isNamesake, isSameAddress, type Liveness, replaceableMembers } from "./replacement.ts";

/** Time limit for the hello that verifies an address, in milliseconds. It is shorter than that of the request to join. */
const HELLO_MS = 2_000;

interface NewcomerParts {
  readonly self: Self;
  readonly directory: Pick<PeerDirectory, "isUp" | "connectedHost">;
  readonly peers: Peers;
  readonly logger: Logger;
}

/** On the leader, checks the nodes that ask to join, and gathers the facts that show whether a member is gone. */
export class Newcomers {
  readonly #parts: NewcomerParts;

  constructor(parts: NewcomerParts) {
    this.#parts = parts;
  }

  /**
   * Throws if a node claims the address of a member, but does not answer there. It usually has a copy of that member's
   * configuration.
   * @throws DisterError `DISTER_ERR_MEMBERSHIP`.
   */
  async assertOwnAddress(info: NodeInfo, { members }: Membership): Promise<void> {
    const owner = members.find(({ address }) => isSameAddress(address, addressOf(info)));
    if (owner === undefined || members.some(({ id }) => id === info.id)) return;
    const address = helloAddressOf(info);
    const answer = await this.#parts.peers.hello(address, { timeoutMs: HELLO_MS }).catch(() => undefined);
    if (answer?.id === info.id) return;
    const reason =
      `this node's address, ${addressKey(address)}, is that of the member ${owner.name} (${owner.id}), and this node does not answer there. ` +
      "If its configuration is a copy, give it its own Ip and Name";
    throw new DisterError("DISTER_ERR_MEMBERSHIP", { reason });
  }

  /** Throws if a node cannot be added: it is a client node, its software is too old, or the cluster is full. */
  assertRoomFor(info: NodeInfo, membership: Membership): void {
    const { self, directory, logger } = this.#parts;
    if (info.role === ROLE.client) {
      throw new DisterError("DISTER_ERR_MEMBERSHIP", { reason: "a client node cannot be a member" });
    }
    const required = stateVersionOf(membership);
    if (info.stateVersion < required) {
      const reason = `this node supports state versions only up to ${info.stateVersion}, so it cannot join: install the version that the members run (${self.info().version})`;
      throw new DisterError("DISTER_ERR_STATE_VERSION", { required, reason });
    }
    if (membership.members.length >= LIMITS.membersMax) {
      throw new DisterError("DISTER_ERR_MEMBERSHIP", { reason: `a cluster has at most ${LIMITS.membersMax} members` });
    }
    const former = membership.members.find(
      (member) => isNamesake(member, memberOf(info, false)) && member.id !== self.id && !directory.isUp(member.id),
    );
    if (former !== undefined) logger.warn("a member came back without its data", { node: info.id, former: former.id });
  }

  /**
   * While a member may be replaced or lose its vote, this calls every member. A connection proves nothing, because it stays open for
   * seconds after a machine has lost its power. The replies also show whether only the leader has lost a member.
   */
  async liveness(status: CoreStatus, minVoters: number): Promise<Liveness> {
    const { self, directory, peers } = this.#parts;
    const { membership, progress } = status;
    const silentMs: Liveness["silentMs"] = (id) => progress.find((peer) => peer.id === id)?.silentMs ?? 0;
    const isNeeded =
      demotableVoters(membership, minVoters, silentMs).length > 0 ||
      learnersCaughtUp(status).some((one) => replaceableMembers(one, membership).length > 0);
    const asked = isNeeded ? membership.members.filter(({ id }) => id !== self.id && directory.isUp(id)) : [];
    const views = await Promise.all(asked.map(({ id }) => peers.call(id, "members.view", null).catch(() => undefined)));
    const answered = asked.filter((_member, at) => views[at] !== undefined);
    return {
      isLive: (id) => id === self.id || answered.some((member) => member.id === id),
      connectedHost: (id) => directory.connectedHost(id),
      silentMs,
      isConnectedToOthers: (id) => views.some((view) => view?.connected.includes(id)),
    };
  }
}
