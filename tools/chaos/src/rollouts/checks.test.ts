import { expect, test } from "vitest";
import { progressViolations, rolloutViolations } from "./checks.ts";
import { type Evidence, type Harm, NEVER_MS, type ProgramEvent } from "./evidence.ts";

const NONE: Evidence = { programs: [], instances: [], stored: [], trials: [], outages: [], rollouts: [] };

/** The events of a process whose id starts with the name of its member. */
function life(service: string, id: string, name: string, [fromMs, toMs]: readonly number[]): ProgramEvent[] {
  const own = { member: id[0]!, service, instance: id[0]!, id };
  const setting = { NAME: name };
  return [
    { ...own, atMs: fromMs!, type: "value", setting },
    { ...own, atMs: fromMs!, type: "serving" },
    ...(toMs === undefined ? [] : [{ ...own, atMs: toMs, type: "ending" } as const]),
  ];
}

/** A slot that has had a request, and does not serve between two times. */
function gap(service: string, slot: string, [fromMs, toMs]: readonly number[]): ProgramEvent[] {
  const old = life(service, `${slot}.1`, "old", [0, fromMs!]);
  return [...old, { ...old[1]!, type: "request" }, ...life(service, `${slot}.2`, "new", [toMs!])];
}

const overlap = [...gap("fixed", "a", [10, 20]), ...gap("fixed", "b", [15, 25])];
const store = (atMs: number, ...names: string[]) =>
  names.map((name) => ({ atMs, service: "fixed", name, isRollback: false }));
const ended = (code: number | null) => [{ service: "free", name: "new", harm: undefined, endMs: 0, code }];
const drained = (["serving", "ending"] as const).map((type, atMs) => ({ atMs, member: "a", type }));

/** A rollout that is rolled back at 100 ms. Each id is a process of its value, at an instance that was healthy. */
function failedRollout(
  harm: Harm | undefined,
  ids: readonly string[],
  { service = "free", requested = [] as string[], hasSwitched = false, trialEndMs = 100, lifeMs = [10, 110] } = {},
) {
  const programs = ids.flatMap((id): ProgramEvent[] => {
    const events = life(service, id, "bad", lifeMs);
    const requests = requested.includes(id) ? [{ ...events[1]!, type: "request" } as const] : [];
    return [...life(service, `${id}0`, "old", [0]), ...events, ...requests];
  });
  return {
    programs,
    instances: ids.map((id) => ({ atMs: 0, member: id[0]!, type: "serving" as const })),
    trials: [{ service, name: "bad", fromMs: 5, toMs: trialEndMs, hasSwitched }],
    rollouts: [{ service, name: "bad", harm, endMs: 100, code: null }],
  };
}

/** The old process of slot 1 ends at 10 ms, and the next serves at 30 ms. Slot 2 has an old process, and the canary of a trial. */
function abortedSwitch({ canaryMs = [5, 15], standbyMs = [0], hasSwitched = true, trialEndMs = 12 }) {
  const second = [...life("free", "a/2.3", "old", standbyMs), ...life("free", "a/2.4", "new", canaryMs)];
  return {
    programs: [...gap("free", "a/1", [10, 30]), ...second],
    trials: [{ service: "free", name: "new", fromMs: -9_000, toMs: trialEndMs, hasSwitched }],
  };
}

const two = ["a.1", "b.1"];
const switched = failedRollout("error-later", two, { service: "fixed", hasSwitched: true });
const failedAt = (atMs: number) => [...switched.instances, { atMs, member: "a", type: "failed" } as const];
const lateCanary = failedRollout(undefined, ["a.1"], { lifeMs: [10, 9_000] });
const lateTrial = failedRollout(undefined, [], { trialEndMs: 15_000 });
const lateReturn = failedRollout(undefined, ["a.1"], { hasSwitched: true, lifeMs: [10, 21_000] });
const outage = (member: string, toMs = 3_000) => [{ member, fromMs: 50, toMs }];
const [start] = life("released", "a.1", "new", [0]);
const rollback = (atMs: number, name: string) => ({ atMs, service: "fixed", name, isRollback: true });
const rolledBack = [...store(0, "old", "new"), rollback(50, "old")];
/** A new member starts with the earlier value, and then with the one that was rolled back. */
const oldThenNew = (id: string, atMs = 70) => [
  ...life("fixed", "a.1", "old", [60]),
  ...life("fixed", id, "new", [atMs]),
];
const backAndForth = (id: string) => [...life("fixed", "a.0", "new", [0, 55]), ...oldThenNew(id)];
const lateStart = { stored: rolledBack, programs: oldThenNew("a.2", 5_000) };
const afterCrash = backAndForth("a.2").map((event) => (event.id === "a.2" ? { ...event, member: "a2" } : event));

