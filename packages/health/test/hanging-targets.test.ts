import { expect, test } from "vitest";
import type { CheckSchedule } from "../src/scheduler/scheduler-options.ts";
import { down, scenario, targetOf, up } from "./scheduler-scenario.ts";

/** Targets whose key starts with `hang-` never respond; the others do. */
function hanging(count: number, options: CheckSchedule) {
  const scheduled = scenario(options);
  const targets = Array.from({ length: count }, (_, n) => targetOf(`hang-${n}`, { timeoutMs: 10_000 }));
  const pending: typeof scheduled.started = [];
  /** Advances the clock, and ends each check that has started according to its target. */
  const advance = async (ms: number): Promise<void> => {
    for (let leftMs = ms; leftMs > 0; leftMs -= 50) {
      await scheduled.advance(50);
      for (const one of scheduled.started.splice(0)) {
        if (!one.target.key.startsWith("hang")) await one.end(up);
        else if (one.signal.aborted) await one.end(down);
        else pending.push(one);
      }
      for (const one of pending.splice(0)) {
        if (one.signal.aborted) await one.end(down);
        else pending.push(one);
      }
    }
  };
  return { ...scheduled, targets, advance };
}

test("new targets that hang do not delay the checks of others", async () => {
  const { scheduler, targets, late, advance } = hanging(40, { checksAtOnceMax: 8 });
  scheduler.update([...targets, targetOf("answers")]);
  await advance(5_000);
  expect(scheduler.report("answers")?.checks).toBeGreaterThanOrEqual(4);
  expect(late.filter(({ key }) => key === "answers").length).toBeLessThanOrEqual(1);
  expect(scheduler.counts().running).toBe(40);
});

test("targets that hang again leave half of the running checks to others and are still checked", async () => {
  const { scheduler, targets, late, advance } = hanging(40, { checksAtOnceMax: 8, checksOpenMax: 20 });
  scheduler.update([...targets, targetOf("answers")]);
  await advance(40_000);
  late.length = 0;
  const before = targets.map(({ key }) => scheduler.report(key)!.checks);
  for (let n = 0; n < 50; n++) {
    await advance(1_000);
    expect(scheduler.counts().running).toBeLessThanOrEqual(10);
  }
  expect(late.filter(({ key }) => key === "answers")).toEqual([]);
  expect(targets.every(({ key }, n) => scheduler.report(key)!.checks > before[n]!)).toBe(true);
});

test("checks that run processes keep their slots to the end and do not use those of other checks", async () => {
  const { scheduler, started, advance } = scenario({ checksAtOnceMax: 4 });
  const scripts = ["a", "b", "c"].map((key) => targetOf(key, { timeoutMs: 10_000, isProcess: true }));
  scheduler.update([...scripts, targetOf("socket")]);
  await advance(5_000);
  expect(started.filter(({ target }) => target.isProcess)).toHaveLength(2);
  expect(started.some(({ target }) => target.key === "socket")).toBe(true);
});
