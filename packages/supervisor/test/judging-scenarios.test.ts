// What a supervisor does while a version is judged: standbys after the commit, process numbers, and correlated failures.

import { describe, expect, test, vi } from "vitest";
import type { DesiredState, Program } from "../src/index.ts";
import type { Behavior } from "../src/testing.ts";
import { JUDGING, serving } from "./stage.ts";

/** Returns a stage on which `v1` serves, with the wishes for the trial and the bake of `v2`. */
async function beforeTrial(program: Partial<Program> = {}) {
  const scenario = await serving(program);
  const { v1, launcher } = scenario;
  const v2 = scenario.version("v2");
  return {
    ...scenario,
    trial: { stored: v1, trial: v2, judging: JUDGING },
    bake: (need?: "pages" | "comparison"): DesiredState => ({
      stored: v2,
      judging: JUDGING,
      former: need && { spec: v1, isStarted: need === "comparison" },
    }),
    /** Such as `1:v2 2:v1 2:v2`. */
    numbers: (): string =>
      launcher.running
        .map(({ launch, release }) => `${launch.number}:${release}`)
        .sort()
        .join(" "),
    /** Changes what the running processes of a release do. */
    make(this: void, release: string, behavior: Behavior): void {
      for (const process of launcher.running) if (process.release === release) process.become(behavior);
    },
  };
}

async function committed(program: Partial<Program>, need?: "pages") {
  const scenario = await beforeTrial(program);
  await scenario.want(scenario.trial, 5);
  await scenario.want(scenario.bake(need), 1);
  return scenario;
}

test("the patterns of a version name the routes from its promotion on, and not during its trial", async () => {
  const { want, trial, route } = await beforeTrial({ routes: ["/old"] });
  const v2 = { ...trial.trial, program: { ...trial.trial.program, routes: ["/new"] } };
  await want({ ...trial, trial: v2 }, 5);
  expect(route().routes).toEqual(["/old"]);
  await want({ stored: v2, judging: JUDGING }, 1);
  expect(route().routes).toEqual(["/new"]);
});

describe("after the commit, the old version", () => {
  test("keeps its standbys for older pages, and loses them when they are no longer wanted", async () => {
    const { want, bake, numbers, served, route } = await committed({ count: 4 }, "pages");
    expect([numbers(), served()]).toEqual(["1:v2 2:v2 3:v1 3:v2 4:v1 4:v2", "v2 v2 v2 v2"]);
    expect(route().pair).toMatchObject({ oldPorts: [3, 4], share: 1 });
    await want(bake(), 0.1);
    expect(numbers()).toBe("1:v2 2:v2 3:v2 4:v2");
  });

  test("serves at once after a rollback, and stops when the next trial begins", async () => {
    const first = await committed({ count: 1 }, "pages");
    await first.want({ stored: { ...first.v1, isRollback: true } }, 0.1);
    expect([first.served(), first.pids()]).toEqual(["v1", [1]]);
    const { want, version, numbers } = await committed({ count: 1 }, "pages");
    await want({ stored: version("v2"), trial: version("v3"), step: "start", judging: { ...JUDGING, id: "v3" } }, 2);
    expect(numbers()).toBe("1:v2 1:v3");
  });

  test("is not started again for pages", async () => {
    const { make, pass, numbers } = await committed({ count: 1 }, "pages");
    make("v1", "exits");
    await pass(5);
    expect(numbers()).toBe("1:v2");
  });

  test.for([
    { count: 1, compared: "1:v2 2:v1", returned: "1:v1" },
    { count: 3, compared: "1:v2 2:v2 3:v1 3:v2", returned: "1:v1 2:v1 3:v1" },
  ])("is started for a comparison beside $count processes, and has the right numbers after a rollback", async (row) => {
    const { want, pass, bake, numbers, served, route, v1 } = await committed({ count: row.count });
    await want(bake("comparison"), 2);
    expect([numbers(), route().pair?.oldPorts.length, served().includes("v1")]).toEqual([row.compared, 1, false]);
    await want({ stored: { ...v1, isRollback: true } }, 0.05);
    expect(served()).toBe("v1");
    await pass(5);
    expect(numbers()).toBe(row.returned);
  });

  test("gets one attempt for each comparison if it no longer starts", async () => {
    const { want, bake, launcher, served } = await committed({ count: 1 });
    launcher.scripts["v1"] = { behavior: "exits" };
    await want(bake("comparison"), 20);
    expect([launcher.started.length, served()]).toEqual([3, "v2"]);
    await want(bake(), 1);
    await want(bake("comparison"), 20);
    expect([launcher.started.length, served()]).toEqual([4, "v2"]);
  });

  test("is started with a growing delay while it is still the version to fall back on", async () => {
    const { want, bake, launcher } = await beforeTrial({ count: 1 });
    await want(bake(), 2);
    launcher.scripts["v1"] = { behavior: "exits", startMs: 50 };
    await want(bake("comparison"), 20);
    expect(launcher.started.length).toBeLessThan(12);
  });

  test("leaves the last lines of a new process that has crashed", async () => {
    const { make, pass, supervisor, numbers, served } = await committed({ count: 1 }, "pages");
    make("v2", "exits");
    await pass(2);
    expect([supervisor.suspectOutput, numbers(), served()]).toEqual([["last line of v2"], "1:v1 1:v2", "v2"]);
  });
});

