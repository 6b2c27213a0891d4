import { ManualClock, SeededRng } from "@dister/testing";
import { NO_LOGGER, STATUS } from "@dister/types";
import { describe, expect, test } from "vitest";
import { down, scenario, settled, targetOf, up } from "../../test/scheduler-scenario.ts";
import { CheckScheduler } from "./check-scheduler.ts";

const { alive, dead } = STATUS;

describe("the times of checks", () => {
  test("a target is checked at the start and then at every interval, measured from start to start", async () => {
    const { scheduler, started, advance } = scenario();
    scheduler.update([targetOf("a")]);
    expect(started).toHaveLength(0);
    await advance(0);
    await advance(300);
    await started[0]!.end(up);
    await advance(700);
    await started[1]!.end(up);
    await advance(1_000);
    expect(started.map(({ atMs }) => atMs)).toEqual([0, 1_000, 2_000]);
  });

  test("first checks are distributed over the interval or startSpreadMs, whichever is shorter", async () => {
    const { scheduler, started, advance } = scenario({ startSpreadMs: 2_000, answer: () => up });
    const many = (prefix: string, intervalMs: number) =>
      Array.from({ length: 200 }, (_, n) => targetOf(prefix + n, { intervalMs }));
    scheduler.update([...many("short", 500), ...many("long", 86_400_000)]);
    for (let ms = 0; ms <= 2_000; ms += 50) await advance(50);
    const first = new Map<string, number>();
    for (const { target, atMs } of started) if (!first.has(target.key)) first.set(target.key, atMs);
    expect(first.size).toBe(400);
    for (const [prefix, limitMs] of [
      ["short", 500],
      ["long", 2_000],
    ] as const) {
      const times = [...first].filter(([key]) => key.startsWith(prefix)).map(([, atMs]) => atMs);
      expect(Math.max(...times)).toBeLessThan(limitMs);
      for (const quarter of [0, 1, 2, 3]) {
        const inside = times.filter((atMs) => Math.floor((atMs * 4) / limitMs) === quarter).length;
        expect(inside).toBeGreaterThan(20);
      }
    }
  });

  test("a target never has two checks at once, and checks that are due meanwhile are skipped", async () => {
    const { scheduler, started, advance } = scenario();
    scheduler.update([targetOf("a", { timeoutMs: 10_000 })]);
    await advance(3_500);
    expect(started).toHaveLength(1);
    await started[0]!.end(up);
    expect(started).toHaveLength(1);
    await advance(500);
    expect(started.map(({ atMs }) => atMs)).toEqual([0, 4_000]);
  });

  test("after a pause of the process, checks continue at their interval, and missed ones are skipped", async () => {
    const { clock, scheduler, started, advance } = scenario({ answer: () => up });
    scheduler.update([targetOf("a")]);
    await advance(0);
    const timer = clock.setTimer.bind(clock);
    // A pause: the timer for 1,000 fires only at 5,300.
    clock.setTimer = (delayMs, fire) => timer(delayMs === 1_000 ? 4_300 : delayMs, fire);
    await advance(1_000);
    expect(started).toHaveLength(2);
    let timersMade = 0;
    clock.setTimer = (delayMs, fire) => {
      timersMade += 1;
      return timer(delayMs, fire);
    };
    await advance(4_300);
    // One for the next check and one for the timeout of this one, none for the missed ones.
    expect(timersMade).toBe(2);
    expect(started.map(({ atMs }) => atMs)).toEqual([0, 1_000, 5_300]);
    await advance(1_700);
    expect(started.map(({ atMs }) => atMs).slice(3)).toEqual([6_000, 7_000]);
  });

  test("the number of simultaneous checks is limited, and waiting checks start in order", async () => {
    const { scheduler, started, advance } = scenario({ checksAtOnceMax: 4 });
    // New targets get half of the slots.
    const keys = ["a", "b", "c", "d", "e"];
    scheduler.update(keys.map((key) => targetOf(key, { timeoutMs: 100_000, isProcess: true })));
    await advance(0);
    expect(scheduler.counts()).toEqual({ targets: 5, running: 2, waiting: 3 });
    // They are due again while they wait, but each of them waits only once.
    await advance(3_000);
    expect(scheduler.counts()).toEqual({ targets: 5, running: 2, waiting: 3 });
    for (let n = 0; n < 5; n++) {
      expect(scheduler.counts().running).toBeLessThanOrEqual(2);
      await started[n]!.end(up);
    }
    expect(started.map(({ target }) => target.key)).toEqual(keys);
    expect(scheduler.counts()).toEqual({ targets: 5, running: 0, waiting: 0 });
  });
});

