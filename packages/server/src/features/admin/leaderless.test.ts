import type { CoreStatus } from "@dister/raft/internal";
import type { Member } from "@dister/types";
import { membershipOf } from "@dister/types/internal";
import { expect, it } from "vitest";
import { leaderlessReason } from "./leaderless.ts";

const idOf = (n: number): string => String(n).repeat(16);
const member = (n: number, voter = true): Member => {
  const ports = { raft: 1, repl: 2, api: 3 };
  return { id: idOf(n), name: `n${n}`, role: 0, voter, address: { host: "h", ports } };
};
const status = (members: readonly Member[], damaged = false): CoreStatus =>
  ({ id: idOf(1), membership: membershipOf(members), damaged }) as CoreStatus;
const three = [member(1), member(2), member(3)];
const up =
  (...numbers: number[]) =>
  (id: string) =>
    numbers.some((n) => idOf(n) === id);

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
  expect(leaderlessReason(status(three), up(3))).toBe("no leader: 2 of 3 voters are reachable, election in progress");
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
