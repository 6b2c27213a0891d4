// `rollbackLocally` and the state files, on a real disk. The test plays the part of `dister run`.

import { AsyncLocalStorage } from "node:async_hooks";
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "@dister/testing/internal";
import { expect, onTestFinished, test, vi } from "vitest";
import { head as headAt } from "../../test/rollout-samples.ts";
import type { RollbackResult } from "../changes/rollback.ts";
import { NO_VERSION } from "../records/version.ts";
import { planLocalRollback, rollbackLocally } from "./local-rollback.ts";
import { afterOrder, type LocalState, NO_LOCAL_STATE } from "./local-state.ts";
import { openState, readState, statePath } from "./state-files.ts";
import type { Outcome } from "./state-keeper.ts";

const version = (number: number) => ({
  ...NO_VERSION,
  number,
  runId: `run${number}`,
  release: `v${number}`,
  at: new Date(number).toISOString(),
});

function machine() {
  const directory = mkdtempSync(join(tmpdir(), "dister-state-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  /** Saves the state of a `dister run` whose current version has a number. */
  const save = async (service: string, type: string, number: number, name?: string) => {
    const path = statePath(directory, { service, type, name });
    const keeper = openState(path, () => {});
    const head = {
      history: "h",
      revision: number,
      supersedes: [],
      current: version(number),
      previous: version(number - 1),
    };
    keeper.update({ localState: { ...NO_LOCAL_STATE, head } });
    await until(() => keeper.isSaved);
    const obey = async (result: string): Promise<void> => {
      await until(async () => (await keeper.disk.readOrder()) !== undefined);
      const order = (await keeper.disk.readOrder())!;
      keeper.update({
        localState: afterOrder(keeper.localState, order),
        outcome: { runId: order.version.runId, result },
      });
      await keeper.close();
      await keeper.disk.removeOrder(order.id);
    };
    return { path, keeper, obey };
  };
  return { directory, save };
}

test("all process types go to the version that the best informed one chooses, and no other service does", async () => {
  const { directory, save } = machine();
  const web = await save("shop", "web", 2);
  const mailer = await save("shop", "mailer", 3);
  const other = await save("shop-db", "web", 9);
  const [{ plan, following }] = await Promise.all([
    rollbackLocally("shop", { directories: [directory] }),
    web.obey("done"),
    mailer.obey("cannot run v2"),
  ]);
  expect(plan.version).toMatchObject({ release: "v2", kind: "rollback", restores: 2 });
  expect(following).toEqual({ followed: ["web"], waiting: [], behind: [{ name: "mailer", reason: "cannot run v2" }] });
  expect(await other.keeper.disk.readOrder()).toBeUndefined();
  expect(statSync(web.path).mode & 0o777).toBe(0o600);
});

test("an order that nobody has taken yet counts, so that a repeated command goes no further", async () => {
  const { directory, save } = machine();
  await save("shop", "web", 3);
  const options = { directories: [directory], signal: AbortSignal.abort() };
  expect((await rollbackLocally("shop", { ...options, dryRun: true })).following).toBeUndefined();
  expect(readdirSync(directory)).toEqual(["shop.json"]);
  expect((await rollbackLocally("shop", options)).following?.behind).toHaveLength(1);
  expect((await rollbackLocally("shop", options)).plan).toEqual({
    service: "shop",
    before: expect.objectContaining({ release: "v2" }),
  });
});

test("a version that the machine has not saved is refused with those that it has", async () => {
  const { directory, save } = machine();
  await expect(rollbackLocally("shop", { directories: [directory, join(directory, "missing")] })).rejects.toThrow(
    "no dister run has saved",
  );
  await save("shop", "web", 3);
  await expect(rollbackLocally("shop", { directories: [directory], to: 1 })).rejects.toThrow(
    "this machine has saved v2 (#2), v3 (#3)",
  );
});

test("a damaged state counts as empty, and neither a state nor an order that others can write is used", async () => {
  const { directory, save } = machine();
  const { path, keeper } = await save("shop", "web", 3);
  await rollbackLocally("shop", { directories: [directory], signal: AbortSignal.abort() });
  await keeper.disk.removeOrder("an earlier order");
  expect(await keeper.disk.readOrder()).toBeDefined();
  const lines: string[] = [];
  writeFileSync(path, '{"format":1,"localState":{"worked":1}}');
  expect([readState(path, (line) => lines.push(line)), lines]).toEqual([
    {},
    [expect.stringContaining("it is damaged")],
  ]);
  chmodSync(directory, 0o777);
  expect(() => readState(path, () => {})).toThrow("every user can write");
  expect(await keeper.disk.readOrder()).toBeUndefined();
});

const STAMP = { id: "order", author: "alice", message: "why", at: new Date(9).toISOString() };

function savedLocalState(fields: Partial<LocalState> = {}): LocalState {
  const worked = [version(3), version(1), NO_VERSION].map((one) => ({ version: one, cwd: "." }));
  return { counts: {}, head: headAt(4, { current: version(4), previous: version(2) }), worked, ...fields };
}

test("a machine can go back to each version that it has saved, in the name of whoever asks", () => {
  const { id, ...stamp } = STAMP;
  const restored = { ...version(1), ...stamp, kind: "rollback", restores: 1 };
  expect(planLocalRollback("shop", savedLocalState(), { to: 1 }, STAMP)).toMatchObject({
    plan: {
      service: "shop",
      before: version(4),
      version: restored,
      changes: { release: { before: "v4", after: "v1" } },
    },
    order: { id, version: restored },
  });
  expect(() => planLocalRollback("shop", savedLocalState(), { to: 0 }, STAMP)).toThrow(
    "saved v1 (#1), v2 (#2), v3 (#3), v4 (#4)",
  );
  expect(() => planLocalRollback("shop", NO_LOCAL_STATE, {}, STAMP)).toThrow("has saved no version");
});

test("an earlier release with today's variables runs under the id of the order", () => {
  const localState = savedLocalState({ head: headAt(4) });
  expect(planLocalRollback("shop", localState, { release: "v1" }, STAMP).order.version.runId).toBe("order");
});

test("after an attempt, a machine stays on its version, and says how to go further", () => {
  expect(planLocalRollback("shop", savedLocalState({ attempt: { runId: "run5", number: 5 } }), {}, STAMP)).toEqual({
    plan: {
      service: "shop",
      before: version(4),
      further: { version: version(3), command: expect.stringMatching(/--local$/) },
    },
    order: { id: "order", version: version(4) },
  });
});

test("web decides among equally informed types, and the plan is told before and after the orders are saved", async () => {
  const { directory, save } = machine();
  const api = await save("shop", "api", 3);
  api.keeper.update({ localState: { ...api.keeper.localState, attempt: { runId: "run4", number: 4 } } });
  await api.keeper.close();
  await save("shop", "web", 3, "second");
  const fileCounts: number[] = [];
  const count = () => fileCounts.push(readdirSync(directory).length);
  const options = {
    directories: [directory],
    message: "why",
    signal: AbortSignal.abort(),
    onPlan: count,
    onStored: count,
  };
  const { plan, following } = await rollbackLocally("shop", options);
  expect(plan.version).toMatchObject({ release: "v2", author: "a program", message: "why" });
  expect([fileCounts, following?.behind.map(({ name }) => name)]).toEqual([
    [2, 4],
    ["api", "web+second"],
  ]);
});

test("a process type that has saved no version does not decide", async () => {
  const { directory, save } = machine();
  writeFileSync(statePath(directory, { service: "shop", type: "api" }), '{"format":1}', { mode: 0o600 });
  await save("shop", "mailer", 3);
  const { plan } = await rollbackLocally("shop", { directories: [directory], dryRun: true });
  expect(plan.version?.release).toBe("v2");
});

test("an order that cannot be saved fails the command", async () => {
  const { directory, save } = machine();
  await save("shop", "web", 3);
  mkdirSync(join(directory, "shop.rollback"));
  const rollback = rollbackLocally("shop", { directories: [directory], signal: AbortSignal.abort() });
  await expect(rollback).rejects.toMatchObject({
    code: "DISTER_ERR_DISK",
    message: expect.stringContaining("shop.json"),
    cause: expect.any(Error),
  });
});

test.for<[string, number, boolean, Outcome, string, number?]>([
  ["lives, but has not taken the order", 721, false, { runId: "run3" }, "has not finished", process.pid],
  ["has not taken the order", 6, false, { runId: "run2", result: "done" }, "is not running"],
  ["is done with another version", 721, true, { runId: "run3", result: "done" }, "has not finished"],
  ["is still on its way", 721, true, { runId: "run2" }, "has not finished"],
])("a dister run that %s is given up after %i s", async ([, seconds, isTaken, outcome, reason, pid]) => {
  const { directory, save } = machine();
  const { keeper } = await save("shop", "web", 3);
  keeper.update({ outcome, pid });
  await keeper.close();
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
  // Other test files share this process, and can still set timers. So only the timers of the rollback are counted.
  const inRollback = new AsyncLocalStorage<true>();
  let sleepCount = 0;
  const fakeTimeout = globalThis.setTimeout;
  // This is no spy, because a later `restoreAllMocks` would put the fake timer back.
  const counting = (callback: () => void, ms?: number) => {
    if (inRollback.getStore()) sleepCount++;
    return fakeTimeout(callback, ms);
  };
  globalThis.setTimeout = Object.assign(counting, fakeTimeout);
  onTestFinished(() => {
    globalThis.setTimeout = fakeTimeout;
    vi.useRealTimers();
  });
  const onStored = () => isTaken && rmSync(join(directory, "shop.rollback"));
  let result: RollbackResult | undefined;
  const rollback = inRollback.run(true, () => rollbackLocally("shop", { directories: [directory], onStored }));
  void rollback.then((ended) => (result = ended));
  const afterLook = async (laterMs: number) => {
    const countBefore = sleepCount;
    vi.advanceTimersByTime(laterMs);
    while (result === undefined && sleepCount === countBefore) await new Promise((resolve) => setImmediate(resolve));
    return result?.following?.behind;
  };
  await afterLook(0);
  expect(await afterLook((seconds - 1) * 1_000)).toBeUndefined();
  expect(await afterLook(1_000)).toEqual([{ name: "web", reason: expect.stringContaining(reason) }]);
});
