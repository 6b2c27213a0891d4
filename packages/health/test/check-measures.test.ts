import { STATUS } from "@dister/types";
import { describe, expect, test } from "vitest";
import type { CheckTarget } from "../src/scheduler/check-target.ts";
import { down, scenario, targetOf, up } from "./scheduler-scenario.ts";

const { alive, dead } = STATUS;

describe("a target without a status", () => {
  test("a target without a status is unknown until rise successes or fall failures in a row decide", async () => {
    const results = [down, up, up, down, down];
    const { scheduler, decisions, advance } = scenario({ answer: () => results.shift() ?? down });
    scheduler.update([targetOf("a", { status: null, rise: 3, fall: 2 })]);
    expect(scheduler.report("a")).toEqual({
      state: "unknown",
      output: undefined,
      cause: undefined,
      latencyMs: undefined,
      checks: 0,
    });
    for (const ms of [0, 1_000, 1_000, 1_000]) await advance(ms);
    expect(scheduler.report("a")).toMatchObject({ state: "unknown", output: "down", checks: 4 });
    expect(decisions).toEqual([]);
    await advance(1_000);
    expect(decisions.map(({ status }) => status)).toEqual([dead]);
    expect(scheduler.report("a")).toMatchObject({ state: "dead", checks: 5 });
  });

  test("a target with a status is unknown in the report until its first check", async () => {
    const { scheduler, advance } = scenario({ answer: () => up });
    scheduler.update([targetOf("a", { status: alive })]);
    expect(scheduler.report("a")?.state).toBe("unknown");
    await advance(0);
    expect(scheduler.report("a")?.state).toBe("alive");
    expect(scheduler.report("b")).toBeUndefined();
  });
});

describe("a target that counts as alive", () => {
  test("a target that counts as alive is unknown until the checks confirm or change its status", async () => {
    const results = [down, down, up, down, down, down];
    const states: (string | undefined)[] = [];
    const { scheduler, advance } = scenario({
      answer: () => results.shift() ?? down,
      onState: () => states.push(scheduler.report("a")?.state),
    });
    scheduler.update([targetOf("a", { status: alive, fall: 3 })]);
    for (const ms of [0, 1_000]) await advance(ms);
    expect(states).toEqual(["unknown"]);
    await advance(1_000);
    expect(states).toEqual(["unknown", "alive"]);
    for (const ms of [1_000, 1_000, 1_000]) await advance(ms);
    expect(states).toEqual(["unknown", "alive", "dead"]);
  });
});

describe("a later change of the current status", () => {
  test("a new current status affects the counters only until the checks have a result", async () => {
    const results = [down, up, up, up, up];
    const { scheduler, advance } = scenario({ answer: () => results.shift() ?? up });
    scheduler.update([targetOf("a", { status: alive, rise: 3, fall: 2 })]);
    await advance(0);
    scheduler.setCurrentStatus("a", dead);
    scheduler.setCurrentStatus("b", dead);
    const states: (string | undefined)[] = [];
    for (const ms of [1_000, 1_000, 1_000]) {
      await advance(ms);
      states.push(scheduler.report("a")?.state);
    }
    expect(states).toEqual(["unknown", "unknown", "alive"]);
    scheduler.setCurrentStatus("a", dead);
    expect(scheduler.report("a")?.state).toBe("alive");
    await advance(1_000);
    expect(scheduler.report("a")?.state).toBe("alive");
  });

  test("a decision is reported if it differs from the current status, and again after the status changes", async () => {
    const results = [down, up, up];
    const { scheduler, decisions, advance } = scenario({ answer: () => results.shift() ?? up });
    scheduler.update([targetOf("a", { status: alive, rise: 2 })]);
    scheduler.setCurrentStatus("a", dead);
    await advance(0);
    expect(decisions).toEqual([]);
    for (const ms of [1_000, 1_000]) await advance(ms);
    expect(decisions.map(({ status }) => status)).toEqual([alive]);
    scheduler.setCurrentStatus("a", alive);
    await advance(1_000);
    expect(decisions).toHaveLength(1);
    scheduler.setCurrentStatus("a", dead);
    await advance(1_000);
    expect(decisions.map(({ status }) => status)).toEqual([alive, alive]);
  });
});

describe("the latency of a target", () => {
  test("the latency is a moving average of the successful checks", async () => {
    const results = [10, 20, Number.NaN, 20].map((latencyMs) => ({
      ...(Number.isNaN(latencyMs) ? down : up),
      latencyMs,
    }));
    const { scheduler, advance } = scenario({ answer: () => results.shift() ?? down });
    scheduler.update([targetOf("a")]);
    const measured: (number | undefined)[] = [];
    for (const ms of [0, 1_000, 1_000, 1_000]) {
      await advance(ms);
      measured.push(scheduler.report("a")?.latencyMs);
    }
    expect(measured).toEqual([10, 12, 12, 13.6]);
  });
});

