import { ManualClock } from "@dister/testing";
import { expect, test } from "vitest";
import { Term, WhileLeader } from "./term.ts";

test.each(["clock", "unpausedClock"] as const)("no timer of a term's %s fires after its end", async (name) => {
  const clock = new ManualClock();
  const term = new Term(clock);
  const fired: string[] = [];
  term[name].setTimer(100, () => fired.push("in the term"));
  term[name].setTimer(300, () => fired.push("pending at the end"));
  await clock.pass(200, 50);
  term.end();
  term[name].setTimer(0, () => fired.push("set after the end"));
  await clock.pass(1_000, 50);
  expect(fired).toEqual(["in the term"]);
});

test("each term that a node leads has its own state, which is withheld as soon as Raft has left the term", () => {
  const status = { role: "leader" as "leader" | "follower", term: 1 };
  const ended: number[] = [];
  const leading = new WhileLeader({ status: () => status }, new ManualClock(), (term) => {
    const number = status.term;
    term.onEnd(() => ended.push(number));
    return { number };
  });
  leading.start();
  const first = leading.current;
  leading.statusChanged();
  expect(leading.current).toBe(first);

  status.term = 3;
  expect(leading.current).toBeUndefined();
  leading.statusChanged();
  expect([leading.current, ended]).toEqual([{ number: 3 }, [1]]);

  leading.stop();
  status.term = 5;
  leading.statusChanged();
  expect([leading.current, ended]).toEqual([undefined, [1, 3]]);
});
