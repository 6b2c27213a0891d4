import type { Client } from "@dister/client";
import { DisterError } from "@dister/types";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { Feed, head, MemoryDisk, surroundings, version } from "../../test/rollout-samples.ts";
import type { Trial, TrialPolicy } from "../records/rollout.ts";
import { type Head, purged, type Version } from "../records/version.ts";
import { type LocalState, NO_LOCAL_STATE } from "./local-state.ts";
import { Reconciler, type ReconcilerOptions } from "./reconciler.ts";
import { StateKeeper } from "./state-keeper.ts";

const POLICY: TrialPolicy = {
  responseTimeoutMs: 5_000,
  failOn: ["429"],
  expect: [],
  hasCookies: true,
  pages: "most",
  hasPreview: false,
  anomalies: [],
};
const TCP = { settings: { processes: { web: { command: "server", protocol: "tcp" } } } } as const;
const EMPTY = { settings: { processes: {} } };
const FRESH = { head: undefined };
const worked = (one: Version) => ({ worked: [{ version: one, cwd: ".", directory: "/saved" }] });
const trial = (fields: Partial<Trial> = {}): Trial => ({
  version: version(3),
  headIndex: 7,
  steps: { own: "compare" },
  ...fields,
});

/** Starts a reconciler whose machine has saved the head 2. The cluster says nothing until the test calls `see`. */
function following(
  localState: Partial<LocalState> = {},
  options: Partial<ReconcilerOptions> = {},
  disk = new MemoryDisk(),
) {
  const parts = surroundings();
  const feed = new Feed<object>();
  const get = vi.fn(async (): Promise<unknown> => undefined);
  const client = { watchState: vi.fn(() => feed), kv: { list: () => [] }, services: { get, list: async () => [] } };
  const keeper = new StateKeeper(
    { ...parts, disk },
    { localState: { ...NO_LOCAL_STATE, head: head(2), ...localState } },
  );
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const hooks = { onChange: vi.fn(), onRefusal: vi.fn(), signal: stop.signal };
  const role = { service: "shop", id: "vm1", type: "web", overrides: {}, startId: "own", protocol: "http" } as const;
  const reconciler = new Reconciler({ ...parts, client: client as unknown as Client }, keeper, {
    ...role,
    ...hooks,
    ...options,
  });
  const pass = (ms: number) => parts.clock.pass(ms, Math.min(ms, 100));
  const see = async (seen: Head | undefined, tried?: Trial, createIndex = 7) => {
    const entries = new Map<string, object>();
    if (seen) entries.set("@deploy/shop/now/head", { value: JSON.stringify(seen), createIndex, modifyIndex: 7 });
    if (tried) entries.set("@deploy/shop/now/trial", { value: JSON.stringify(tried), lease: 1 });
    feed.push({ entries });
    await pass(1);
  };
  return { ...parts, ...hooks, reconciler, keeper, disk, feed, client, stop, pass, see };
}

