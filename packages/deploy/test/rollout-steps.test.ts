// The limits and the order of a rollout's steps, second by second. The instances exist only as their reports.

import type { Evidence, JudgedCounts } from "@dister/supervisor/internal/reports";
import { describe, expect, test } from "vitest";
import type { RunningInstance } from "../src/records/application.ts";
import type { InstanceReport, TrialReport } from "../src/records/report.ts";
import { type RolloutRules, rulesFor } from "../src/rollout/plan.ts";
import { type Observation, type RolloutState, startState, step } from "../src/rollout/step.ts";
import { instance, SUSPECT_ROWS, sample, traffic, version } from "./rollout-samples.ts";

interface Actor {
  fields?: Partial<RunningInstance>;
  report?: Partial<InstanceReport>;
  trial?: Partial<TrialReport>;
}

type Changed = Partial<Omit<RolloutRules, "soakMs"> & { soakMs: number }>;

/** A rollout with one look a second. Each actor does at once what it is asked, except for the fields that it has. */
class Scenario {
  readonly actors: Record<string, Actor>;
  state: RolloutState;
  verified: Observation["verified"];
  #nowMs = 0;

  /** @param stages - such as `fetch 100%, switch 1`. */
  constructor(stages: string, actors: Record<string, Actor>, changed: Changed = {}) {
    const parsed = stages.split(", ").map((text) => ({ step: text.split(" ")[0], size: text.split(" ")[1] }));
    const given = { soak: 10_000, hasVerification: false };
    this.actors = actors;
    const { soakMs = given.soak, ...others } = changed;
    const instances = stages.includes("compare") ? [instance("a")] : [];
    const rules = rulesFor({ version: version(2), before: version(1) }, given, instances);
    this.state = startState(
      {
        ...rules,
        stageTimeoutMs: 60_000,
        stages: parsed as never,
        soakMs: { compare: soakMs, switch: soakMs },
        ...others,
      },
      0,
    );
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
    const obeyed = asked && { id: "run2", beat: this.#nowMs, step: asked, ...trial };
    return instance(name, fields, { type: fields?.type ?? "web", trial: obeyed, traffic: traffic(), ...report });
  }
}

const SWITCH = "switch 100%";
const CANARIES = "fetch 100%, start 100%, compare 100%";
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
  ])("%s", ([, stages, actor, isComplete]) => {
    const scenario = new Scenario(stages, { a: actor });
    scenario.play();
    expect(scenario.state.outcome?.status).toBe(isComplete ? "passed" : "failed");
  });

  test("no longer once it reports another trial", () => {
    const scenario = new Scenario(SWITCH, { a: {} });
    scenario.play(5);
    scenario.actors["a"] = { trial: { id: "other" } };
    scenario.play(1);
    expect(scenario.state.passedMs).toBe(3_000);
  });
});

