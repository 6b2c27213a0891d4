// The limits and the order of a rollout's steps, second by second. The instances exist only as their reports.

import { describe, expect, test } from "vitest";
import type { RunningInstance } from "../src/records/application.ts";
import type { InstanceReport, TrialReport } from "../src/records/report.ts";
import { type RolloutRules, rulesFor } from "../src/rollout/plan.ts";
import { type Observation, type RolloutState, startState, step, totalComparison } from "../src/rollout/step.ts";
import { comparison, instance, version } from "./rollout-samples.ts";

interface Actor {
  fields?: Partial<RunningInstance>;
  report?: Partial<InstanceReport>;
  trial?: Partial<TrialReport>;
}

/** A rollout with one look a second. Each actor does at once what it is asked, except for the fields that it has. */
class Scene {
  readonly actors: Record<string, Actor>;
  state: RolloutState;
  verified: Observation["verified"];
  #nowMs = 0;

  /** @param stages - such as `fetch 100%, switch 1`. */
  constructor(stages: string, actors: Record<string, Actor>, rules: Partial<RolloutRules> = {}) {
    const parsed = stages.split(", ").map((text) => ({ step: text.split(" ")[0], size: text.split(" ")[1] }));
    const given = { soak: 10_000, stageTimeout: 60_000, hasVerification: false };
    this.actors = actors;
    this.state = startState({ ...rulesFor(version(2), given, []), stages: parsed as never, ...rules }, 0);
  }

  get failure() {
    return this.state.outcome?.status === "failed" ? this.state.outcome.failure : undefined;
  }

  get chosen(): string {
    return this.state.chosen.map((choice) => `${choice.name} ${choice.step}`).join(", ");
  }

