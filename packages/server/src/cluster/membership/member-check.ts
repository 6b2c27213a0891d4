import type { Clock, Logger, Membership, NodeId } from "@dister/types";
import { type Peers, replies } from "../../peers/peers.ts";

/** Time for which a result is valid, in milliseconds. */
const HOLDS_MS = 10_000;
/** Maximum number of cached results; the oldest is dropped. */
const KNOWN_MAX = 1_000;

interface Finding {
  readonly atMs: number;
  /** Whether a known member has confirmed that the node in question is a member too. Null until the first inquiry has ended. */
  isMember: boolean | null;
}

/**
 * Decides whether to accept Raft messages and snapshots from a sender that is missing from this node's membership. The sender can
 * be a stranger, or a member that joined while this node was down, so the known members are asked. Until they answer, the
 * sender's messages are dropped; Raft repeats them.
 */
export class MemberCheck {
  readonly #peers: Peers;
  readonly #isUp: (id: NodeId) => boolean;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #findings = new Map<NodeId, Finding>();

  constructor(parts: { peers: Peers; isUp: (id: NodeId) => boolean; clock: Clock; logger: Logger }) {
    this.#peers = parts.peers;
    this.#isUp = parts.isUp;
    this.#clock = parts.clock;
    this.#logger = parts.logger;
  }

  /**
   * True if a known member has confirmed that the node `id` is a member too. If there is no recent answer, this starts asking the
   * known members in the background.
   * @param known - the newest membership that this node knows.
   */
  accepts(id: NodeId, known: Membership): boolean {
    if (known.members.some((member) => member.id === id)) return true;
    const finding = this.#findings.get(id);
    const nowMs = this.#clock.nowMs();
    if (finding !== undefined && nowMs - finding.atMs < HOLDS_MS) return finding.isMember === true;
    const asked: Finding = { atMs: nowMs, isMember: finding?.isMember ?? null };
    this.#findings.delete(id);
    this.#findings.set(id, asked);
    const [oldest] = this.#findings.keys();
    if (this.#findings.size > KNOWN_MAX && oldest !== undefined) this.#findings.delete(oldest);
    void this.#queryMembers(id, known).then((isMember) => {
      asked.isMember = isMember;
      if (!isMember) this.#logger.warn("Raft messages from a non-member ignored", { node: id });
    });
    return asked.isMember === true;
  }

  async #queryMembers(id: NodeId, known: Membership): Promise<boolean> {
    const up = known.members.filter((member) => this.#isUp(member.id));
    const views = await replies(up.map((member) => this.#peers.call(member.id, "members.view", null)));
    // If all other members were replaced while this node was down, none of them can confirm the new ones, and this node
    // must be reset to join again. Credentials alone are no proof: a stolen machine has them, too.
    return views.some((view) => view.ids.includes(id));
  }
}