describe("at its start, a machine", () => {
  test("waits half a second for the cluster, and then takes its saved version and count", async () => {
    const { reconciler, pass, onChange, lines } = following({ counts: { web: 3 } });
    await pass(500);
    expect(reconciler.wanted).toBeUndefined();
    await pass(100);
    expect(reconciler.wanted).toMatchObject({ stored: { id: "run2" }, count: 3 });
    expect([onChange.mock.calls.length, lines]).toEqual([1, [expect.stringContaining("saved version")]]);
  });

  test("takes the cluster's version as soon as it sees it, with the count of its command line", async () => {
    const { reconciler, see, pass, lines } = following({}, { overrides: { count: 0 } });
    await see(head(3));
    expect([reconciler.wanted, reconciler.headIndex]).toMatchObject([{ stored: { id: "run3" }, count: 0 }, 7]);
    await pass(1_000);
    expect(lines).toEqual([]);
  });

  test("tells each head that it sees, and cancels its calls when it stops", async () => {
    const { client, see, onChange, signal } = following(FRESH);
    await see(head(2));
    onChange.mockClear();
    await see(head(3));
    expect(onChange).toHaveBeenCalledOnce();
    expect(client.watchState.mock.calls).toEqual([[{ prefix: "@deploy/shop/now/" }, { signal }]]);
    expect(client.services.get.mock.calls).toEqual([["shop", { signal, consistency: "local" }]]);
  });

  test("asks about the other instances only if it is fresh, and then says that it waits", async () => {
    const known = following();
    await known.see(head(2));
    const fresh = following(FRESH);
    await fresh.pass(600);
    expect([known.client.services.get.mock.calls, fresh.lines]).toEqual([[], [expect.stringContaining("waiting for")]]);
  });

  test("applies a waiting order before it looks at the cluster", async () => {
    const disk = new MemoryDisk();
    disk.order = { id: "local", version: version(1) };
    const { reconciler, see } = following({}, {}, disk);
    await see(head(3));
    expect(reconciler.wanted?.stored.id).toBe("run1");
  });

  test("does nothing more once it is stopped", async () => {
    const disk = new MemoryDisk();
    disk.order = { id: "local", version: version(1) };
    const { stop, pass, lines, onChange } = following({}, {}, disk);
    stop.abort();
    await pass(1_000);
    expect([lines, onChange.mock.calls]).toEqual([[], []]);
  });

  test.for<[string, Version, string | undefined]>([
    ["the last version that has worked", version(1), "/saved"],
    ["a version without its process type", version(1, EMPTY), "/saved"],
    ["no purged version", purged(version(1)), undefined],
    ["no version with another protocol", version(1, TCP), undefined],
  ])("can fall back on %s", ([, last, directory]) => {
    const { reconciler } = following({ ...FRESH, ...worked(last) });
    expect([reconciler.saved?.directory, reconciler.isFresh]).toEqual([directory, false]);
  });
});

describe("a fresh machine", () => {
  test.for([
    ["an outage", new DisterError("DISTER_ERR_NO_LEADER"), 0],
    ["a refusal", new Error("denied"), 3],
  ] as const)("saves and starts nothing while %s hides the other instances", async ([, error, refusals]) => {
    const { reconciler, keeper, client, see, pass, lines, onRefusal } = following(FRESH);
    client.services.get.mockRejectedValue(error);
    await see(head(2));
    await see(head(3));
    await pass(2_500);
    expect([reconciler.wanted, keeper.localState.head]).toEqual([undefined, undefined]);
    expect([lines, onRefusal.mock.calls.length]).toEqual([[expect.stringContaining(error.message)], refusals]);
    client.services.get.mockResolvedValue(undefined);
    await pass(1_000);
    expect(reconciler.wanted?.stored.id).toBe("run3");
    expect(client.services.get).toHaveBeenLastCalledWith("shop", expect.objectContaining({ consistency: "local" }));
  });

  test("takes an error after its stop for no refusal", async () => {
    const { client, see, stop, onRefusal, lines } = following(FRESH);
    client.services.get.mockImplementation(async () => {
      stop.abort();
      throw new Error("aborted");
    });
    await see(head(2));
    expect([onRefusal.mock.calls, lines]).toEqual([[], []]);
  });
});

test("a watch that is refused is reported and repeated after 30 s, unless the machine has stopped", async () => {
  const { feed, client, clock, stop, lines, onRefusal } = following();
  feed.push(new Error("denied"));
  await clock.pass(30_000, 1_000);
  expect(client.watchState).toHaveBeenCalledTimes(1);
  await clock.pass(1_000, 1_000);
  expect(client.watchState).toHaveBeenCalledTimes(2);
  stop.abort();
  feed.push(new Error("aborted"));
  await clock.pass(10);
  expect([onRefusal.mock.calls, lines[0]]).toEqual([[[new Error("denied")]], expect.stringContaining("denied")]);
});

test.for<[string, Head | undefined, number, string | undefined, number | undefined]>([
  ["is behind", head(1), 7, undefined, undefined],
  ["has another history", head(3, { history: "other" }), 7, "has v3 (#3)", 7],
  ["was restored", head(1), 1, "was restored to v1 (#1)", 7],
  ["is empty", undefined, 7, "has no version", 0],
])("a machine keeps its version and joins no trial if the cluster %s", async ([, seen, createIndex, text, index]) => {
  const { reconciler, see } = following();
  await see(seen, trial(), createIndex);
  expect([reconciler.current.number, reconciler.trial, reconciler.headIndex]).toEqual([2, undefined, index]);
  expect(reconciler.drift).toBe(text && `keeps v2 (#2), but the cluster ${text}`);
});

