import { answering, type CoreStatus } from "@dister/raft/internal";
import { type Member, type Membership, type NodeInfo, ROLE, type Role } from "@dister/types";
import { membershipOf } from "@dister/types/internal";
import { describe, expect, it } from "vitest";
import { nodeInfo } from "../../../test/node-info.ts";
import {
  type MembershipFacts,
  type MembershipUpdate,
  NO_CLEANUP,
  nextMembershipUpdate,
  withNewestVersion,
} from "./membership-update.ts";

const idOf = (n: number): string => n.toString(16).toUpperCase().padStart(16, "0");

function member(n: number, rest: Partial<Member> = {}): Member {
  const address = { host: `10.0.0.${n}`, ports: { raft: 1, repl: 2, api: 3 } };
  return { id: idOf(n), name: `n${n}`, role: ROLE.server, voter: true, address, ...rest };
}

function info({ id, name, role, address }: Member): NodeInfo {
  return nodeInfo({ id, name, role, ip: address.host, ports: address.ports, boot: id });
}

type Progress = CoreStatus["progress"][number];

/** A leader, node 1, with the given members; by default, all peers are healthy and up to date. */
class Scenario {
  membership: Membership;
  readonly peers = new Map<string, Partial<Progress>>();
  readonly away = new Set<string>();
  readonly connectedToOthers = new Set<string>();
  readonly addresses = new Map<string, Member["address"]>();
  /** Where the leader reaches a member, if that is not the address that the member claims. */
  readonly connectedHosts = new Map<string, string>();
  cleanup = NO_CLEANUP;

  constructor(...members: Member[]) {
    this.membership = membershipOf(members);
  }

  /** Lets a member be disconnected, and silent for a minute. */
  lose(n: number): void {
    this.away.add(idOf(n));
    this.peers.set(idOf(n), { silentMs: 60_000 });
  }

  /** Makes all changes that are due. */
  settle(): Membership {
    for (let update = this.next(); update !== null; update = update.next ?? this.next()) this.membership = update.to;
    return this.membership;
  }

  next(): MembershipUpdate | null {
    const [self] = this.membership.members;
    const progress = this.membership.members.slice(1).map(({ id }): Progress => {
      const usual = { match: 1_000, next: 1_001, state: "replicate", silentMs: 10, damaged: false, lostData: false };
      return { id, ...usual, ...this.peers.get(id) } as Progress;
    });
    const status = { membership: this.membership, progress, commitIndex: 1_000 };
    const facts: MembershipFacts = {
      answers: answering({ id: self!.id, progress }, (id) => !this.away.has(id)),
      self: info(self!),
      connectedPeer: (id) => {
        const one = this.membership.members.find((known) => known.id === id)!;
        if (this.away.has(id)) return undefined;
        return { info: info(one) };
      },
      corrected: ({ id, address }) => {
        const right = this.addresses.get(id);
        return right === undefined || right.host === address.host ? null : right;
      },
      records: { access: () => expect.fail(), machine: () => undefined },
      liveness: {
        isLive: (id) => !this.away.has(id),
        connectedHost: (id) =>
          this.connectedHosts.get(id) ?? this.membership.members.find((one) => one.id === id)!.address.host,
        silentMs: (id) => this.peers.get(id)?.silentMs ?? 10,
        isConnectedToOthers: (id) => this.connectedToOthers.has(id),
      },
      cleanup: this.cleanup,
    };
    return nextMembershipUpdate(status, facts);
  }
}

const voters = (membership: Membership | undefined): number[] =>
  (membership?.members ?? []).filter(({ voter }) => voter).map(({ id }) => Number.parseInt(id, 16));

