import type { CoreStatus } from "@dister/raft/internal";
import type { Member } from "@dister/types";
import { membershipOf } from "@dister/types/internal";
import { expect, it } from "vitest";
import type { MembersView } from "../../peers/member-messages.ts";
import { leaderlessReason } from "./leaderless.ts";

const idOf = (n: number): string => String(n).repeat(16);
const member = (n: number, voter = true): Member => {
  const ports = { raft: 1, repl: 2, api: 3 };
  return { id: idOf(n), name: `n${n}`, role: 0, voter, address: { host: "h", ports } };
};
const status = (members: readonly Member[], damaged = false): CoreStatus =>
  ({ id: idOf(1), membership: membershipOf(members), membershipIndex: 5, damaged }) as CoreStatus;
const three = [member(1), member(2), member(3)];
/** The reply of a member of 0.6.0, which does not tell its voters. */
const OLD_VIEW: MembersView = { ids: [], index: 0, connected: [] };
const up = (...numbers: number[]) => new Map(numbers.map((n) => [idOf(n), OLD_VIEW]));
const viewOf = (members: readonly Member[], membershipIndex: number, damaged = false): MembersView => ({
  ...OLD_VIEW,
  election: { membership: membershipOf(members), membershipIndex, damaged },
});

it("the leaderless reason names the unreachable voters if there is no majority", () => {
  expect(leaderlessReason(status(three), up())).toBe(
    "no leader: 1 of 3 voters reachable, 2 needed; unreachable: n2, n3",
  );
  const five = [...three, member(4), member(5)];
  expect(leaderlessReason(status(five), up(4))).toBe(
    "no leader: 2 of 5 voters reachable (n1, n4), 3 needed; unreachable: n2, n3, n5",
  );
});

it("the leaderless reason is an election in progress if a majority is reachable", () => {
  expect(leaderlessReason(status(three), up(3))).toBe(
    "no leader: 2 of 3 voters are reachable, election in progress; unreachable: n2",
  );
  expect(leaderlessReason(status(three), up(2, 3))).toMatch(/all 3 voters are reachable/);
});

it("the leaderless reason does not count this node if it is a learner", () => {
  const learner = [member(1, false), member(2), member(3)];
  expect(leaderlessReason(status(learner), up(2))).toMatch(
    /: 1 of 2 voters reachable \(n2\), 2 needed; unreachable: n3$/,
  );
});

it("the leaderless reason includes a damaged log and a missing membership", () => {
  expect(leaderlessReason(status(three, true), up(2))).toMatch(/this node does not vote, because its log is damaged$/);
  expect(leaderlessReason(status([]), up())).toBe("no leader: this node has not received the membership yet");
});

it("the leaderless reason counts the voters of the newest membership, and not those of an older one", () => {
  const five = [...three, member(4), member(5)];
  const demoted = [member(1, false), member(2, false), ...five.slice(2)];
  expect(leaderlessReason(status(five), up(2).set(idOf(3), viewOf(demoted, 9)))).toBe(
    "no leader: 1 of 3 voters reachable (n3), 2 needed; unreachable: n4, n5; this node has lost its vote while it was away",
  );
  expect(leaderlessReason(status(five), up(2).set(idOf(3), viewOf(demoted, 4)))).toContain("3 of 5 voters");
});

it("the leaderless reason names a voter that has joined meanwhile, unless another member reaches it", () => {
  const view = viewOf([member(1, false), member(2), member(3), member(6)], 9);
  expect(leaderlessReason(status(three), up().set(idOf(2), view))).toContain("2 needed; unreachable: n3, n6");
  const connected = up().set(idOf(2), { ...view, connected: [idOf(6)] });
  expect(leaderlessReason(status(three), connected)).toContain("election in progress");
});

it("the leaderless reason promises no election if the majority needs a voter with a damaged log", () => {
  expect(leaderlessReason(status(three), up().set(idOf(2), viewOf(three, 5, true)))).toBe(
    "no leader: 2 of 3 voters reachable (n1, n2), 2 needed; unreachable: n3; n2 does not vote, because its log is damaged",
  );
  expect(leaderlessReason(status(three, true), up(2))).toContain("2 needed; unreachable: n3");
});
