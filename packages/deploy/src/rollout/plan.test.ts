import { durationText } from "@dister/model/text";
import type { TrialStep } from "@dister/supervisor/internal/reports";
import { describe, expect, test } from "vitest";
import { instance, version } from "../../test/rollout-samples.ts";
import type { RunningInstance } from "../records/application.ts";
import type { ChangeSettings, Settings } from "../settings/settings.ts";
import { activeInstances, chooseFor, isOutdated, previewStages, rulesFor, timeLimitsOf, totalSoakMs } from "./plan.ts";

const OUTDATED = { problems: [{ type: "outdated", text: "cannot run v1" }] } as const;
const BROKEN = { isHealthy: false };
const names = (instances: readonly RunningInstance[]) => instances.map(({ name }) => name).join(" ");

function rules(given: ChangeSettings, instances = [instance("a")], saved: Partial<Settings> = {}) {
  const settings = { ...version(2).settings, ...saved };
  return rulesFor(
    { version: version(2, { settings }), before: version(1), previous: version(1) },
    { ...given, hasVerification: false },
    instances,
  );
}

test.for([
  [{}, 120_000, 600_000],
  [{ processes: { web: { command: "x", startTimeout: 1_000 } } }, 120_000, 600_000],
  [{ processes: { web: { command: "x" }, api: { command: "x", startTimeout: 90_000 } } }, 180_000, 600_000],
  [{ stageTimeout: 5_000, fetchTimeout: 7_000 }, 5_000, 7_000],
] as const)("with the settings %j, a stage gets %i ms and a fetch %i ms", (row) => {
  const [saved, stageTimeoutMs, fetchTimeoutMs] = row;
  expect(timeLimitsOf({ processes: {}, ...saved })).toEqual({ stageTimeoutMs, fetchTimeoutMs });
});