describe("decisions", () => {
  test("a status is reported when consecutive results decide that the current one is wrong", async () => {
    const results = [down, up, down, down];
    const { scheduler, decisions, advance } = scenario({ answer: () => results.shift()! });
    scheduler.update([targetOf("a", { definedIndex: 42 })]);
    await advance(0);
    await advance(1_000);
    await advance(1_000);
    expect(decisions).toEqual([]);
    await advance(1_000);
    expect(decisions).toEqual([{ key: "a", definedIndex: 42, status: dead, output: "down" }]);
  });

  test.for([
    { failure: "refuses", isHanging: false, withinMs: 4_000 },
    { failure: "hangs", isHanging: true, withinMs: 6_000 },
  ])("with checks every 2 s, a target that $failure is dead within $withinMs ms", async ({ isHanging, withinMs }) => {
    const { scheduler, started, decisions, advance } = scenario(isHanging ? {} : { answer: () => down });
    scheduler.update([targetOf("a", { intervalMs: 2_000, timeoutMs: 2_000, fall: 2 })]);
    await advance(0);
    // The worst case: the failure began just after a check, and so one interval before this one.
    expect(started).toHaveLength(1);
    await advance(withinMs - 2_000 - 50);
    expect(decisions).toEqual([]);
    await advance(50);
    expect(decisions.map(({ status }) => status)).toEqual([dead]);
  });

  test("results that match the current status are never reported", async () => {
    const { scheduler, decisions, advance } = scenario({ answer: ({ key }) => (key === "up" ? up : down) });
    scheduler.update([targetOf("up"), targetOf("down", { status: dead })]);
    for (let n = 0; n < 10; n++) await advance(1_000);
    expect(decisions).toEqual([]);
  });

  test("a decision is reported with every check until it is the current status", async () => {
    const { scheduler, decisions, advance } = scenario({ answer: () => up });
    scheduler.update([targetOf("a", { status: dead })]);
    await advance(0);
    await advance(1_000);
    expect(decisions.map(({ status }) => status)).toEqual([alive, alive]);
    scheduler.update([targetOf("a", { status: alive })]);
    await advance(2_000);
    expect(decisions).toHaveLength(2);
  });

  test("a wrong status from another node is corrected by the next check", async () => {
    const { scheduler, decisions, advance } = scenario({ answer: () => up });
    scheduler.update([targetOf("a")]);
    await advance(0);
    scheduler.update([targetOf("a", { status: dead })]);
    expect(decisions).toEqual([]);
    await advance(1_000);
    expect(decisions).toEqual([{ key: "a", definedIndex: 1, status: alive, output: "up" }]);
  });

  test("a check that exceeds its timeout is aborted and counts as one failure", async () => {
    const { scheduler, started, decisions, advance } = scenario();
    scheduler.update([targetOf("a", { fall: 1 })]);
    await advance(399);
    expect(started[0]!.signal.aborted).toBe(false);
    await advance(1);
    expect(started[0]!.signal.aborted).toBe(true);
    expect(decisions).toEqual([{ key: "a", definedIndex: 1, status: dead, output: "timed out after 400 ms" }]);
    await started[0]!.end(up);
    expect(decisions).toHaveLength(1);
  });

  test("the result of a check after its timeout does not count again", async () => {
    const { scheduler, started, decisions, advance } = scenario();
    scheduler.update([targetOf("a", { fall: 2 })]);
    await advance(400);
    await started[0]!.end(down);
    expect(decisions).toEqual([]);
  });

  test("a prober that never ends keeps its slot, and its target fails at every interval", async () => {
    const { scheduler, started, decisions, advance } = scenario();
    scheduler.update([targetOf("a", { fall: 3 })]);
    await advance(1_000);
    expect(decisions).toEqual([]);
    await advance(1_000);
    expect(decisions.map(({ output }) => output)).toEqual(["the previous check is still running"]);
    expect(decisions.map(({ status }) => status)).toEqual([dead]);
    expect(started).toHaveLength(1);
    await started[0]!.end(down);
    await advance(1_000);
    expect(started).toHaveLength(2);
  });

  test("a rejection of a prober counts as a failure and is logged, and the checks continue", async () => {
    const { scheduler, started, decisions, errors, advance } = scenario();
    scheduler.update([targetOf("a", { fall: 1 })]);
    await advance(0);
    await started[0]!.fail(new Error("s3cret"));
    expect(decisions.map(({ output }) => output)).toEqual(["the check failed to run"]);
    expect(errors).toEqual(["prober failed"]);
    await advance(1_000);
    expect(started).toHaveLength(2);
  });

  test("an error of a listener is logged and does not stop other checks", async () => {
    const clock = new ManualClock();
    const errors: string[] = [];
    const checked: string[] = [];
    const scheduler = new CheckScheduler({
      clock,
      rng: new SeededRng(1),
      logger: { ...NO_LOGGER, error: (message) => errors.push(message) },
      prober: async ({ key }) => {
        checked.push(key);
        return up;
      },
      onChange: () => {
        throw new Error("no");
      },
      startSpreadMs: 0,
      checksAtOnceMax: 1,
    });
    scheduler.update([targetOf("a", { status: dead }), targetOf("b", { status: dead })]);
    clock.advance(0);
    await settled();
    await settled();
    expect(checked).toEqual(["a", "b"]);
    expect(errors).toHaveLength(2);
  });
});