describe("promotion of learners", () => {
  const scenario = (rest: Partial<Member> = {}): Scenario =>
    new Scenario(member(1), member(2, { voter: false, ...rest }));

  it("a learner that is active and has caught up becomes a voter (M7)", () => {
    expect(voters(scenario().next()?.to)).toEqual([1, 2]);
  });

  it.each<[string, Partial<Progress>]>([
    ["its log is too far behind", { match: 935 }],
    ["it receives a snapshot", { state: "snapshot" }],
    ["it has been silent for a second", { silentMs: 1_000 }],
  ])("a learner gets no vote while %s", (_name, peer) => {
    const waiting = scenario();
    waiting.peers.set(idOf(2), peer);
    expect(waiting.next()).toBeNull();
  });

  it("a monitor never becomes a voter", () => {
    expect(scenario({ role: ROLE.monitor as Role }).next()).toBeNull();
  });

  it.each<[string, Partial<Member>, number]>([
    ["with its name and its address, at once", { name: "n3", address: member(3).address }, 10],
    ["with its name at another address, after a minute", { name: "n3" }, 60_000],
  ])("a learner replaces a disconnected member %s", (_how, same, silentMs) => {
    const scenario = new Scenario(member(1), member(2, { voter: false, ...same }), member(3), member(4));
    scenario.away.add(idOf(3));
    scenario.peers.set(idOf(3), { silentMs: silentMs - 1 });
    if (silentMs > 10) expect(scenario.next()).toBeNull();
    scenario.peers.set(idOf(3), { silentMs });
    const { to } = scenario.next()!;
    expect(to.members.map(({ id }) => id)).toEqual([idOf(1), idOf(2), idOf(4)]);
    scenario.membership = to;
    expect(voters(scenario.next()?.to)).toEqual([1, 2, 4]);
  });

  it.each<[string, Partial<Member>, number]>([
    ["at whose address it answers", { address: member(3).address }, 10],
    ["that has been silent for a minute", {}, 60_000],
  ])("a learner with another name takes the vote of a voter %s, which stays a member", (_how, same, silentMs) => {
    const scenario = new Scenario(member(1), member(2, { voter: false, ...same }), member(3), member(4));
    scenario.away.add(idOf(3));
    scenario.peers.set(idOf(3), { silentMs });
    const { to, next } = scenario.next()!;
    expect([voters(to), voters(next?.to), next?.to.members.length]).toEqual([[1, 4], [1, 2, 4], 4]);
  });

  it.each<[string, Partial<Member>, number]>([
    ["its namesake", { name: "n7", address: member(6).address }, 7],
    ["the owner of its address", { address: member(7).address }, 7],
    ["the one that has been silent longest", {}, 6],
  ])("of several voters that are gone, a learner replaces %s", (_which, same, replaced) => {
    const scenario = new Scenario(...[1, 2, 3, 4, 5, 6, 7].map((n) => member(n)), member(8, { voter: false, ...same }));
    for (const n of [5, 6, 7]) {
      scenario.away.add(idOf(n));
      scenario.peers.set(idOf(n), { silentMs: n === 6 ? 90_000 : 60_000 });
    }
    expect(voters(scenario.next()?.next?.to)).toEqual([1, 2, 3, 4, 5, 6, 7, 8].filter((n) => n !== replaced));
    scenario.peers.set(idOf(5), { silentMs: 59_999 });
    // The learner waits for the undecided voter only until a demotion has made the number of voters even.
    expect([voters(scenario.next()?.to), scenario.next()?.next]).toEqual([[1, 2, 3, 4, 5, 7], undefined]);
    expect(voters(scenario.settle())).toEqual([1, 2, 3, 4, 5, 8]);
  });

  it("a voter that only the leader cannot reach delays a learner for a minute, and keeps its vote", () => {
    const scenario = new Scenario(member(1), member(2), member(3), member(4, { voter: false }));
    scenario.away.add(idOf(3));
    scenario.connectedToOthers.add(idOf(3));
    scenario.peers.set(idOf(3), { silentMs: 59_999 });
    expect(scenario.next()).toBeNull();
    scenario.peers.set(idOf(3), { silentMs: 60_000 });
    expect(voters(scenario.next()?.to)).toEqual([1, 2, 3, 4]);
  });

  it.each([
    { count: 4, learners: [8], votes: "at once", left: [1, 2, 3, 4, 8] },
    { count: 6, learners: [8], votes: "at once", left: [1, 2, 3, 4, 5, 6, 8] },
    { count: 3, learners: [8, 9], votes: "at once", left: [1, 2, 3, 8, 9] },
    { count: 3, learners: [8], votes: "later", left: [1, 2, 3] },
    { count: 5, learners: [8], votes: "later", left: [1, 2, 3, 4, 5] },
  ])("while one of $count voters is unreachable, the learners $learners vote $votes", ({ count, learners, left }) => {
    const all = Array.from({ length: count }, (_, at) => member(at + 1));
    const scenario = new Scenario(...all, ...learners.map((n) => member(n, { voter: false })));
    scenario.away.add(idOf(3));
    expect(voters(scenario.settle())).toEqual(left);
    scenario.lose(3);
    expect(voters(scenario.settle())).toEqual([...all.map((_, at) => at + 1).filter((n) => n !== 3), ...learners]);
  });

  it("a learner beside four voters still waits for its namesake, and removes it", () => {
    const scenario = new Scenario(...[1, 2, 3, 4].map((n) => member(n)), member(5, { voter: false, name: "n3" }));
    scenario.away.add(idOf(3));
    expect(scenario.next()).toBeNull();
    scenario.lose(3);
    expect([voters(scenario.settle()), scenario.membership.members.length]).toEqual([[1, 2, 4, 5], 4]);
  });

  it("a monitor replaces only a monitor with its name and its address", () => {
    const monitor = { role: ROLE.monitor, voter: false, name: "n3" };
    const successor = member(5, { ...monitor, address: member(4).address });
    const scenario = new Scenario(member(1), member(2), member(3), member(4, monitor), successor, member(6, monitor));
    for (const n of [3, 4, 6]) {
      scenario.away.add(idOf(n));
      scenario.peers.set(idOf(n), { silentMs: 60_000 });
    }
    scenario.membership = scenario.next()!.to;
    expect(scenario.membership.members.map(({ id }) => id)).toEqual([1, 2, 3, 5, 6].map(idOf));
    expect(scenario.next()).toBeNull();
  });

  it("a learner that only claims the address of a restarting member does not replace it", () => {
    const scenario = new Scenario(
      member(1),
      member(2, { voter: false, name: "n3", address: member(3).address }),
      member(3),
      member(4),
    );
    scenario.away.add(idOf(3));
    scenario.connectedHosts.set(idOf(2), "10.0.0.2");
    expect(scenario.next()).toBeNull();
  });

  it("a learner replaces neither a connected member with its name nor one that the majority needs", () => {
    const namesake = new Scenario(member(1), member(2, { voter: false, name: "n3" }), member(3));
    expect(voters(namesake.next()?.to)).toEqual([1, 2, 3]);
    const alone = new Scenario(
      member(1),
      member(2, { voter: false, name: "n3", address: member(3).address }),
      member(3),
      member(4),
    );
    for (const id of [3, 4]) alone.away.add(idOf(id));
    expect(alone.next()).toBeNull();
  });
});

