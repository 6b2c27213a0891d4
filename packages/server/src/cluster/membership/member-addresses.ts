import type { Clock, Logger, Member, Membership, NodeId, PeerAddress, Ports } from "@dister/types";
import { isOwnMachine } from "@dister/types/internal/addresses";
import { type HostStats, onlyAddress } from "../../metrics/host-stats.ts";
import { type Peers, replies } from "../../peers/peers.ts";
import type { PeerDirectory } from "../discovery/peer-directory.ts";
import type { Self } from "../identity/self.ts";
import { isSameAddress } from "./replacement.ts";

/** Time for which an address check is valid, in milliseconds. */
const ANSWER_HOLDS_MS = 60_000;

interface Check {
  /** Host in the log that was checked. */
  readonly host: string;
  readonly atMs: number;
  /** Null until the check has ended. */
  readonly isRight: boolean | null;
  /** The host that should replace the member's host in the log; empty if no better host is known. */
  readonly better: string;
}

/**
 * Lets the leader find member addresses in the log that are wrong. An address that the member has configured is right, unless
 * another live member has it. Any other address counts as wrong only if the member is connected at another address and does not answer at the address in the log.
 * The log therefore never alternates between two working addresses, whichever node leads.
 *
 * Other machines get these addresses too, as those of instances. So the only address of the leader's machine takes the place of
 * loopback, and is also that of a single member, which nobody observes.
 */
export class MemberAddresses {
  readonly #self: Self;
  readonly #directory: PeerDirectory;
  readonly #peers: Peers;
  readonly #host: Pick<HostStats, "addresses"> | undefined;
  readonly #clock: Clock;
  readonly #logger: Logger;
  /** The members for which a copied address has been logged. */
  readonly #logged = new Set<NodeId>();
  readonly #checks = new Map<NodeId, Check>();

  constructor(parts: {
    self: Self;
    directory: PeerDirectory;
    peers: Peers;
    host?: Pick<HostStats, "addresses"> | undefined;
    clock: Clock;
    logger: Logger;
  }) {
    this.#self = parts.self;
    this.#directory = parts.directory;
    this.#peers = parts.peers;
    this.#host = parts.host;
    this.#clock = parts.clock;
    this.#logger = parts.logger;
  }

  /**
   * Returns the address that should replace the member's address in the log. Returns null if the address in the log is right, or
   * is not yet known to be wrong.
   */
  correction(member: Member, { members }: Membership): PeerAddress | null {
    const address = this.#newAddress(member, members.length === 1);
    const owner = address && members.find((other) => other.id !== member.id && this.#isAt(other, address));
    if (!owner) return address;
    const fields = { node: member.id, host: address.host, owner: owner.id };
    if (!this.#logged.has(member.id))
      this.#logger.error("a member has the Ip of another member: give it its own", fields);
    this.#logged.add(member.id);
    return null;
  }

  /** True if a live member has an address, both in the log and by its own word. Two members can therefore swap addresses. */
  #isAt(member: Member, address: PeerAddress): boolean {
    const isLive = member.id === this.#self.id || this.#directory.isUp(member.id);
    return isLive && isSameAddress(member.address, address) && this.#newAddress(member) === null;
  }

  #newAddress(member: Member, isAlone = false): PeerAddress | null {
    const seen = member.id === this.#self.id ? this.#own() : this.#other(member.id);
    if (seen === null) return null;
    const { named, host, ports } = seen;
    if (named !== "") return correct(member, { host: named, ports });
    const check = host === member.address.host ? undefined : this.#check(member, host);
    const observed = check?.isRight === false && check.better !== "" ? check.better : member.address.host;
    const isUnobserved = isAlone || (isOwnMachine(observed) && (member.id === this.#self.id || isOwnMachine(host)));
    // The ports need no check, because the node itself reports them.
    return correct(member, { host: isUnobserved ? (onlyAddress(this.#host) ?? observed) : observed, ports });
  }

  #other(id: NodeId): { named: string; host: string; ports: Ports } | null {
    const known = this.#directory.get(id);
    if (known === undefined || !this.#directory.isUp(id)) return null;
    return { named: known.named, host: known.address.host, ports: known.info.ports };
  }

  /** Returns this node's configured address and its ports. `host` is empty, because only the peers can observe it. */
  #own(): { named: string; host: string; ports: Ports } {
    const { ip, ports } = this.#self.info();
    return { named: ip, host: "", ports: { ...ports, ...this.#peers.ports() } };
  }

  #check(member: Member, elsewhere: string): Check {
    const { host } = member.address;
    const nowMs = this.#clock.nowMs();
    const known = this.#checks.get(member.id);
    if (known?.host === host && nowMs - known.atMs < ANSWER_HOLDS_MS) return known;
    const asked: Check = { host, atMs: nowMs, isRight: null, better: "" };
    this.#checks.set(member.id, asked);
    const answer = member.id === this.#self.id ? this.#observedByOthers(host) : this.#reachableAt(member, elsewhere);
    void answer.then((found) => this.#checks.set(member.id, { host, atMs: this.#clock.nowMs(), ...found }));
    return asked;
  }

  /** Checks whether the member answers at the address in the log. */
  async #reachableAt({ id, address }: Member, elsewhere: string): Promise<Pick<Check, "isRight" | "better">> {
    try {
      const info = await this.#peers.hello({ host: address.host, raftPort: address.ports.raft });
      return { isRight: info.id === id, better: elsewhere };
    } catch {
      return { isRight: false, better: elsewhere };
    }
  }

  /**
   * Checks whether any peer reaches this node at the address in the log. If none does, `better` is the address that most peers
   * see.
   */
  async #observedByOthers(host: string): Promise<Pick<Check, "isRight" | "better">> {
    const peers = this.#directory.all().filter(({ info }) => this.#directory.isUp(info.id));
    const asked = peers.map(({ info }) => this.#peers.call(info.id, "address.seen", null));
    const votes = new Map<string, number>();
    for (const answer of await replies(asked)) {
      if (answer.host === "") continue;
      votes.set(answer.host, (votes.get(answer.host) ?? 0) + 1);
    }
    const [most] = [...votes].sort(([a, x], [b, y]) => y - x || (a < b ? -1 : 1));
    return { isRight: most === undefined || votes.has(host), better: most?.[0] ?? "" };
  }
}

function correct({ address }: Member, right: PeerAddress): PeerAddress | null {
  const { host, ports } = address;
  const isSame =
    host === right.host &&
    ports.raft === right.ports.raft &&
    ports.repl === right.ports.repl &&
    ports.api === right.ports.api;
  return isSame ? null : right;
}