describe("a trial", () => {
  test("is wanted only by the instances that it has chosen, with the rules for the canary", async () => {
    const { reconciler, see } = following();
    await see(head(2), trial({ steps: { other: "switch" } }));
    expect(reconciler.wanted?.trial).toBeUndefined();
    await see(head(2), trial());
    expect([reconciler.wanted?.step, reconciler.wanted?.judging]).toEqual(["compare", undefined]);
    await see(head(2), trial({ judging: POLICY }));
    expect(reconciler.wanted).toMatchObject({
      stored: { id: "run2" },
      trial: { id: "run3", problem: undefined },
      step: "compare",
      judging: { id: "run3", failOn: POLICY.failOn, isMarking: true, unmarkedPages: "old" },
    });
  });

  test("has no canary rules for an instance that does not speak HTTP", async () => {
    const { reconciler, see } = following({}, { protocol: "tcp" });
    await see(head(2), trial({ judging: POLICY }));
    expect([reconciler.wanted?.step, reconciler.wanted?.judging]).toEqual(["compare", undefined]);
  });

  test.for<[string, Partial<LocalState>, Version]>([
    ["rolled back", { rolledBack: "run3" }, version(3)],
    ["changes the protocol", {}, version(3, TCP)],
    ["only one process", {}, version(3, { settings: { processes: { web: { command: "x", port: 80 } } } })],
  ])("is refused with the reason %j", async ([problem, localState, tried]) => {
    const { reconciler, see } = following(localState, { overrides: { count: 2 } });
    await see(head(2), trial({ version: tried }));
    expect([reconciler.wanted?.trial?.problem, reconciler.otherProtocol]).toEqual([
      expect.stringContaining(problem),
      undefined,
    ]);
  });

  test("decides the protocol of a process type that the stored version lacks", async () => {
    const { reconciler, see } = following();
    await see(head(3, { current: version(3, EMPTY) }), trial({ version: version(4, TCP) }));
    expect(reconciler.otherProtocol).toBe("tcp");
  });

  test.for([
    ["compare", "fetch"],
    ["switch", "switch"],
  ] as const)("at the step %s is at %s while the cluster is lost", async ([step, expected]) => {
    const { reconciler, see, onChange } = following();
    await see(head(2), trial({ steps: { own: step } }));
    onChange.mockClear();
    reconciler.isCutOff = false;
    reconciler.isCutOff = true;
    expect([reconciler.wanted?.step, onChange.mock.calls.length]).toEqual([expected, 1]);
  });
});

test("a spec keeps its object of variables, and can be saved as proven, until it is forgotten", async () => {
  const { reconciler, keeper, see } = following();
  await see(head(2));
  const old = reconciler.wanted!.stored;
  await see(head(3), trial({ version: version(4) }));
  const { stored, trial: tried } = reconciler.wanted!;
  expect(tried?.variables).toEqual({ KEY: "secret", RELEASE: "v4" });
  reconciler.forgetExcept(["run4"]);
  expect(reconciler.wanted?.trial?.variables).toBe(tried!.variables);
  reconciler.forgetExcept(["run4"]);
  for (const spec of [old, stored, tried!]) reconciler.noteProven({ ...spec, directory: "/real" });
  expect(keeper.localState.worked).toEqual(
    [4, 3].map((number) => ({ version: version(number), cwd: ".", directory: "/real" })),
  );
});

test("an order is applied once, voids the last outcome, and is removed when its effect is saved", async () => {
  const { reconciler, keeper, disk, see, pass, onChange, lines } = following();
  await see(head(2));
  await pass(700);
  keeper.update({ outcome: { runId: "run2", result: "done" } });
  onChange.mockClear();
  disk.isFull = true;
  disk.order = { id: "local", version: version(1) };
  await pass(500);
  expect([reconciler.current.number, keeper.state.outcome]).toEqual([1, undefined]);
  expect(lines).toContainEqual(expect.stringContaining("asks for v1 (#1)"));
  await pass(2_000);
  expect([disk.order?.id, onChange.mock.calls.length]).toEqual(["local", 1]);
  disk.isFull = false;
  await pass(2_000);
  expect(disk.order).toBeUndefined();
});
