import { describe, expect, test } from "vitest";
import { PROGRAM } from "../../test/stage.ts";
import type { ProcessSpec } from "./program.ts";
import type { VersionState } from "./version-state.ts";
import { type DesiredState, Versions } from "./versions.ts";

const CRASH = { reason: "it crashed" };

function version(id: string, more: Partial<ProcessSpec> = {}): ProcessSpec {
  return { id, label: id, program: PROGRAM, variables: {}, ...more };
}

/** Starts with the stored and saved version `v1`. Each fetch succeeds at once. */
function setUp(saved = version("v1")) {
  const versions = new Versions(saved);
  const want = (wanted: DesiredState): void => {
    versions.update(wanted);
    for (const one of versions.unfetched(0)) one.markFetched();
  };
  const store = (id: string, more?: Partial<ProcessSpec>): VersionState => {
    want({ stored: version(id, more) });
    return versions.stored!;
  };
  const tryOut = (id: string, more?: Partial<ProcessSpec>): VersionState => {
    want({ stored: saved, trial: version(id, more) });
    return versions.trial!.version;
  };
  want({ stored: saved });
  const targetId = (nowMs = 0) => versions.target(nowMs)?.spec.id;
  return { versions, want, store, tryOut, targetId, fallbackId: () => versions.fallback?.spec.id };
}

describe("a stored version", () => {
  test.for([
    { kind: "an ordinary program", maxSurge: 1, isFetched: true, lastSeconds: 600 },
    { kind: "an exclusive program", maxSurge: 0, isFetched: true, lastSeconds: 86_400 },
    { kind: "the fetch of an exclusive program", maxSurge: 0, isFetched: false, lastSeconds: 600 },
  ])("waits twice as long after each failure of $kind, up to $lastSeconds s", (row) => {
    const { versions } = setUp();
    versions.update({ stored: version("v2", { program: { ...PROGRAM, maxSurge: row.maxSurge } }) });
    const v2 = versions.stored!;
    if (row.isFetched) v2.markFetched();
    const seconds = Array.from({ length: 15 }, () => {
      versions.refuse(v2, CRASH, 7_000);
      return (v2.retryAtMs - 7_000) / 1_000;
    });
    expect([...seconds.slice(0, 3), seconds.at(-1)]).toEqual([15, 30, 60, row.lastSeconds]);
  });

  test("keeps its delay when further processes fail, or when it arrives again", () => {
    const { versions, store, targetId } = setUp();
    const v2 = store("v2");
    expect([versions.fail(v2, CRASH, 0), versions.fail(v2, CRASH, 14_999)]).toEqual([true, false]);
    expect(store("v2").refusal).toEqual(CRASH);
    expect([targetId(14_999), targetId(15_000)]).toEqual(["v1", "v2"]);
    expect(versions.fail(v2, CRASH, 15_000)).toBe(true);
  });

  test("is judged afresh when its problem comes or goes", () => {
    const { store, targetId } = setUp();
    store("v2");
    expect([store("v2", { problem: "wrong" }).refusal, targetId()]).toEqual([{ reason: "wrong" }, "v1"]);
    expect([store("v2").refusal, targetId()]).toEqual([undefined, "v2"]);
  });

  test("is not proven by arriving again", () => {
    const { versions, store, fallbackId } = setUp();
    versions.pass(store("v2"));
    versions.pass(store("v2"));
    expect(fallbackId()).toBe("v1");
  });

  test("is ready at once when it was refused and is then proven", () => {
    const { versions, store } = setUp();
    const v2 = store("v2");
    versions.refuse(v2, CRASH, 0);
    versions.prove(v2);
    expect(versions.fallback).toMatchObject({ refusal: undefined, retryAtMs: 0 });
  });

  test("that was replaced before it passed is neither refused nor proven", () => {
    const { versions, store, fallbackId } = setUp();
    const v2 = store("v2");
    store("v3");
    versions.prove(v2);
    expect([versions.fail(v2, CRASH, 0), fallbackId()]).toEqual([false, "v1"]);
  });

  test("is proven as soon as it passes if the fallback runs no process", () => {
    const { versions, store, fallbackId } = setUp(version("v1", { program: { ...PROGRAM, command: [] } }));
    versions.pass(store("v2"));
    expect(fallbackId()).toBe("v2");
  });
});

describe("a version that has passed, and whose successor is broken", () => {
  function setUpUnproven() {
    const parts = setUp();
    const v2 = parts.store("v2");
    parts.versions.pass(v2);
    parts.store("v3", { problem: "wrong" });
    return { ...parts, v2 };
  }

  test("is given up for good at its third failure", () => {
    const { versions, v2, targetId } = setUpUnproven();
    expect(targetId()).toBe("v2");
    expect([1, 2, 3].map(() => versions.fail(v2, CRASH, 0))).toEqual([false, false, true]);
    expect(targetId(1e9)).toBe("v1");
  });

  test("can still become the fallback", () => {
    const { versions, v2, fallbackId } = setUpUnproven();
    versions.prove(v2);
    expect(fallbackId()).toBe("v2");
  });

  test("is recognized when it is stored again", () => {
    const { store, v2 } = setUpUnproven();
    expect(store("v2")).toBe(v2);
  });

  test("stays ahead of the fallback when a process of the fallback passes", () => {
    const { versions, store, targetId } = setUpUnproven();
    versions.pass(store("v1"));
    store("v4", { problem: "wrong" });
    expect(targetId()).toBe("v2");
  });

  test("is forgotten at a rollback", () => {
    const { store, targetId } = setUpUnproven();
    store("v1", { isRollback: true });
    store("v4", { problem: "wrong" });
    expect(targetId()).toBe("v1");
  });
});