describe("changes of the targets", () => {
  test("an unchanged target keeps its counters and its check times", async () => {
    const { scheduler, started, decisions, advance } = scenario({ answer: () => down });
    scheduler.update([targetOf("a")]);
    await advance(0);
    await advance(600);
    scheduler.update([targetOf("b"), targetOf("a")]);
    await advance(400);
    expect(started.filter(({ target }) => target.key === "a").map(({ atMs }) => atMs)).toEqual([0, 1_000]);
    expect(decisions.map(({ key }) => key)).toEqual(["a"]);
  });

  test.each([
    ["definedIndex", { definedIndex: 2 }],
    ["fall", { fall: 3 }],
    ["rise", { rise: 2 }],
    ["intervalMs", { intervalMs: 1_100 }],
    ["timeoutMs", { timeoutMs: 500 }],
  ])("a target with a new %s starts without the old counters and ignores the running check", async (_field, fields) => {
    const { scheduler, started, decisions, advance } = scenario();
    scheduler.update([targetOf("a")]);
    await advance(0);
    await started[0]!.end(down);
    await advance(1_000);
    scheduler.update([targetOf("a", fields)]);
    expect(started[1]!.signal.aborted).toBe(true);
    await started[1]!.end(down);
    await advance(0);
    await started[2]!.end(down);
    expect(decisions).toEqual([]);
  });

  test("a new definition waits for the end of the old check", async () => {
    const { scheduler, started, advance } = scenario();
    scheduler.update([targetOf("a")]);
    await advance(0);
    scheduler.update([targetOf("a", { definedIndex: 2 })]);
    await advance(0);
    expect(started).toHaveLength(1);
    await started[0]!.end(up);
    expect(started.map(({ target }) => target.definedIndex)).toEqual([1, 2]);
  });

  test("a new definition fails if the old check never ends", async () => {
    const { scheduler, decisions, advance } = scenario();
    scheduler.update([targetOf("a")]);
    await advance(0);
    scheduler.update([]);
    scheduler.update([targetOf("a", { definedIndex: 2, fall: 1 })]);
    await advance(1_000);
    const output = "the previous check is still running";
    expect(decisions).toEqual([{ key: "a", definedIndex: 2, status: dead, output }]);
  });

  test("a removed target is aborted and not checked again, and its results are ignored", async () => {
    const { clock, scheduler, started, decisions, advance } = scenario();
    scheduler.update([targetOf("a", { fall: 1 }), targetOf("b", { status: dead })]);
    await advance(0);
    scheduler.update([]);
    expect(started.every(({ signal }) => signal.aborted)).toBe(true);
    expect(clock.pending).toBe(0);
    await started[0]!.end(down);
    await started[1]!.fail(new Error("aborted"));
    await advance(10_000);
    expect(started).toHaveLength(2);
    expect(decisions).toEqual([]);
    expect(scheduler.counts()).toEqual({ targets: 0, running: 0, waiting: 0 });
  });

  test("a target that is removed while its check waits for a slot is not checked", async () => {
    const { scheduler, started, advance } = scenario({ checksAtOnceMax: 1 });
    scheduler.update([targetOf("a"), targetOf("b")]);
    await advance(0);
    scheduler.update([targetOf("a")]);
    await started[0]!.end(up);
    await advance(0);
    expect(started.map(({ target }) => target.key)).toEqual(["a"]);
  });

  test.each([
    ["an interval too short", targetOf("x", { intervalMs: 99 }), "targets.1.intervalMs"],
    ["an interval that is not a number", targetOf("x", { intervalMs: Number.NaN }), "targets.1.intervalMs"],
    ["an interval too long", targetOf("x", { intervalMs: Number.POSITIVE_INFINITY }), "targets.1.intervalMs"],
    ["a timeout of 0", targetOf("x", { timeoutMs: 0 }), "targets.1.timeoutMs"],
    ["a rise of 0", targetOf("x", { rise: 0 }), "targets.1.rise"],
    ["a fall of 0.5", targetOf("x", { fall: 0.5 }), "targets.1.fall"],
    ["a status that is a word", targetOf("x", { status: "alive" as never }), "targets.1.status"],
    ["a duplicate key", targetOf("ok"), "targets.1.key"],
  ])("X13 %s is refused with the name of the field, and the old list stays active", async (_what, target, field) => {
    const { scheduler, started, advance } = scenario({ answer: () => up });
    scheduler.update([targetOf("old")]);
    expect(() => scheduler.update([targetOf("ok"), target])).toThrow(field);
    await advance(0);
    expect(started.map(({ target: { key } }) => key)).toEqual(["old"]);
  });

  test("a wrong current status is refused, and the target keeps its status", async () => {
    const { scheduler, started, advance } = scenario({ answer: () => up });
    scheduler.update([targetOf("a", { status: null })]);
    expect(() => scheduler.setCurrentStatus("a", "alive" as never)).toThrow("invalid status");
    await advance(0);
    expect(started.map(({ target }) => target.status)).toEqual([null]);
  });
});

