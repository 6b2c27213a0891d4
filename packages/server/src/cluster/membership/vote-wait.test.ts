import { ManualClock } from "@dister/testing";
import { type Member, type Membership, ROLE } from "@dister/types";
import { membershipOf } from "@dister/types/internal";
import { expect, it } from "vitest";
import { VoteWait } from "./vote-wait.ts";

const idOf = (n: number): string => String(n).padStart(16, "0");

function member(n: number, voter: boolean): Member {
  const address = { host: `10.0.0.${n}`, ports: { raft: 1, repl: 2, api: 3 } };
  return { id: idOf(n), name: `n${n}`, role: ROLE.server, voter, address };
}

/** The servers 1 to 5. */
function withVoters(...voters: number[]): Membership {
  return membershipOf([1, 2, 3, 4, 5].map((n) => member(n, voters.includes(n))));
}

const ALL = withVoters(1, 2, 3, 4, 5);

/** Server 5, which gets its vote while it cannot reach server 4. */
function promoted({ minVoters = 3, before = withVoters(1, 2, 3, 4) } = {}) {
  const clock = new ManualClock();
  const down = new Set([idOf(4)]);
  const wait = new VoteWait({ id: idOf(5), isUp: (id) => !down.has(id), clock, minVoters });
  wait.update(before);
  wait.update(ALL);
  return { wait, down, clock };
}

it("a learner names the voter that it waits for, but only beside an odd number of voters", () => {
  const { wait, down } = promoted();
  const self = member(5, false);
  expect(wait.reasonWithoutVote(self, withVoters(1, 2, 3, 4))).toMatch(/when it has caught up$/);
  down.add(idOf(3));
  expect(wait.reasonWithoutVote(self, withVoters(1, 2, 3))).toContain("a vote until n3 answers again");
});

it("a new voter waits until an unreachable voter has lost its vote", () => {
  const { wait } = promoted();
  expect(wait.reasonWithVote).toContain(`\`dister node rm ${idOf(4)}\` ends the wait`);
  wait.update(withVoters(1, 2, 3, 5));
  expect(wait.reasonWithVote).toBeUndefined();
});

it("a new voter does not wait again for a voter that has answered", () => {
  const { wait, down } = promoted();
  down.clear();
  wait.update(ALL);
  down.add(idOf(4));
  wait.update(ALL);
  expect(wait.reasonWithVote).toBeUndefined();
});

it("a new voter waits for at most two minutes for a voter that keeps its vote", () => {
  const { wait, clock } = promoted();
  clock.advance(119_999);
  wait.update(ALL);
  expect(wait.reasonWithVote).toBeDefined();
  clock.advance(1);
  wait.update(ALL);
  expect(wait.reasonWithVote).toBeUndefined();
});

it.each([
  ["the cluster cannot spare a vote", { minVoters: 5 }],
  ["it has only restarted", { before: ALL }],
])("a voter waits for nothing if %s", (_name, options) => {
  expect(promoted(options).wait.reasonWithVote).toBeUndefined();
});
