import { describe, expect, it } from "vitest";
import { LeaderHistory } from "./leader-history.ts";

const at = (nowMs: number) => ({ nowMs, wallMs: 1_000_000 + nowMs });
const A = "A".repeat(16);
const B = "B".repeat(16);

describe("the leader history", () => {
  it("reports an election only once for repeated statuses", () => {
    const history = new LeaderHistory(at(0));
    const status = { term: 1, leader: A, reason: "only voter" } as const;
    expect(history.observe(status, at(5)).elected).toEqual({ ...status, since: at(5), ended: null });
    expect(history.observe(status, at(6))).toEqual({ lost: null, elected: null });
    expect(history.current?.since).toEqual(at(5));
  });

  it("keeps the time and reason of a leader loss, also after the next election", () => {
    const history = new LeaderHistory(at(0));
    expect(history.leaderless).toEqual({ at: at(0), reason: "start" });
    history.observe({ term: 1, leader: A, reason: "only voter" }, at(1));
    expect(history.leaderless).toBeNull();
    const { lost, elected } = history.observe({ term: 1, leader: null, reason: "silence of the leader" }, at(9));
    expect([lost?.leader, elected]).toEqual([A, null]);
    expect(history.observe({ term: 2, leader: null, reason: "higher term" }, at(10))).toEqual({
      lost: null,
      elected: null,
    });
    expect(history.leaderless).toEqual({ at: at(9), reason: "silence of the leader" });
    history.observe({ term: 2, leader: B, reason: "leader announced itself" }, at(11));
    expect(history.all.map(({ leader, ended }) => [leader, ended?.reason])).toEqual([
      [B, undefined],
      [A, "silence of the leader"],
    ]);
  });

  it("reports a loss and an election if the same leader has a new term", () => {
    const history = new LeaderHistory(at(0));
    history.observe({ term: 1, leader: A, reason: "only voter" }, at(1));
    expect(history.observe({ term: 2, leader: A, reason: "higher term" }, at(2))).toMatchObject({
      lost: { term: 1 },
      elected: { term: 2 },
    });
  });

  it("prefers an explicit reason for the loss of a leader", () => {
    const history = new LeaderHistory(at(0));
    history.observe({ term: 1, leader: A, reason: "only voter" }, at(1));
    history.observe({ term: 2, leader: B, reason: "higher term" }, at(2), "connection to the leader closed");
    expect(history.all.map(({ reason, ended }) => [reason, ended?.reason])).toEqual([
      ["higher term", undefined],
      ["only voter", "connection to the leader closed"],
    ]);
  });

  it("updates reason and start only with the report of the current leader", () => {
    const history = new LeaderHistory(at(0));
    history.observe({ term: 3, leader: A, reason: "leader announced itself" }, at(50));
    history.amend({ term: 2, leader: A, reason: "of another term", since: at(1) });
    history.amend({ term: 3, leader: B, reason: "of another node", since: at(1) });
    expect(history.current?.reason).toBe("leader announced itself");
    history.amend({ term: 3, leader: A, reason: "silence of the leader", since: at(10) });
    expect(history.current).toMatchObject({ reason: "silence of the leader", since: at(10) });
  });

  it("keeps the last ten leaders", () => {
    const history = new LeaderHistory(at(0));
    for (let term = 1; term <= 15; term++) history.observe({ term, leader: A, reason: "higher term" }, at(term));
    expect(history.all.map(({ term }) => term)).toEqual([15, 14, 13, 12, 11, 10, 9, 8, 7, 6]);
  });
});