describe("a chosen instance", () => {
  test.for<[string, Actor, number, string]>([
    ["falls silent", SILENT, 31, "lost its connection"],
    ["restarts", { report: { startId: "again" } }, 1, "restarted"],
    ["refuses", { trial: { refusal: "no way" } }, 1, "no way"],
    ["stays unhealthy", UNHEALTHY, 61, "did not become healthy"],
  ])("that %s after its switch fails the rollout in time", ([, actor, seconds, text]) => {
    const scenario = new Scenario(SWITCH, { a: {}, b: {} });
    scenario.play(3);
    scenario.actors["b"] = actor;
    expect([scenario.play(), scenario.failure]).toEqual([seconds, { instance: "b", ...reason(text) }]);
  });

  test.for<[string, Actor, number]>([
    ["falls silent", SILENT, 21],
    ["restarts", { report: { startId: "again" } }, 1],
  ])("that %s while it only fetches is replaced", ([, actor, seconds]) => {
    const scenario = new Scenario("fetch 1", { b: { trial: { step: undefined } }, a: {} });
    scenario.play(3);
    scenario.actors["b"] = actor;
    scenario.play(seconds - 1);
    expect([scenario.chosen, scenario.state.dropped]).toEqual(["b fetch", []]);
    scenario.play(1);
    expect([scenario.state.dropped, scenario.state.stages[0]!.instances?.length, scenario.failure]).toEqual([
      ["b"],
      2,
      undefined,
    ]);
  });

  test("that never answers is left out 20 s after it was chosen, also at the switch", () => {
    const scenario = new Scenario("switch 1, switch 100%", { a: {}, b: { trial: { id: "other" } } });
    scenario.play(12 + 20);
    expect(scenario.chosen).toBe("a switch, b switch");
    scenario.play(1);
    expect([scenario.chosen, scenario.failure]).toEqual(["a switch", undefined]);
  });

  test("may be unhealthy beside its working canary for ten seconds in a row", () => {
    const scenario = new Scenario(CANARIES, { a: {} });
    scenario.play(5);
    scenario.actors["a"] = UNHEALTHY;
    scenario.play(10);
    scenario.actors["a"] = SILENT;
    scenario.play(1);
    scenario.actors["a"] = UNHEALTHY;
    expect([scenario.chosen, scenario.play()]).toEqual(["a compare", 11]);
    expect(scenario.failure).toMatchObject(reason("beside the canary"));
  });

  test("whose old version fails together with the canary waits for the end of the outage, and then is only inconclusive", () => {
    const scenario = new Scenario(CANARIES, { a: {} });
    scenario.play(5);
    const processes = [{ number: 1, state: "failing", restarts: 0 }] as const;
    scenario.actors["a"] = { trial: { step: "fetch" }, report: { isHealthy: false, processes } };
    expect([scenario.play(), scenario.failure]).toMatchObject([61, { isInconclusive: true }]);
  });

  test("whose old version kept crashing before may stay unhealthy beside its canary", () => {
    const problems = [{ type: "crashLoop", text: "keeps crashing" }] as const;
    const scenario = new Scenario(CANARIES, { a: { report: { problems } } });
    scenario.play(5);
    scenario.actors["a"] = { report: { problems, isHealthy: false } };
    scenario.play();
    expect(scenario.state.outcome?.status).toBe("passed");
  });

  test.for<[string, Record<string, Actor>, boolean]>([
    ["it alone was broken", { a: UNHEALTHY, b: {} }, true],
    ["all were broken", { a: UNHEALTHY, b: UNHEALTHY }, false],
    ["only another was broken", { a: {}, b: UNHEALTHY }, false],
  ])("is named with its output, and with advice if that helps: %s", ([, actors, isAdvised]) => {
    const scenario = new Scenario("fetch 100%, switch 100%", { a: {}, b: {} });
    scenario.play(1);
    Object.assign(scenario.actors, actors);
    scenario.play(1);
    scenario.actors["a"] = { trial: { refusal: "no", output: ["boom"] } };
    scenario.play();
    expect(scenario.failure).toMatchObject({ instance: "a", output: ["boom"] });
    expect(scenario.failure?.reason.includes("maintenance")).toBe(isAdvised);
  });

  test("cannot be displaced or spoken for by one that copies its start id", () => {
    const scenario = new Scenario("fetch 100%, switch 1", { copy: SILENT, a: {} });
    scenario.play(1);
    scenario.actors["copy"] = { report: { startId: "a" }, trial: { refusal: "a lie" } };
    scenario.play();
    expect([scenario.chosen, scenario.state.outcome?.status]).toEqual(["a switch", "passed"]);
  });

  test("cannot be spoken for by its next start", () => {
    const scenario = new Scenario(SWITCH, { a: {} });
    scenario.play(3);
    scenario.actors["a"] = { report: { startId: "again", trial: { id: "run2", beat: 1, refusal: "a lie" } } };
    scenario.play();
    expect(scenario.failure).toMatchObject(reason("restarted"));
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
    const scenario = new Scenario(SWITCH, { a: starting(1), b: starting(0) });
    scenario.play(30);
    scenario.actors["a"] = starting(0);
    scenario.play(3);
    Object.assign(scenario.actors, { a: starting(1) }, change);
    expect(scenario.play()).toBe(seconds);
  });

  test("counts the progress of each stage from nothing", () => {
    const scenario = new Scenario("fetch 100%, switch 100%", { a: starting(0), b: starting(0), c: starting(0) });
    scenario.play(50);
    scenario.actors["a"] = starting(1);
    expect(scenario.play()).toBe(62);
  });

  test("is not extended for an instance that has fetched by another that still fetches", () => {
    const scenario = new Scenario(SWITCH, { a: { trial: { step: undefined } }, b: starting(0) });
    expect([scenario.play(), scenario.failure?.instance]).toEqual([62, "b"]);
  });

  test.for<Actor>([{ ...UNHEALTHY, fields: { state: "critical" } }, starting(0)])("blames no firewall for %j", (a) => {
    const scenario = new Scenario(SWITCH, { a });
    scenario.play();
    expect(scenario.failure?.reason).not.toContain("cannot reach");
  });

  test("does not apply to the canaries, which are skipped if no instance can run one", () => {
    const scenario = new Scenario(`${CANARIES}, switch 100%`, { a: { report: { canCompare: false } } });
    scenario.play();
    expect([scenario.chosen, scenario.state.outcome?.status]).toEqual(["a switch", "passed"]);
  });

  test("is 20 s if there is no instance", () => {
    const scenario = new Scenario(SWITCH, {});
    expect([scenario.play(), scenario.failure]).toEqual([21, reason("no instance is left")]);
  });
});