describe("the rules of a rollout", () => {
  const stagesOf = (saved: Partial<Settings>) =>
    rules({}, undefined, saved).stages.map(({ step, size }) => `${step} ${size}`);

  test("have the documented defaults", () => {
    expect(rules({})).toMatchObject({
      soakMs: { compare: 30_000, switch: 30_000 },
      policy: {
        responseTimeoutMs: 10_000,
        failOn: [],
        expect: [],
        hasCookies: true,
        mode: "rollback",
        formerId: "run1",
      },
      hasVerification: false,
    });
    expect(stagesOf({}).join(", ")).toBe(
      "fetch 100%, start 1, start 100%, compare 100%, switch 1, switch 50%, switch 100%",
    );
  });

  test("take the soak from the options, and the other settings from the version", () => {
    const policy = { failOn: ["429"], expect: ["/old"], notify: "page-me" };
    const saved = { ...policy, minRequests: 5, soak: 5_000, responseTimeout: 3_000, skewProtection: false };
    expect(rules({ soak: 8_000 }, undefined, { ...saved, stageTimeout: 4_000, bake: "warn" })).toMatchObject({
      minRequests: 5,
      soakMs: { compare: 8_000 },
      policy: { ...policy, responseTimeoutMs: 3_000, hasCookies: false, mode: "warn" },
      stageTimeoutMs: 4_000,
    });
  });

  test.for([1, 2, 10])("wait a minute in all with %i machines", (count) => {
    const instances = Array.from({ length: count }, (_, at) => instance(`vm${at}`));
    const made = rules({}, instances);
    expect(totalSoakMs(made, previewStages(made, instances))).toBe(60_000);
  });

  test("give each stage of the switch the time in which a check detects a failure", () => {
    const instances = ["a", "b", "c"].map((name) => instance(name, {}, { detectionMs: 6_000 }));
    expect(rules({ soak: 9_000 }, instances).soakMs).toEqual({ compare: 9_000, switch: 6_000 });
  });

  const sealed = (text: string) => ({ variables: { KEY: `sealed:abcd1234:${text}` } });
  test.for<[string, Parameters<typeof rulesFor>[0], string | undefined]>([
    ["a new release", { version: version(2), before: version(1), previous: version(1) }, undefined],
    [
      "an unchanged sealed value",
      { version: version(2, sealed("a")), before: version(1, sealed("a")), previous: version(1) },
      undefined,
    ],
    [
      "a changed sealed value",
      { version: version(2, sealed("b")), before: version(1, sealed("a")), previous: version(1) },
      "a sealed value",
    ],
    [
      "a value that becomes sealed",
      { version: version(2, sealed("b")), before: version(1), previous: version(1) },
      "a sealed value",
    ],
    [
      "a removed sealed value",
      { version: version(2, { variables: {} }), before: version(1, sealed("a")), previous: version(1) },
      "a sealed value",
    ],
    ["the first version", { version: version(1) }, "no earlier version"],
    ["a restart", { version: version(2, { release: "v1" }), before: version(1) }, "a restart"],
    [
      "a version after one that never ran",
      { version: version(3), before: version(2), previous: version(1) },
      "could not run",
    ],
  ])("decide whether the bake can undo %s", ([, change, reason]) => {
    const { policy, warnReason } = rulesFor(change, { hasVerification: false }, [instance("a")]);
    expect([policy?.mode, warnReason]).toEqual(
      reason ? ["warn", expect.stringContaining(reason)] : ["rollback", undefined],
    );
  });

  test("always end with a stage of all instances", () => {
    expect(stagesOf({ strategy: "rolling" as const, stages: ["2"] })).toEqual([
      "fetch 100%",
      "switch 2",
      "switch 100%",
    ]);
    expect(stagesOf({ soak: 0, stages: ["100%"] })).toEqual(["fetch 100%", "switch 100%"]);
  });

  test("need a soak in which the slowest check that takes part can detect a failure", () => {
    const instances = [
      instance("quick"),
      instance("slow", {}, { detectionMs: 5_000 }),
      instance("idle", {}, { detectionMs: 9_000, count: 0 }),
      instance("drained", { state: "draining" }, { detectionMs: 9_000 }),
    ];
    expect(() => rules({ soak: 4_999 }, instances)).toThrow("the soak must be 0, or at least 5");
    expect([0, 5_000].map((soak) => rules({ soak }, instances).soakMs.switch)).toEqual([0, 5_000]);
  });

  test("refuse a response timeout that outlasts the longest soak", () => {
    expect(rules({}, undefined, { responseTimeout: 150_000 }).policy?.responseTimeoutMs).toBe(150_000);
    expect(() => rules({}, undefined, { responseTimeout: 150_001 })).toThrow(`at most ${durationText(150_000)}`);
  });

  test("keep a least number of requests, with or without canaries", () => {
    const limit = { minRequests: 5 };
    expect(rules({}, undefined, limit)).toMatchObject(limit);
    expect(rules({}, undefined, { ...limit, strategy: "rolling" })).toMatchObject(limit);
  });

  test.for([
    ["one of two instances can compare", [instance("a"), instance("b", {}, { canCompare: false })], true],
    ["no instance can compare", [instance("a", {}, { canCompare: false })], false],
    ["the instance is unhealthy", [instance("a", {}, BROKEN)], false],
    ["the instance is in maintenance", [instance("a", { state: "maintenance" })], false],
    ["the version lacks the process type", [instance("a", { type: "old" }, { overrides: ["count"] })], false],
    ["the instance has its own command", [instance("a", { type: "old" }, { overrides: ["command"] })], true],
    ["the new program is exclusive", [instance("a", { type: "db" })], false],
  ] as const)("decide about canaries if %s", ([, instances, hasCanaries]) => {
    const processes = { web: { command: "server" }, db: { command: "db", maxSurge: 0 } };
    expect(rules({}, [...instances], { processes }).stages.some(({ step }) => step === "compare")).toBe(hasCanaries);
  });
});

