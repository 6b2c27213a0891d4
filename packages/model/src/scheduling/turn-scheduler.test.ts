import { setImmediate } from "node:timers/promises";
import { ManualClock } from "@dister/testing";
import { describe, expect, it } from "vitest";
import { TurnScheduler } from "./turn-scheduler.ts";

describe("the scheduler", () => {
  it("gives all tasks one budget per turn, and continues them in order", async () => {
    const clock = new ManualClock();
    const scheduler = new TurnScheduler(clock);
    const done: number[] = [];
    for (let task = 0; task < 40; task++) {
      void scheduler.next().then(() => {
        clock.advance(1);
        done.push(task);
      });
    }
    const perTurn: number[] = [];
    while (done.length < 40) {
      const before = done.length;
      await setImmediate();
      perTurn.push(done.length - before);
    }
    expect(done).toEqual([...Array(40).keys()]);
    expect(Math.max(...perTurn)).toBe(4);
  });

  it("leaves many turns to input after a slice that was far too long, but for no longer than that slice", async () => {
    const turnsUntilSecondTask = async (turnMs: number): Promise<number> => {
      const clock = new ManualClock();
      const scheduler = new TurnScheduler(clock);
      let isDone = false;
      void scheduler.next().then(() => clock.advance(104));
      void scheduler.next().then(() => (isDone = true));
      let turns = 0;
      for (await setImmediate(); !isDone; await setImmediate()) {
        clock.advance(turnMs);
        turns++;
      }
      return turns;
    };
    expect(await turnsUntilSecondTask(0)).toBe(65);
    expect(await turnsUntilSecondTask(50)).toBeLessThanOrEqual(4);
  });

  it("lets the owners take turns, so that one with many tasks delays another by one slice", async () => {
    const scheduler = new TurnScheduler(new ManualClock());
    const done: string[] = [];
    const owners = ["shop", "shop", "shop", "bank", undefined, "bank"];
    await Promise.all(owners.map((owner) => scheduler.next(owner).then(() => done.push(owner ?? "node"))));
    expect(done).toEqual(["shop", "bank", "node", "shop", "bank", "shop"]);
  });

  it("is busy when the slices of a turn have used the budget, and not in the next turn", async () => {
    const clock = new ManualClock();
    const scheduler = new TurnScheduler(clock);
    expect(scheduler.isBusy).toBe(false);
    clock.advance(4);
    expect(scheduler.isBusy).toBe(true);
    await scheduler.next();
    expect(scheduler.isBusy).toBe(false);
  });
});