describe("a rollback", () => {
  test("stays a rollback when the same id arrives again as an ordinary version", () => {
    const { versions, store, fallbackId } = setUp();
    store("v0", { isRollback: true });
    const v0 = store("v0", { label: "#7" });
    expect([v0.spec.label, v0.spec.isRollback]).toEqual(["#7", true]);
    versions.pass(v0);
    expect(fallbackId()).toBe("v0");
  });

  test("is an ordinary version when it is stored again after another one", () => {
    const { store } = setUp();
    expect(store("v1", { isRollback: true }).spec.isRollback).toBe(true);
    store("v2");
    expect(store("v1").spec.isRollback).toBeFalsy();
  });

  test.for([
    { state: "has passed", hasPassed: true, isRefused: false, fallback: "v2" },
    { state: "has not passed", hasPassed: false, isRefused: false, fallback: "v1" },
    { state: "is refused", hasPassed: true, isRefused: true, fallback: "v1" },
  ])("to a version that $state leaves $fallback as the fallback", ({ hasPassed, isRefused, fallback }) => {
    const { versions, store, fallbackId } = setUp();
    const v2 = store("v2");
    if (hasPassed) versions.pass(v2);
    if (isRefused) versions.refuse(v2, CRASH, 0);
    store("v2", { isRollback: true });
    expect(fallbackId()).toBe(fallback);
  });
});

describe("a trial", () => {
  test("that is stored before it has passed is an ordinary version, which is tried again after a failure", () => {
    const { versions, store, tryOut, targetId, fallbackId } = setUp();
    const trial = tryOut("v2");
    expect([store("v2") === trial, fallbackId()]).toEqual([true, "v1"]);
    versions.fail(trial, CRASH, 0);
    expect(targetId(15_000)).toBe("v2");
  });

  test("is never fallen back on, even if it has passed", () => {
    const { versions, store, tryOut, targetId } = setUp();
    const trial = tryOut("v2");
    versions.pass(trial);
    versions.prove(trial);
    store("v3", { problem: "wrong" });
    expect(targetId()).toBe("v1");
  });

  test("is judged afresh when its id or its problem changes", () => {
    const { tryOut, targetId } = setUp();
    tryOut("v2", { problem: "wrong" });
    expect(targetId()).toBe("v1");
    tryOut("v2");
    expect(targetId()).toBe("v2");
    tryOut("v3");
    expect(targetId()).toBe("v3");
  });

  test("goes to the switch when no step is named", () => {
    const { versions, want, tryOut } = setUp();
    want({ stored: version("v1"), trial: version("v2"), step: "start" });
    tryOut("v2");
    expect(versions.trial).toMatchObject({ step: "switch" });
  });
});

test("a version returns from its backoff to the phase in which it has failed, and a trial is abandoned", () => {
  const { versions, store, tryOut } = setUp();
  versions.update({ stored: version("v2") });
  const phases = [versions.stored!, store("v3"), tryOut("v4")].map((one) => {
    versions.refuse(one, CRASH, 0);
    return `${one.phaseAt(14_999)}, ${one.phaseAt(15_000)}`;
  });
  expect(phases).toEqual(["backoff, unfetched", "backoff, runnable", "abandoned, abandoned"]);
});

test("the saved version is never given up", () => {
  const { versions } = setUp();
  expect([1, 2, 3, 4].some(() => versions.fail(versions.stored!, CRASH, 0))).toBe(false);
});

test("each needed version is fetched once, and a failed fetch of the saved version waits for its retry", () => {
  const versions = new Versions(version("v1"));
  const unfetched = (nowMs: number) => versions.unfetched(nowMs).map(({ spec }) => spec.id);
  versions.update({ stored: version("v1") });
  expect(unfetched(0)).toEqual(["v1"]);
  versions.update({ stored: version("v2"), trial: version("v3") });
  versions.refuse(versions.fallback!, CRASH, 0);
  expect([unfetched(14_999), unfetched(15_000)]).toEqual([
    ["v3", "v2"],
    ["v3", "v2", "v1"],
  ]);
  expect([versions.target(0), versions.retryTimesMs]).toEqual([undefined, [0, 15_000]]);
});

test("a refused version runs while the saved one is not fetched", () => {
  const versions = new Versions(version("v1"));
  versions.update({ stored: version("v2") });
  versions.stored!.markFetched();
  versions.fail(versions.stored!, CRASH, 0);
  expect(versions.target(0)).toBe(versions.stored);
});

test("a saved version without processes is the target while the stored one is not fetched", () => {
  const { versions, targetId } = setUp(version("v1", { program: { ...PROGRAM, command: [] } }));
  versions.update({ stored: version("v2") });
  expect(targetId()).toBe("v1");
});

test("a saved version whose fetch has failed is fetched at once when it is stored again", () => {
  const versions = new Versions(version("v1"));
  versions.refuse(versions.fallback!, CRASH, 0);
  versions.update({ stored: version("v1") });
  expect(versions.unfetched(0)).toEqual([versions.stored]);
});