describe("a voter that is gone", () => {
  const scenario = (count: number, gone: readonly number[]): Scenario => {
    const made = new Scenario(...Array.from({ length: count }, (_, at) => member(at + 1)));
    for (const n of gone) made.lose(n);
    return made;
  };

  it.each([
    { count: 3, gone: [3], minVoters: 1, left: [1, 2, 3] },
    { count: 4, gone: [2], minVoters: 3, left: [1, 3, 4] },
    { count: 5, gone: [4, 5], minVoters: 3, left: [1, 2, 3] },
    { count: 5, gone: [4, 5], minVoters: 4, left: [1, 2, 3, 5] },
    { count: 5, gone: [5], minVoters: 5, left: [1, 2, 3, 4, 5] },
    { count: 6, gone: [5, 6], minVoters: 5, left: [1, 2, 3, 4, 6] },
  ])("of $count voters without $gone, $left vote if minVoters is $minVoters", ({ count, gone, minVoters, left }) => {
    const made = scenario(count, gone);
    made.cleanup = { deadAfterMs: 0, minVoters };
    expect([voters(made.settle()), made.membership.members.length]).toEqual([left, count]);
  });

  it.each<[string, (made: Scenario) => unknown]>([
    ["it has been silent for less than a minute", (made) => made.peers.set(idOf(5), { silentMs: 59_999 })],
    ["another member is connected to it", (made) => made.connectedToOthers.add(idOf(5))],
    ["it answers the leader's call", (made) => made.away.clear()],
    ["the other voters would have no majority", (made) => made.away.add(idOf(3)).add(idOf(4))],
  ])("keeps its vote while %s", (_name, change) => {
    const made = scenario(5, [5]);
    change(made);
    expect(made.next()).toBeNull();
  });

  it("votes again when it returns, and does not remove another server with the name of their machine", () => {
    const address = { ...member(4).address, ports: { raft: 4, repl: 5, api: 6 } };
    const made = new Scenario(member(1), member(2), member(3), member(4), member(5, { name: "n4", address }));
    for (const n of [4, 5]) made.lose(n);
    expect(voters(made.settle())).toEqual([1, 2, 3]);
    made.away.delete(idOf(4));
    made.peers.delete(idOf(4));
    expect([voters(made.settle()), made.membership.members.length]).toEqual([[1, 2, 3, 4], 5]);
  });
});

