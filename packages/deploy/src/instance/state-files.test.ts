import { chmodSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { surroundings, version } from "../../test/rollout-samples.ts";
import { findStateFiles, openState, readOrder, readState, statePath, writeOrder } from "./state-files.ts";

const ORDER = { id: "later", version: version(2) };

function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "dister-state-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

test("the state files of an application are found in order, whatever its instances are named, and no other file", () => {
  const folder = temporaryFolder();
  const names = [{ type: "api", name: "a+b/c.json" }, { type: "web", name: "b" }, { type: "web" }];
  const files = names.map((one) => ({ service: "shop", ...one, path: statePath(folder, { service: "shop", ...one }) }));
  const foreign = ["shop.rollback", "shop2.json", "shop.json.tmp", "%.json"].map((file) => join(folder, file));
  for (const path of [...foreign, ...files.map((file) => file.path).reverse()]) writeFileSync(path, "{}");
  expect(basename(files[0]!.path)).toBe("shop%3Aapi+a%2Bb%2Fc.json.json");
  expect(findStateFiles([join(folder, "missing"), folder], "shop")).toEqual(files);
  expect(() => findStateFiles([foreign[0]!], "shop")).toThrow("ENOTDIR");
});

test("an order lies beside its state, in a private folder, and only its own id removes it", async () => {
  const path = join(temporaryFolder(), "new", "run", "shop.json+b.json");
  await writeOrder(path, ORDER);
  expect([readdirSync(dirname(path)), statSync(dirname(path)).mode & 0o777]).toEqual([["shop.json+b.rollback"], 0o700]);
  const { disk } = openState(path, () => {});
  await disk.removeOrder("earlier");
  expect(await readOrder(path)).toEqual(ORDER);
  await disk.removeOrder("later");
  expect(await readOrder(path)).toBeUndefined();
});

test("nothing is written into a folder that others can write", async () => {
  const folder = temporaryFolder();
  chmodSync(folder, 0o777);
  await expect(writeOrder(join(folder, "shop.json"), ORDER)).rejects.toThrow("every user can write");
  expect(readdirSync(folder)).toEqual([]);
});

test("a state is opened as it was saved, and only one that exists and cannot be read is worth a line in the log", () => {
  const folder = temporaryFolder();
  const { log, lines } = surroundings();
  writeFileSync(join(folder, "saved.json"), '{"port":80}', { mode: 0o600 });
  mkdirSync(join(folder, "folder.json"), { mode: 0o700 });
  expect(openState(join(folder, "saved.json"), log).state).toEqual({ port: 80 });
  expect([readState(join(folder, "missing.json"), log), lines]).toEqual([{}, []]);
  expect([openState(join(folder, "folder.json"), log).state, lines]).toEqual([{}, [expect.stringContaining("EISDIR")]]);
});

test("an order that others can write is ignored", async () => {
  const folder = temporaryFolder();
  await writeOrder(join(folder, "shop.json"), ORDER);
  chmodSync(folder, 0o777);
  expect(await readOrder(join(folder, "shop.json"))).toBeUndefined();
});

test("a state that cannot be written is reported in the log", async () => {
  const folder = temporaryFolder();
  const { log, lines } = surroundings();
  const keeper = openState(join(folder, "shop.json"), log);
  chmodSync(folder, 0o777);
  keeper.update({ port: 80 });
  await keeper.close();
  expect(lines).toEqual([expect.stringContaining("cannot save")]);
});