test.for([
  { units: [], shown: "crashed" },
  { units: ["checks"], shown: "crashed" },
  { units: ["visitors", "checks"], shown: "crashed" },
  { units: ["visitors"], shown: "failed a request" },
] as const)("with anomalies of $units, the output is that of the process that has $shown", async ({ units, shown }) => {
  const { want, pass, bake, launcher, router, supervisor } = await committed({ count: 3 });
  const [crashing, suspect, failing] = launcher.running;
  crashing!.lastLines = () => ["crashed"];
  suspect!.lastLines = () => ["failed a request"];
  vi.spyOn(router, "observed").mockReturnValue({ suspectPort: suspect!.port });
  const anomalies = units.map((unit, index) => ({ id: index + 1, route: "*", unit, symptom: "failure" as const }));
  await want({ ...bake(), judging: { ...JUDGING, anomalies } }, 1);
  crashing!.become("exits");
  failing!.become("fails");
  await pass(3);
  expect(supervisor.suspectOutput).toEqual([shown]);
});

/** Returns a request that knows the port of its process, as long as it has not failed. */
function newRequest() {
  const setPort = (port = 0): void => {
    request.port = port;
  };
  const request = { port: 0, start: setPort, reject: setPort, cut: setPort };
  return request;
}

describe.for([2, 3, 4, 5, 6, 7, 8])("a trial with %i processes", (count) => {
  /** Runs a trial, and checks the rules after each step of the clock. Returns whether the switch was complete. */
  async function run(maxSurge: number, undoStep: number): Promise<boolean> {
    // Checks are rare, which keeps the many runs quick. A start is still noticed within one step.
    const scenario = await beforeTrial({ count, maxSurge, checkIntervalMs: 10_000 });
    const { launcher, supervisor, clock, route, router } = scenario;
    launcher.scripts["v1"] = { startMs: 500, stopMs: 500 };
    launcher.scripts["v2"] = { startMs: 500, stopMs: 500 };
    // The first processes have stopped at once, so replace them by ones that take their time.
    scenario.make("v1", "finishes");
    await scenario.pass(1.5);
    let slack = 0;
    const step = async (): Promise<void> => {
      const requests = Array.from({ length: count }, newRequest);
      for (const request of requests) router.submit(request);
      await clock.pass(250, 250);
      const where = `maxSurge ${maxSurge}, undo at ${undoStep}: ${scenario.numbers()}`;
      const alive = supervisor.status.processes.filter(({ state }) => state === "serving" || state === "draining");
      const lost = requests.filter(({ port }) => !alive.some(({ pid }) => pid === port));
      expect(lost, where).toEqual([]);
      for (const request of requests) router.finish(request);
      await clock.pass(250, 250);
      const { processes } = supervisor.status;
      const firsts = processes.filter(({ number, state }) => number === 1 && state === "serving");
      expect(firsts.length <= 1 && !processes.some(({ number, role }) => number === 1 && role), where).toBe(true);
      expect(launcher.peakCount, where).toBeLessThanOrEqual(count + maxSurge + slack);
      const routing = route();
      const ports = routing.kind === "forward" ? [...routing.ports, ...routing.overflow!] : [];
      expect(ports.length, where).toBeGreaterThanOrEqual(count - slack);
    };
    supervisor.want({ ...scenario.trial, step: "compare" });
    for (let at = 0; at < undoStep; at++) {
      if (at === 2) supervisor.want(scenario.trial);
      await step();
    }
    const hasSwitched = supervisor.status.trial?.step === "switch";
    // If the first of two slots is between its processes, a rollback leaves it without help, so it starts at once.
    if (count === 2 && maxSurge === 1 && supervisor.status.processes[0]!.state !== "serving") slack = 1;
    supervisor.want({ stored: scenario.v1 });
    const wanted = Array.from({ length: count }, (_, at) => `${at + 1}:v1`).join(" ");
    for (let at = 0; at < 40 && scenario.numbers() !== wanted; at++) await step();
    expect(scenario.numbers()).toBe(wanted);
    return hasSwitched;
  }

  test.for([...new Set([1, 2, Math.ceil(count / 2), count])])(
    "and maxSurge %i never doubles number 1, keeps the limit, and loses no request, whenever it is rolled back",
    async (maxSurge) => {
      for (let undoStep = 1; !(await run(maxSurge, undoStep)); undoStep++) expect(undoStep).toBeLessThan(40);
    },
  );
});

test("a switch ends although its standby has begun to fail", async () => {
  const { want, pass, make, trial, launcher, supervisor } = await beforeTrial({ count: 3, maxSurge: 2 });
  launcher.scripts["v2"] = { startMs: 10_000 };
  await want(trial, 15);
  make("v1", "fails");
  await pass(30);
  expect(supervisor.status.trial?.step).toBe("switch");
});