test.each<[string, Partial<Evidence>, string?]>([
  ["a crash of two processes of one instance", failedRollout("crash", ["a/1.1", "a/2.2"])],
  ["a crash at two instances", failedRollout("crash", two), "its stage"],
  ["a later crash of two canaries, one with requests", failedRollout("crash-later", two, { requested: ["a.1"] })],
  ["a later crash of two canaries with requests", failedRollout("crash-later", two, { requested: two }), "its stage"],
  ["a harmful value at two fixed ports", switched, "its stage"],
  ["a harmful value at a healthy and a broken instance", { ...switched, instances: failedAt(2) }],
  ["a harmful value that itself breaks one of two instances", { ...switched, instances: failedAt(20) }, "its stage"],
  ["failed requests at all canaries", failedRollout("some-errors", two, { requested: two })],
  ["a switch despite failed requests", failedRollout("some-errors", two, { hasSwitched: true }), "its comparison"],
  ["a start after a failed fetch", failedRollout("broken-fetch", ["a.1"]), "failed fetch"],
  ["a stored harmful value", { ...failedRollout("broken-fetch", []), stored: store(1, "bad") }, "is stored"],
  ["an incomplete directory", { programs: [start!, { ...start!, type: "incomplete" }] }, "incomplete directory"],
  ["a canary that never ends", failedRollout(undefined, ["a.1"], { lifeMs: [10] }), "outlived the trial"],
  ["a canary that ends late", lateCanary, "outlived the trial"],
  ["a canary whose value is stored", { ...lateCanary, stored: store(100, "bad") }],
  ["a late canary of a paused instance", { ...lateCanary, outages: outage("a") }],
  ["a late canary of a killed instance", { ...lateCanary, outages: outage("a", NEVER_MS) }, "outlived the trial"],
  ["a late canary without the cluster", { ...lateCanary, outages: outage("nodes") }, "outlived the trial"],
  ["a late return after a switch", lateReturn, "outlived the trial"],
  ["a late return without the agent", { ...lateReturn, outages: outage("agent") }],
  ["a trial that ends late", lateTrial, "outlived its rollout"],
  ["a trial that ends late without the cluster", { ...lateTrial, outages: outage("nodes") }],
  ["a replacement without a gap", { programs: gap("free", "a", [20, 10]) }],
  ["a gap with free ports", { programs: gap("free", "a", [10, 20]) }, "by their own logs"],
  [
    "a gap before the first request of a slot",
    { programs: gap("free", "a", [10, 20]).filter(({ type }) => type !== "request") },
  ],
  [
    "a gap after a successor without requests",
    { programs: [...gap("free", "a", [10, 40]), ...life("free", "a.3", "next", [5, 20])] },
    "own logs",
  ],
  [
    "a gap beside a serving process",
    { programs: [...gap("free", "a/1", [10, 20]), ...life("free", "a/2.3", "old", [0])] },
    "own logs",
  ],
  [
    "a gap in which an old and a new process of another slot serve",
    { programs: [...gap("free", "a/1", [10, 20]), ...gap("free", "a/2", [30, 5])] },
  ],
  [
    "a gap whose stand-in ends too early",
    { programs: [...gap("free", "a/1", [10, 20]), ...gap("free", "a/2", [15, 5])] },
    "own logs",
  ],
  ["a rollback while a standby serves for the first slot", abortedSwitch({})],
  ["such a rollback whose canary ends before the gap", abortedSwitch({ canaryMs: [5, 8] })],
  ["a gap at a rollback before the switch", abortedSwitch({ hasSwitched: false }), "own logs"],
  ["a gap long after a rollback", abortedSwitch({ trialEndMs: -5_000 }), "own logs"],
  ["a gap whose standby ends in place of the canary", abortedSwitch({ standbyMs: [0, 15], canaryMs: [5] }), "own logs"],
  ["a drain with free ports", { programs: life("free", "a.1", "old", [0]), instances: drained }, "by a watch"],
  ["one fixed port after the other", { programs: [...gap("fixed", "a", [10, 20]), ...gap("fixed", "b", [21, 25])] }],
  ["two fixed ports at once", { programs: overlap }, "more than one stage"],
  ["two after a plain write", { programs: overlap, stored: store(5, "old", "new") }],
  ["two before a plain write", { programs: overlap, stored: store(30, "old", "new") }, "more than one stage"],
  ["two, of which one was paused", { programs: overlap, outages: [{ member: "a", fromMs: 12, toMs: 14 }] }],
  ["two, of which one had failed", { programs: overlap, instances: [{ atMs: 8, member: "a", type: "failed" }] }],
  ["code 0 without the value", { rollouts: ended(0) }, "is not stored"],
  ["code 11 with the value", { rollouts: ended(11), stored: store(1, "new") }, "value is stored"],
  ["a return to a value that was rolled back", { stored: rolledBack, programs: backAndForth("a.2") }, "has returned"],
  ["a machine that has not seen a rollback yet", { stored: rolledBack, programs: backAndForth("b.2") }],
  ["a new member that goes from its saved value to the next one", { stored: rolledBack, programs: oldThenNew("a.2") }],
  ["a new member that does so long after the rollback", lateStart, "has returned"],
  ["a new member that does so after a fault of the nodes", { ...lateStart, outages: outage("nodes") }],
  ["a return after a crash", { stored: rolledBack, programs: afterCrash }, "has returned"],
  ["a return after a crash with a full disk", { stored: rolledBack, programs: afterCrash, outages: outage("disk") }],
  ["a second rollback that stores a version", { stored: [...rolledBack, rollback(60, "older")] }, "repeated rollback"],
  ["an unknown outcome", { rollouts: [...ended(5), ...ended(null)], stored: store(1, "new") }],
])("the checks of rollouts evaluate %s", (_name, { programs = [], ...rest }, violation) => {
  const evidence = { ...NONE, ...rest, programs: programs.toSorted((a, b) => a.atMs - b.atMs) };
  expect(rolloutViolations(evidence)).toEqual(violation ? [expect.stringContaining(violation)] : []);
});

test.each([
  [9, 1, 0],
  [8, 2, 1],
  [0, 0, 1],
])("%i finished and %i failed good rollouts are %i violations of progress", (doneCount, failedCount, expected) => {
  const codes = [...Array<number>(doneCount).fill(0), ...Array<number>(failedCount).fill(11)];
  expect(progressViolations({ rollouts: codes.flatMap(ended) })).toHaveLength(expected);
});