describe("a soak", () => {
  test.for([
    ["switch 1, switch 100%", 10_000, 23],
    ["switch 100%, switch 100%", 10_000, 12],
    ["switch 1, switch 100%", 0, 3],
    ["fetch 100%, start 100%", 10_000, 3],
  ] as const)("follows each stage that switches an instance: %s with %i ms takes %i s", ([stages, soakMs, seconds]) => {
    expect(new Scenario(stages, { a: {}, b: {} }, { soakMs }).play()).toBe(seconds);
  });

  test("ends only when the slowest report has confirmed it, and loses no more than the silence", () => {
    const scenario = new Scenario(SWITCH, { a: {}, b: {} });
    scenario.play(10);
    scenario.actors["b"] = { trial: { beat: 10_000 } };
    scenario.play(3);
    expect([scenario.state.outcome, scenario.state.passedMs]).toEqual([undefined, 11_000]);
    scenario.play(5);
    expect(scenario.state.passedMs).toBe(8_000);
    scenario.actors["b"] = {};
    expect(scenario.play()).toBe(3);
  });

  test("never counts less than nothing", () => {
    const scenario = new Scenario(SWITCH, { a: { trial: { beat: 1 } }, b: { trial: { step: "fetch" } } });
    scenario.play(3);
    scenario.actors["b"] = {};
    scenario.play(5);
    expect([scenario.state.phase, scenario.state.passedMs]).toEqual(["soaking", 0]);
  });

  test("of the last stage is not the end if an instance has started meanwhile", () => {
    const scenario = new Scenario(SWITCH, { a: {} });
    scenario.play(5);
    scenario.actors["late"] = { trial: { step: "fetch" } };
    scenario.play(20);
    expect([scenario.state.outcome, scenario.state.stages[0]!.instances]).toEqual([undefined, ["a", "late"]]);
  });
});

describe("the verification", () => {
  const verifying = (stages = SWITCH, soakMs = 10_000) =>
    new Scenario(stages, { a: {} }, { hasVerification: true, soakMs });

  test("runs five seconds after the last one has ended, and once more after the soak", () => {
    const scenario = verifying("fetch 100%, switch 100%", 14_000);
    const starts: string[] = [];
    while (scenario.play(1) > 0) {
      const { verification, phase, passedMs } = scenario.state;
      if (verification.isRunning) starts.push(`${verification.round} ${phase} ${passedMs}`);
      scenario.verified = { round: verification.round };
    }
    expect(starts).toEqual(["1 soaking 5000", "2 soaking 11000", "3 verifying 14000"]);
  });

  test("fails the rollout with its error", () => {
    const scenario = verifying("fetch 100%, start 100%");
    scenario.verified = { round: 1, error: "wrong price" };
    expect([scenario.play(), scenario.failure]).toEqual([4, reason("wrong price")]);
  });

  test("never runs twice at once, ignores an earlier result, and fails without a result in time", () => {
    const scenario = verifying(SWITCH, 20_000);
    scenario.verified = { round: 0, error: "earlier" };
    expect([scenario.play(), scenario.state.verification.round]).toEqual([7 + 61, 1]);
    expect(scenario.failure).toEqual(reason("no result within"));
  });
});