test.for([
  [{ isFetching: true, running: "run1", wanted: "run2" }, true],
  [{ isFetching: false, running: "run1", wanted: "run2" }, false],
  [{ isFetching: true, running: "run2", wanted: "run2" }, false],
  [{ isFetching: true, running: "run1", wanted: "run2", trial: { id: "run3", beat: 1 } }, false],
  [OUTDATED, true],
  [{ problems: [{ type: "unsaved", text: "cannot save" }] }, false],
] as const)("whether an instance that reports %j is outdated: %s", ([report, expected]) => {
  expect(isOutdated(instance("a", {}, report))).toBe(expected);
});

test("instances that are out of use take no part, and outdated ones only if there is no other", () => {
  const instances = [
    instance("silent", { report: undefined }),
    instance("drained", { state: "draining" }),
    instance("paused", { state: "maintenance" }),
    instance("outdated", {}, OUTDATED),
  ];
  expect(names(activeInstances(instances))).toBe("outdated");
  expect(names(activeInstances([...instances, instance("broken", { state: "critical" }, BROKEN)]))).toBe("broken");
});

describe("a stage", () => {
  const chosen = (step: TrialStep, size: string, instances: RunningInstance[], steps: Record<string, TrialStep> = {}) =>
    names(chooseFor({ step, size }, { version: version(2) }, instances, (startId) => steps[startId]));
  const five = ["a", "b", "c", "d", "e"].map((name) => instance(name));

  test.for([
    ["2", {}, "a b"],
    ["21%", {}, "a b"],
    ["20%", {}, "a"],
    ["50%", { a: "switch", b: "switch", c: "compare" }, "c"],
    ["1", { a: "switch", b: "switch" }, ""],
  ] as const)("of the size %s after the steps %j adds %j", ([size, steps, expected]) => {
    expect(chosen("switch", size, five, steps)).toBe(expected);
  });

  test("starts canaries only where the code is fetched and a canary can run, and compares only those", () => {
    const instances = [...five, instance("tcp", {}, { canCompare: false })];
    const steps = { a: "fetch", b: "start", c: "compare", tcp: "fetch" } as const;
    expect(chosen("start", "100%", instances, steps)).toBe("a");
    expect(chosen("compare", "100%", instances, steps)).toBe("b");
  });

  test("keeps an instance that was drained after it had been chosen", () => {
    const drained = ["early", "late"].map((name) => instance(name, { state: "draining" }));
    expect(chosen("switch", "100%", drained, { late: "fetch" })).toBe("late");
  });

  test("switches all broken instances first, and counts them towards its size", () => {
    const idle = instance("idle", {}, { ...BROKEN, count: 0 });
    const instances = [...five, idle, instance("x", {}, BROKEN), instance("y", {}, BROKEN)];
    expect(chosen("switch", "1", instances)).toBe("x y");
    expect(chosen("switch", "3", instances)).toBe("x y a");
    expect(chosen("switch", "100%", [...instances].reverse())).toBe("y x idle e d c b a");
    expect(chosen("fetch", "1", instances)).toBe("a");
  });

  test("tells the machines of instances on loopback apart", () => {
    const instances = ["a1", "a2", "a3", "b1", "b2"].map((name) =>
      instance(name, { host: "127.0.0.1", local: name[0] }),
    );
    expect(chosen("switch", "100%", instances)).toBe("a1 b1 a2 b2 a3");
  });
});

test("a preview names each instance once for each step", () => {
  const instances = ["a", "b"].map((name) => instance(name, { id: "vm" }, { startId: `start of ${name}` }));
  const stages = previewStages(rules({}, instances), instances);
  expect(stages.map((stage) => stage.instances!.join())).toEqual(["a,b", "a", "b", "a,b", "a", "", "b"]);
  expect(stages).toMatchObject(rules({}, instances).stages);
});