  /** Plays until the rollout ends or the time is over, and returns the seconds that have passed. */
  play(seconds = 900): number {
    let played = 0;
    for (; played < seconds && this.state.outcome === undefined; played++) {
      this.#nowMs += 1_000;
      const instances = Object.entries(this.actors).map(([name, actor]) => this.#instanceOf(name, actor));
      this.state = step(this.state, { instances, verified: this.verified }, this.#nowMs);
    }
    return played;
  }

  #instanceOf(name: string, { fields, report, trial }: Actor): RunningInstance {
    const asked = this.state.chosen.find(({ startId }) => startId === (report?.startId ?? name))?.step;
    const counts = asked === "compare" ? comparison({ requests: 500 }) : undefined;
    const obeyed = asked && { id: "run2", beat: this.#nowMs, step: asked, comparison: counts, ...trial };
    return instance(name, fields, { trial: obeyed, ...report });
  }
}

const SWITCH = "switch 100%";
const CANARIES = "fetch 100%, start 100%, compare 1, compare 100%";
const SILENT: Actor = { fields: { report: undefined } };
const UNHEALTHY: Actor = { report: { isHealthy: false } };
const reason = (text: string) => ({ reason: expect.stringContaining(text) });

describe("an instance has completed its step", () => {
  test.for<[string, string, Actor, boolean]>([
    ["if it has fetched, although it is unhealthy", "fetch 100%", UNHEALTHY, true],
    ["if it has no process", SWITCH, { report: { isHealthy: false, count: 0 }, fields: { state: "critical" } }, true],
    ["with a canary that the cluster cannot reach", CANARIES, { fields: { state: "critical" } }, true],
    ["not while it is unhealthy", SWITCH, UNHEALTHY, false],
    ["not while the cluster has not checked it", SWITCH, { fields: { state: "unknown" } }, false],
    ["not without counts in a comparison", CANARIES, { trial: { comparison: undefined } }, false],
  ])("%s", ([, stages, actor, isComplete]) => {
    const scene = new Scene(stages, { a: actor });
    scene.play();
    expect(scene.state.outcome?.status).toBe(isComplete ? "passed" : "failed");
  });

  test("no longer once it reports another trial", () => {
    const scene = new Scene(SWITCH, { a: {} });
    scene.play(5);
    scene.actors["a"] = { trial: { id: "other" } };
    scene.play(1);
    expect(scene.state.passedMs).toBe(3_000);
  });
});

describe("a chosen instance", () => {
  test.for<[string, Actor, number, string]>([
    ["falls silent", SILENT, 31, "lost its connection"],
    ["restarts", { report: { startId: "again" } }, 1, "restarted"],
    ["refuses", { trial: { refusal: "no way" } }, 1, "no way"],
    ["stays unhealthy", UNHEALTHY, 61, "did not become healthy"],
  ])("that %s after its switch fails the rollout in time", ([, actor, seconds, text]) => {
    const scene = new Scene(SWITCH, { a: {}, b: {} });
    scene.play(3);
    scene.actors["b"] = actor;
    expect([scene.play(), scene.failure]).toEqual([seconds, { instance: "b", ...reason(text) }]);
  });

  test.for<[string, Actor, number]>([
    ["falls silent", SILENT, 21],
    ["restarts", { report: { startId: "again" } }, 1],
  ])("that %s while it only fetches is replaced", ([, actor, seconds]) => {
    const scene = new Scene("fetch 1", { b: { trial: { step: undefined } }, a: {} });
    scene.play(3);
    scene.actors["b"] = actor;
    scene.play(seconds - 1);
    expect([scene.chosen, scene.state.dropped]).toEqual(["b fetch", []]);
    scene.play(1);
    expect([scene.state.dropped, scene.state.stages[0]!.instances?.length, scene.failure]).toEqual([
      ["b"],
      2,
      undefined,
    ]);
  });

  test("that never answers is left out 20 s after it was chosen, also at the switch", () => {
    const scene = new Scene("switch 1, switch 100%", { a: {}, b: { trial: { id: "other" } } });
    scene.play(12 + 20);
    expect(scene.chosen).toBe("a switch, b switch");
    scene.play(1);
    expect([scene.chosen, scene.failure]).toEqual(["a switch", undefined]);
  });

  test.for([
    ["start", 2],
    ["compare", 5],
  ] as const)("may be unhealthy beside its canary for ten seconds in a row, in the step %s", ([asked, seconds]) => {
    const scene = new Scene(CANARIES, { a: {} });
    scene.play(seconds);
    const stuck = { trial: { step: "fetch" } } as const;
    scene.actors["a"] = { ...stuck, ...UNHEALTHY };
    scene.play(10);
    scene.actors["a"] = SILENT;
    scene.play(1);
    scene.actors["a"] = { ...stuck, ...UNHEALTHY };
    expect([scene.chosen, scene.play()]).toEqual([`a ${asked}`, 11]);
    expect(scene.failure).toMatchObject(reason("beside the canary"));
  });

  test.for<[string, Record<string, Actor>, boolean]>([
    ["it alone was broken", { a: UNHEALTHY, b: {} }, true],
    ["all were broken", { a: UNHEALTHY, b: UNHEALTHY }, false],
    ["only another was broken", { a: {}, b: UNHEALTHY }, false],
  ])("is named with its output, and with advice if that helps: %s", ([, actors, isAdvised]) => {
    const scene = new Scene("fetch 100%, switch 100%", { a: {}, b: {} });
    scene.play(1);
    Object.assign(scene.actors, actors);
    scene.play(1);
    scene.actors["a"] = { trial: { refusal: "no", output: ["boom"] } };
    scene.play();
    expect(scene.failure).toMatchObject({ instance: "a", output: ["boom"] });
    expect(scene.failure?.reason.includes("maintenance")).toBe(isAdvised);
  });

  test("cannot be displaced or spoken for by one that copies its start id", () => {
    const scene = new Scene("fetch 100%, switch 1", { copy: SILENT, a: {} });
    scene.play(1);
    scene.actors["copy"] = { report: { startId: "a" }, trial: { refusal: "a lie" } };
    scene.play();
    expect([scene.chosen, scene.state.outcome?.status]).toEqual(["a switch", "passed"]);
  });

  test("cannot be spoken for by its next start", () => {
    const scene = new Scene(SWITCH, { a: {} });
    scene.play(3);
    scene.actors["a"] = { report: { startId: "again", trial: { id: "run2", beat: 1, refusal: "a lie" } } };
    scene.play();
    expect(scene.failure).toMatchObject(reason("restarted"));
  });
});

describe("the time limit of a stage", () => {
  const starting = (readyCount: number, running = "run2"): Actor => ({
    trial: { step: "fetch" },
    report: { running, readyCount },
  });

  test.for<[string, Record<string, Actor>, number]>([
    ["begins again with a further process of the new version", { a: starting(2) }, 62],
    ["begins again when an instance completes", { b: { report: { running: "run1" } } }, 62],
    ["goes on if only old processes get ready", { b: starting(5, "run1") }, 30],
    ["goes on if a process that had failed is back", {}, 30],
  ])("%s", ([, change, seconds]) => {
    const scene = new Scene(SWITCH, { a: starting(1), b: starting(0) });
    scene.play(30);
    scene.actors["a"] = starting(0);
    scene.play(3);
    Object.assign(scene.actors, { a: starting(1) }, change);
    expect(scene.play()).toBe(seconds);
  });

  test("counts the progress of each stage from nothing", () => {
    const scene = new Scene("fetch 100%, switch 100%", { a: starting(0), b: starting(0), c: starting(0) });
    scene.play(50);
    scene.actors["a"] = starting(1);
    expect(scene.play()).toBe(62);
  });

  test("is not extended for an instance that has fetched by another that still fetches", () => {
    const scene = new Scene(SWITCH, { a: { trial: { step: undefined } }, b: starting(0) });
    expect([scene.play(), scene.failure?.instance]).toEqual([62, "b"]);
  });

  test.for<Actor>([{ ...UNHEALTHY, fields: { state: "critical" } }, starting(0)])("blames no firewall for %j", (a) => {
    const scene = new Scene(SWITCH, { a });
    scene.play();
    expect(scene.failure?.reason).not.toContain("cannot reach");
  });

  test("is 20 s if no instance can take its step", () => {
    const scene = new Scene(CANARIES, { a: { report: { canCompare: false } } });
    expect([scene.play(), scene.failure]).toEqual([21, reason("no instance is left")]);
  });

  test("is 20 s if there is no instance", () => {
    const scene = new Scene(SWITCH, {});
    expect([scene.play(), scene.failure]).toEqual([21, reason("no instance is left")]);
  });
});

describe("a soak", () => {
  test.for([
    ["switch 1, switch 100%", 10_000, 23],
    ["switch 100%, switch 100%", 10_000, 12],
    ["switch 1, switch 100%", 0, 3],
    ["fetch 100%, start 100%", 10_000, 3],
  ] as const)("follows each stage that switches an instance: %s with %i ms takes %i s", ([stages, soakMs, seconds]) => {
    expect(new Scene(stages, { a: {}, b: {} }, { soakMs }).play()).toBe(seconds);
  });

  test("ends only when the slowest report has confirmed it, and loses no more than the silence", () => {
    const scene = new Scene(SWITCH, { a: {}, b: {} });
    scene.play(10);
    scene.actors["b"] = { trial: { beat: 10_000 } };
    scene.play(3);
    expect([scene.state.outcome, scene.state.passedMs]).toEqual([undefined, 11_000]);
    scene.play(5);
    expect(scene.state.passedMs).toBe(8_000);
    scene.actors["b"] = {};
    expect(scene.play()).toBe(3);
  });

  test("never counts less than nothing", () => {
    const scene = new Scene(SWITCH, { a: { trial: { beat: 1 } }, b: { trial: { step: "fetch" } } });
    scene.play(3);
    scene.actors["b"] = {};
    scene.play(5);
    expect([scene.state.phase, scene.state.passedMs]).toEqual(["soaking", 0]);
  });

  test("of the last stage is not the end if an instance has started meanwhile", () => {
    const scene = new Scene(SWITCH, { a: {} });
    scene.play(5);
    scene.actors["late"] = { trial: { step: "fetch" } };
    scene.play(20);
    expect([scene.state.outcome, scene.state.stages[0]!.instances]).toEqual([undefined, ["a", "late"]]);
  });
});

describe("the verification", () => {
  const verifying = (stages = SWITCH, soakMs = 10_000) =>
    new Scene(stages, { a: {} }, { hasVerification: true, soakMs });

  test("runs five seconds after the last one has ended, and once more after the soak", () => {
    const scene = verifying("fetch 100%, switch 100%", 14_000);
    const starts: string[] = [];
    while (scene.play(1) > 0) {
      const { verification, phase, passedMs } = scene.state;
      if (verification.isRunning) starts.push(`${verification.round} ${phase} ${passedMs}`);
      scene.verified = { round: verification.round };
    }
    expect(starts).toEqual(["1 soaking 5000", "2 soaking 11000", "3 verifying 14000"]);
  });

  test("fails the rollout with its error", () => {
    const scene = verifying("fetch 100%, start 100%");
    scene.verified = { round: 1, error: "wrong price" };
    expect([scene.play(), scene.failure]).toEqual([4, reason("wrong price")]);
  });

  test("never runs twice at once, ignores an earlier result, and fails without a result in time", () => {
    const scene = verifying(SWITCH, 20_000);
    scene.verified = { round: 0, error: "earlier" };
    expect([scene.play(), scene.state.verification.round]).toEqual([7 + 61, 1]);
    expect(scene.failure).toEqual(reason("no result within"));
  });
});

describe("the comparison", () => {
  const counted = (requests: number, type = "web"): Actor => ({
    fields: { type },
    trial: { comparison: comparison({ requests }) },
  });

  test.for<[string, Record<string, Actor>, string | undefined]>([
    ["all canaries together", { a: {}, b: {} }, undefined],
    ["web alone if it has canaries", { a: counted(600), b: counted(1, "api") }, undefined],
    ["web, whatever other types get", { a: counted(1), b: counted(600, "api") }, "the change got only 1 request,"],
    ["another type if web has none", { b: counted(1, "api") }, "api: the change got only"],
  ])("demands the least number of requests from %s", ([, actors, text]) => {
    const scene = new Scene(CANARIES, actors, { minRequests: 600 });
    scene.play();
    expect(scene.failure).toEqual(text && reason(text));
  });

  test("fails a canary that is slower than allowed, at the end of the soak", () => {
    const tally = (bucket: number) => ({ requests: 50, latencies: [...Array<number>(bucket).fill(0), 50] });
    const slow = comparison(tally(20), { old: comparison(tally(1)).canary });
    const scene = new Scene(CANARIES, { a: { trial: { comparison: slow } } }, { maxSlowdown: 2 });
    expect([scene.play(), scene.failure]).toEqual([14, reason("median latency")]);
  });

  test("is extended by doubt about any process type, but the soak of a switch is not", () => {
    const doubtful = { trial: { comparison: comparison({}, { overdue: 1 }) } };
    expect(new Scene(CANARIES, { a: doubtful, b: counted(500, "api") }).play()).toBe(134);
    expect(new Scene(SWITCH, { a: doubtful }).play()).toBe(12);
  });

  test("ends a rollout at once with proof of harm, and shows the output with the most failures", () => {
    const failing = (failures: number, output?: string[]) => ({
      trial: { output, comparison: comparison({ requests: 99, failures }, { sums: [9, 9, 9, 9] }) },
    });
    const scene = new Scene(SWITCH, { a: failing(1, ["few"]), b: failing(5, ["many"]), c: failing(9) });
    expect(totalComparison(scene.state)).toBeUndefined();
    expect([scene.play(), scene.failure?.output]).toEqual([2, ["many"]]);
    expect(totalComparison(scene.state)?.canary.failures).toBe(15);
  });
});

test.for<[string, string, Record<string, Actor>, number, string[]]>([
  ["nothing after a comparison with many requests", CANARIES, { a: {} }, 10_000, []],
  ["nothing about several instances that have all switched", SWITCH, { a: {}, b: {} }, 0, []],
  ["nothing without a soak", SWITCH, { a: {} }, 0, []],
  ["the lack of canaries", SWITCH, { a: {} }, 10_000, ["no canaries"]],
  [
    "a process type with few requests",
    CANARIES,
    { a: { fields: { type: "api" }, trial: { comparison: comparison({}) } } },
    10_000,
    ["api: the change got no requests"],
  ],
  [
    "skipped instances, with the reason",
    SWITCH,
    { a: {}, b: { fields: { state: "draining" } }, c: { report: { isFetching: true, wanted: "run1" } } },
    0,
    ["skipped b (draining), c (outdated)"],
  ],
])("a rollout that has passed warns of %s", ([, stages, actors, soakMs, texts]) => {
  const scene = new Scene(stages, actors, { soakMs });
  scene.play();
  expect(scene.state.outcome).toEqual({ status: "passed", warnings: texts.map((one) => expect.stringContaining(one)) });
});