describe("updates of member information", () => {
  it("the address of a member is updated only if it has changed", () => {
    const scenario = new Scenario(member(1), member(2));
    expect(scenario.next()).toBeNull();
    const address = { host: "10.9.9.9", ports: { raft: 1, repl: 2, api: 3 } };
    scenario.addresses.set(idOf(2), address);
    const { to, message } = scenario.next()!;
    expect(message).toBe("a member's address changed");
    expect(to.members.map((one) => one.address.host)).toEqual(["10.0.0.1", "10.9.9.9"]);
  });
});

describe("the raise of the state version", () => {
  const membership = membershipOf([member(1), member(2), member(3, { role: ROLE.monitor, voter: false })]);
  const raise = (...versions: (number | undefined)[]): Membership =>
    withNewestVersion(membership, (id) => {
      const stateVersion = versions[Number(id) - 1];
      return stateVersion === undefined ? undefined : nodeInfo({ id, stateVersion });
    });

  it("activates the version that all members support, and changes nothing if that is active", () => {
    expect(raise(2, 2, 2)).toEqual({ ...membership, stateVersion: 2 });
    expect(raise(1, 1, 1)).toBe(membership);
  });

  it("names each member that cannot follow, also one without a vote", () => {
    expect(() => raise(2, 2, 1)).toThrow("state version is 1: it cannot be raised while n3 supports only 1");
    expect(() => raise(1, undefined, 2)).toThrow("while n1 supports only 1 and n2 is not connected");
  });
});

describe("removal of dead members", () => {
  const scenario = (count: number, gone: readonly number[]): Scenario => {
    const made = new Scenario(...Array.from({ length: count }, (_, at) => member(at + 1)));
    made.cleanup = { deadAfterMs: 60_000, minVoters: 3 };
    for (const n of gone) {
      made.peers.set(idOf(n), { silentMs: 60_000 });
      made.away.add(idOf(n));
    }
    return made;
  };

  it("dead members stay unless the cleanup is enabled", () => {
    const off = scenario(5, [5]);
    off.cleanup = NO_CLEANUP;
    off.membership = off.next()!.to;
    expect([off.membership.members.length, off.next()]).toEqual([5, null]);
  });

  it("dead members are removed one at a time while enough voters remain", () => {
    const five = scenario(5, [4, 5]);
    const first = five.next()!;
    expect([first.message, voters(first.to)]).toEqual(["removing a dead member", [1, 2, 3, 5]]);
    five.membership = first.to;
    const second = five.next()!;
    expect(voters(second.to)).toEqual([1, 2, 3]);
    five.membership = second.to;
    expect(five.next()).toBeNull();
  });

  it.each<[string, Scenario]>([
    ["fewer voters than configured would remain", scenario(3, [3])],
    ["half of the remaining members are silent, as in a network partition", scenario(5, [3, 4, 5])],
    ["it is connected", Object.assign(scenario(5, [5]), { away: new Set<string>() })],
    [
      "it has not been silent for long enough",
      (() => {
        const short = scenario(5, [5]);
        short.peers.set(idOf(5), { silentMs: 59_999 });
        return short;
      })(),
    ],
  ])("a silent member stays when %s", (_name, made) => {
    expect(made.next()).toBeNull();
  });

  it("the minimum number of voters does not apply to a dead monitor", () => {
    const made = scenario(2, []);
    const monitor = member(3, { voter: false, role: ROLE.monitor });
    made.membership = membershipOf([...made.membership.members, monitor]);
    made.peers.set(monitor.id, { silentMs: 60_000 });
    made.away.add(monitor.id);
    expect(made.next()?.to.members).toHaveLength(2);
  });
});