describe("stop", () => {
  test("stop cancels all timers and probes, and nothing is reported afterwards", async () => {
    const { clock, scheduler, started, decisions, advance } = scenario({ checksAtOnceMax: 4 });
    scheduler.update(["a", "b", "c"].map((key) => targetOf(key, { fall: 1 })));
    await advance(0);
    scheduler.stop();
    expect(clock.pending).toBe(0);
    expect(started.every(({ signal }) => signal.aborted)).toBe(true);
    await started[0]!.end(down);
    await started[1]!.fail(new Error("aborted"));
    await advance(10_000);
    expect(decisions).toEqual([]);
    expect(started).toHaveLength(2);
    expect(() => scheduler.update([])).toThrow("has stopped");
  });

  test("a listener can stop the scheduler during a decision", async () => {
    const clock = new ManualClock();
    const reported: string[] = [];
    const scheduler: CheckScheduler = new CheckScheduler({
      clock,
      rng: new SeededRng(1),
      logger: NO_LOGGER,
      prober: async () => up,
      onChange: ({ key }) => {
        reported.push(key);
        scheduler.stop();
      },
      startSpreadMs: 0,
    });
    scheduler.update(["a", "b", "c"].map((key) => targetOf(key, { status: dead })));
    clock.advance(0);
    await settled();
    clock.advance(10_000);
    await settled();
    expect(reported).toEqual(["a"]);
    expect(clock.pending).toBe(0);
  });
});

test.each([0, -1, 1.5, Number.NaN])("a limit of %s simultaneous checks is refused", (checksAtOnceMax) => {
  expect(() => scenario({ checksAtOnceMax })).toThrow("checksAtOnceMax");
});