describe("damping", () => {
  const flapping = () => {
    let n = 0;
    return scenario({ dampingMs: 10_000, answer: () => (n++ % 2 === 0 ? down : up) });
  };

  test("damping reports one change of a target per window, and the latest status at its end", async () => {
    const { clock, scheduler, decisions, advance } = flapping();
    const changes: [number, number][] = [];
    let status: CheckTarget["status"] = alive;
    const put = (): void => scheduler.update([targetOf("a", { fall: 1, status })]);
    put();
    for (let second = 0; second < 40; second++) {
      await advance(second === 0 ? 0 : 1_000);
      for (const decision of decisions.splice(0)) {
        changes.push([clock.nowMs(), decision.status]);
        status = decision.status;
        put();
      }
    }
    const windows = changes.map(([atMs]) => atMs);
    expect(changes.length).toBeGreaterThan(2);
    for (const [n, atMs] of windows.entries()) if (n > 0) expect(atMs - windows[n - 1]!).toBeGreaterThanOrEqual(10_000);
    expect(changes[0]).toEqual([0, dead]);
  });

  test("damping does not delay the repetition of a lost change", async () => {
    const { scheduler, decisions, advance } = scenario({ dampingMs: 10_000, answer: () => down });
    scheduler.update([targetOf("a", { fall: 1 })]);
    await advance(0);
    await advance(1_000);
    expect(decisions.map(({ status }) => status)).toEqual([dead, dead]);
  });
});

describe("late checks", () => {
  test("a check that waits for a slot counts as late and is reported, a punctual one is not", async () => {
    const { scheduler, started, late, advance } = scenario({ checksAtOnceMax: 1 });
    scheduler.update(["a", "b"].map((key) => targetOf(key, { timeoutMs: 100_000, isProcess: true })));
    await advance(0);
    expect(scheduler.lateness()).toEqual({ checks: 1, late: 0, worstMs: 0 });
    await advance(1_300);
    await started[0]!.end(up);
    expect(started.map(({ target }) => target.key)).toEqual(["a", "b"]);
    expect(late).toEqual([{ key: "b", lateMs: 1_300 }]);
    expect(scheduler.lateness()).toEqual({ checks: 2, late: 1, worstMs: 1_300 });
  });

  test("a check with a delayed timer is late only beyond the allowed share of its interval", async () => {
    const { clock, scheduler, late, advance } = scenario({ answer: () => up });
    const timer = clock.setTimer.bind(clock);
    clock.setTimer = (delayMs, fire) => timer(delayMs === 1_000 ? 1_200 : delayMs === 800 ? 1_100 : delayMs, fire);
    scheduler.update([targetOf("a")]);
    await advance(0);
    await advance(1_200);
    expect(late).toEqual([]);
    await advance(1_100);
    expect(late).toEqual([{ key: "a", lateMs: 300 }]);
  });
});

describe("jitter", () => {
  test("jitter delays each check by a part of its interval, and the interval does not drift", async () => {
    const { scheduler, started, late, advance } = scenario({ jitter: 0.4, answer: () => up });
    scheduler.update([targetOf("a")]);
    for (let ms = 0; ms < 20_000; ms += 50) await advance(50);
    const offsets = started.map(({ atMs }, n) => atMs - n * 1_000);
    expect(offsets.length).toBeGreaterThanOrEqual(19);
    expect(Math.min(...offsets)).toBeGreaterThanOrEqual(0);
    expect(Math.max(...offsets)).toBeLessThanOrEqual(400);
    expect(Math.max(...offsets) - Math.min(...offsets.slice(1))).toBeGreaterThan(200);
    expect(late).toEqual([]);
  });
});

test.each([
  ["checksAtOnceMax", { checksAtOnceMax: 0 }],
  ["startSpreadMs", { startSpreadMs: -1 }],
  ["jitter", { jitter: 0.6 }],
  ["dampingMs", { dampingMs: Number.NaN }],
  ["lateFrom", { lateFrom: 0 }],
])("X13 an invalid option is refused with its name: %s", (name, options) => {
  expect(() => scenario(options)).toThrow(`${name}: got`);
});

describe("the cause of a failure", () => {
  const noAnswer = { ...down, answered: false };
  const notRun = { ...noAnswer, failure: "notRun" } as const;

  test.each([
    ["answered", down],
    ["noAnswer", noAnswer],
    ["notRun", notRun],
  ])("is %s after `fall` such results, and until `rise` successes", async (cause, failure) => {
    const results = [failure, failure, up, up];
    const { scheduler, advance } = scenario({ answer: () => results.shift() ?? up });
    scheduler.update([targetOf("a", { status: alive, rise: 2, fall: 2 })]);
    const causes: unknown[] = [];
    for (const ms of [0, 1_000, 1_000, 1_000]) {
      await advance(ms);
      causes.push(scheduler.report("a")!.cause);
    }
    expect(causes).toEqual([undefined, cause, cause, undefined]);
  });

  test("is announced when it changes, although the target stays dead", async () => {
    const results = [noAnswer, noAnswer, notRun, down];
    const causes: unknown[] = [];
    const onState = (): void => void causes.push(scheduler.report("a")!.cause);
    const { scheduler, advance } = scenario({ answer: () => results.shift() ?? down, onState });
    scheduler.update([targetOf("a", { status: dead })]);
    for (const ms of [0, 1_000, 1_000, 1_000, 1_000]) await advance(ms);
    expect(causes).toEqual(["noAnswer", "notRun", "answered"]);
  });
});
