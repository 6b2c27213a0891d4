// `rollbackLocally` and the state files, on a real disk. The test plays the part of `dister run`.

import { chmodSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "@dister/testing/system";
import { expect, onTestFinished, test } from "vitest";
import { NO_VERSION } from "../records/version.ts";
import { rollbackLocally } from "./local-rollback.ts";
import { afterOrder, NO_MEMORY } from "./memory.ts";
import { openState, readState, statePath } from "./state-files.ts";

const version = (number: number) => ({
  ...NO_VERSION,
  number,
  runId: `run${number}`,
  release: `v${number}`,
  at: new Date(number).toISOString(),
});

function machine() {
  const folder = mkdtempSync(join(tmpdir(), "dister-state-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  /** Saves the state of a `dister run` whose current version has a number. */
  const save = async (service: string, type: string, number: number) => {
    const path = statePath(folder, { service, type });
    const keeper = openState(path, () => {});
    const head = {
      history: "h",
      revision: number,
      supersedes: [],
      current: version(number),
      previous: version(number - 1),
    };
    keeper.update({ memory: { ...NO_MEMORY, head } });
    await until(() => keeper.isSaved);
    const obey = async (result: string): Promise<void> => {
      await until(async () => (await keeper.disk.readOrder()) !== undefined);
      const order = (await keeper.disk.readOrder())!;
      keeper.update({ memory: afterOrder(keeper.memory, order), outcome: { runId: order.version.runId, result } });
      await keeper.close();
      await keeper.disk.removeOrder(order.id);
    };
    return { path, keeper, obey };
  };
  return { folder, save };
}

test("all process types go to the version that the best informed one chooses, and no other service does", async () => {
  const { folder, save } = machine();
  const web = await save("shop", "web", 2);
  const mailer = await save("shop", "mailer", 3);
  const other = await save("shop-db", "web", 9);
  const [{ plan, following }] = await Promise.all([
    rollbackLocally("shop", { folders: [folder] }),
    web.obey("done"),
    mailer.obey("cannot run v2"),
  ]);
  expect(plan.version).toMatchObject({ release: "v2", kind: "rollback", restores: 2 });
  expect(following).toEqual({ followed: ["web"], waiting: [], behind: [{ name: "mailer", reason: "cannot run v2" }] });
  expect(await other.keeper.disk.readOrder()).toBeUndefined();
  expect(statSync(web.path).mode & 0o777).toBe(0o600);
});

test("an order that nobody has taken yet counts, so that a repeated command goes no further", async () => {
  const { folder, save } = machine();
  await save("shop", "web", 3);
  const options = { folders: [folder], signal: AbortSignal.abort() };
  expect((await rollbackLocally("shop", { ...options, dryRun: true })).following).toBeUndefined();
  expect(readdirSync(folder)).toEqual(["shop.json"]);
  expect((await rollbackLocally("shop", options)).following?.behind).toHaveLength(1);
  expect((await rollbackLocally("shop", options)).plan).toEqual({
    service: "shop",
    before: expect.objectContaining({ release: "v2" }),
  });
});

test("a version that the machine has not saved is refused with those that it has", async () => {
  const { folder, save } = machine();
  await expect(rollbackLocally("shop", { folders: [folder, join(folder, "missing")] })).rejects.toThrow(
    "no dister run has saved",
  );
  await save("shop", "web", 3);
  await expect(rollbackLocally("shop", { folders: [folder], to: 1 })).rejects.toThrow(
    "this machine has saved v2 (#2), v3 (#3)",
  );
});

test("a damaged state counts as empty, and neither a state nor an order that others can write is used", async () => {
  const { folder, save } = machine();
  const { path, keeper } = await save("shop", "web", 3);
  await rollbackLocally("shop", { folders: [folder], signal: AbortSignal.abort() });
  await keeper.disk.removeOrder("an earlier order");
  expect(await keeper.disk.readOrder()).toBeDefined();
  const lines: string[] = [];
  writeFileSync(path, '{"memory":{"worked":1}}');
  expect([readState(path, (line) => lines.push(line)), lines]).toEqual([
    {},
    [expect.stringContaining("it is damaged")],
  ]);
  chmodSync(folder, 0o777);
  expect(() => readState(path, () => {})).toThrow("every user can write");
  expect(await keeper.disk.readOrder()).toBeUndefined();
});