describe("the visitors", () => {
  const counted = (requests: number, type = "web"): Actor => ({
    fields: { type },
    report: { traffic: traffic({ new: { requests, errors: 0 } }) },
  });
  const none = sample(0, 0);
  /** An instance whose checkout is suspected, and which has this evidence once it is asked for it. */
  const suspected = (scenario: Scenario, evidence: Partial<Evidence>, fields: Partial<JudgedCounts> = {}): void => {
    scenario.actors["a"] = { report: { traffic: traffic({ rows: SUSPECT_ROWS }) } };
    scenario.play(1);
    const file = { id: 1, fresh: none, new: none, old: none, ...evidence };
    scenario.actors["a"] = { report: { traffic: traffic({ rows: SUSPECT_ROWS, evidence: [file], ...fields }) } };
  };

  test.for<[string, Record<string, Actor>, string | undefined]>([
    ["all canaries together", { a: {}, b: {} }, undefined],
    ["web alone if it has canaries", { a: counted(600), b: counted(1, "api") }, undefined],
    ["web, whatever other types get", { a: counted(1), b: counted(600, "api") }, "the change got only 1 request,"],
    ["another type if web has none", { b: counted(1, "api") }, "the change got only"],
  ])("must send the least number of requests to %s", ([, actors, text]) => {
    const scenario = new Scenario(CANARIES, actors, { minRequests: 600 });
    scenario.play();
    expect(scenario.failure).toEqual(text && { ...reason(text), isInconclusive: true });
  });

  test("must send the least number of requests even if the canaries were skipped", () => {
    const actors = { a: { report: { canCompare: false, traffic: traffic({ new: { requests: 1, errors: 0 } }) } } };
    const scenario = new Scenario(`${CANARIES}, switch 100%`, actors, { minRequests: 600 });
    scenario.play();
    expect(scenario.failure).toEqual({ ...reason("and at least 600 are required"), isInconclusive: true });
  });

  test("extend the soak of the canaries while a request may still turn out to hang", () => {
    const overdue = { report: { traffic: traffic({ overdue: 1 }) } };
    expect(new Scenario(CANARIES, { a: overdue, b: counted(500, "api") }).play()).toBe(134);
  });

  test("hold up the canaries and the promotion with an anomaly, but no stage between them", () => {
    const scenario = new Scenario(`${CANARIES}, switch 1, switch 100%`, { a: {}, b: {} });
    suspected(scenario, {});
    expect([scenario.play(), scenario.state.outcome?.status]).toEqual([133 + 11 + 131, "passed"]);
    expect(scenario.state.analysis.open).toMatchObject([{ route: "POST /checkout" }]);
  });

  test("leave a version not deployed if the route has failed for most of them, and nothing was decided in time", () => {
    const scenario = new Scenario(CANARIES, { a: {} });
    suspected(scenario, { fresh: sample(3, 4), new: sample(2, 2), old: sample(0, 1) });
    const reason = "POST /checkout failed for 3 of 4 visitors with v2, and for 0 of 100 before";
    expect([scenario.play(), scenario.failure]).toEqual([
      133,
      { reason, route: "POST /checkout", isInconclusive: true },
    ]);
  });

  test("end a rollout at once with proof of harm, and the output of the instance with the most errors is shown", () => {
    const other = { report: { traffic: traffic({ new: { requests: 9, errors: 1 }, output: ["few"] }) } };
    const scenario = new Scenario(CANARIES, { a: {}, b: other });
    const proof = { fresh: sample(9, 9), new: sample(9, 9), old: sample(0, 11) };
    suspected(scenario, proof, { new: { requests: 99, errors: 9 }, output: ["many"] });
    const reason = "POST /checkout failed for 9 of 9 visitors with v2, and for 0 of 11 with v1";
    expect([scenario.play(), scenario.failure]).toEqual([1, { reason, route: "POST /checkout", output: ["many"] }]);
    expect(scenario.state.traffic?.new).toEqual({ requests: 108, errors: 10 });
  });

  test.for([
    [0, 50, "none"],
    [1, 50, "some"],
    [20, 50, "most"],
  ] as const)(
    "of whom %i load pages and %i call the program make its share of pages %s",
    ([pageVisitors, callingVisitors, pages]) => {
      const scenario = new Scenario(CANARIES, {
        a: { report: { traffic: traffic({ pageVisitors, callingVisitors }) } },
      });
      scenario.play(1);
      expect(scenario.state.pages).toBe(pages);
    },
  );
});

test.for<[string, string, Record<string, Actor>, number, string[]]>([
  ["nothing after a comparison with many requests", CANARIES, { a: {} }, 10_000, []],
  ["nothing about several instances that have all switched", SWITCH, { a: {}, b: {} }, 0, []],
  ["nothing without a soak", SWITCH, { a: {} }, 0, []],
  ["the lack of canaries", SWITCH, { a: {} }, 10_000, ["judged no requests"]],
  [
    "skipped instances, with the reason",
    SWITCH,
    { a: {}, b: { fields: { state: "draining" } }, c: { report: { isFetching: true, wanted: "run1" } } },
    0,
    ["skipped b (draining), c (outdated)"],
  ],
])("a rollout that has passed warns of %s", ([, stages, actors, soakMs, texts]) => {
  const scenario = new Scenario(stages, actors, { soakMs });
  scenario.play();
  expect(scenario.state.outcome).toEqual({
    status: "passed",
    warnings: texts.map((one) => expect.stringContaining(one)),
  });
});