test("an outage that ends just at the switch does not cost the older pages their process", async () => {
  const { want, pass, make, trial, route } = await beforeTrial({ count: 1 });
  await want({ ...trial, step: "compare" }, 3);
  make("v1", "fails");
  await pass(10);
  await want(trial, 1);
  make("v1", "works");
  await pass(3);
  expect(route().pair).toMatchObject({ oldPorts: [1], newPorts: [2], share: 1 });
});

test.for(["start", "compare", "switch"] as const)(
  "the step %s is complete only when a verification can reach the new version alone",
  async (step) => {
    const { want, trial, supervisor, router } = await beforeTrial();
    await want({ ...trial, step, judging: { ...JUDGING, hasPreview: true } });
    expect(supervisor.status.trial?.step).toBe("fetch");
    vi.spyOn(router, "observed").mockReturnValue({ previewPort: 4_000 });
    expect(supervisor.status.trial).toMatchObject({ step, previewPort: 4_000 });
  },
);

describe.for(["compare", "switch"] as const)("at the step %s, a trial", (step) => {
  async function onTrial() {
    const scenario = await beforeTrial({ count: 1 });
    await scenario.want({ ...scenario.trial, step }, 3);
    return { ...scenario, status: () => scenario.supervisor.status.trial! };
  }

  test("outlasts an outage that fails the checks of both versions", async () => {
    const { make, pass, status } = await onTrial();
    make("v2", "fails");
    await pass(1);
    make("v1", "fails");
    await pass(30);
    for (const release of ["v1", "v2"]) make(release, "works");
    await pass(2);
    expect(status()).toMatchObject({ step, refusal: undefined });
  });

  test.for([
    ["v1", "v2"],
    ["v2", "v1"],
  ])("outlasts an outage that crashes %s and then %s, and lets neither start", async (releases) => {
    const { make, pass, status, launcher } = await onTrial();
    for (const release of releases) {
      launcher.scripts[release] = { behavior: "exits" };
      make(release, "exits");
      await pass(0.05);
    }
    await pass(30);
    for (const release of releases) launcher.scripts[release] = {};
    await pass(20);
    expect(status()).toMatchObject({ step, refusal: undefined });
  });

  test("is given up if it still does not start long after an outage", async () => {
    const { make, pass, status, launcher } = await onTrial();
    launcher.scripts["v2"] = { behavior: "exits" };
    for (const release of ["v1", "v2"]) make(release, "exits");
    await pass(90);
    expect(status().refusal).toBe("a process exited with code 1");
  });

  test("stands still after a crash of its own, and is given up 6 s later", async () => {
    const { make, pass, status, served } = await onTrial();
    make("v2", "exits");
    await pass(5.9);
    expect(status()).toMatchObject({ step: "fetch", refusal: undefined });
    await pass(0.2);
    expect([status().refusal, status().output, served()]).toEqual([
      "a process exited with code 1",
      ["last line of v2"],
      "v1",
    ]);
  });
});

test("a crash does not end a trial if the old version crashes often too", async () => {
  const { make, pass, want, trial, supervisor } = await beforeTrial({ count: 1 });
  for (let round = 0; round < 3; round++) {
    make("v1", "exits");
    await pass(5);
  }
  await want(trial, 20);
  make("v2", "exits");
  await pass(10);
  expect(supervisor.status.trial).toMatchObject({ step: "switch", refusal: undefined });
});

describe("a process that uses too much memory", () => {
  const MIB = 2 ** 20;
  async function leaking(need?: "pages") {
    const scenario = await beforeTrial({ count: 1, memoryBytesMax: 100 * MIB });
    scenario.launcher.scripts["v2"] = { memoryBytes: 50 * MIB };
    await scenario.want(scenario.trial, 5);
    await scenario.want(scenario.bake(need), 1);
    return { ...scenario, leaker: scenario.launcher.running.at(-1)! };
  }

  test.for([undefined, "pages"] as const)(
    "is replaced without a gap, and without blame; standby for %s",
    async (need) => {
      const { leaker, pass, served, supervisor } = await leaking(need);
      await pass(40);
      expect(supervisor.status.processes.at(-1)).toMatchObject({ pid: leaker.pid, memoryBytes: 50 * MIB });
      leaker.usedBytes = 500 * MIB;
      for (let tick = 0; tick < 100; tick++) {
        await pass(0.1);
        expect(served()).toBe("v2");
      }
      const { processes, refusal, isChanging } = supervisor.status;
      expect([leaker.isGone, refusal, isChanging]).toEqual([true, undefined, false]);
      const lastEnd = { reason: "used 500.0 MiB, more than the 100.0 MiB of max-memory" };
      expect(processes.at(-1)).toMatchObject({ state: "serving", restarts: 0, lastEnd });
    },
  );

  test("keeps serving while no replacement starts", async () => {
    const { leaker, pass, route, launcher } = await leaking();
    launcher.scripts["v2"] = { behavior: "exits" };
    leaker.usedBytes = 500 * MIB;
    await pass(120);
    expect(route()).toMatchObject({ ports: [leaker.port] });
    expect(launcher.started.length).toBeLessThan(15);
  });
});
