import { chmodSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { surroundings, version } from "../../test/rollout-samples.ts";
import { findStateFiles, openState, readOrder, readState, statePath, writeOrder } from "./state-files.ts";

const ORDER = { id: "later", version: version(2) };

function temporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), "dister-state-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

test("the state files of an application are found in order, whatever its instances are named, and no other file", () => {
  const directory = temporaryDirectory();
  const names = [{ type: "api", name: "a+b/c.json" }, { type: "web", name: "b" }, { type: "web" }];
  const files = names.map((one) => ({
    service: "shop",
    ...one,
    path: statePath(directory, { service: "shop", ...one }),
  }));
  const foreign = ["shop.rollback", "shop2.json", "shop.json.tmp", "%.json"].map((file) => join(directory, file));
  for (const path of [...foreign, ...files.map((file) => file.path).reverse()]) writeFileSync(path, "{}");
  expect(basename(files[0]!.path)).toBe("shop%3Aapi+a%2Bb%2Fc.json.json");
  expect(findStateFiles([join(directory, "missing"), directory], "shop")).toEqual(files);
  expect(() => findStateFiles([foreign[0]!], "shop")).toThrow("ENOTDIR");
});

test("an order lies beside its state, in a private directory, and only its own id removes it", async () => {
  const path = join(temporaryDirectory(), "new", "run", "shop.json+b.json");
  await writeOrder(path, ORDER);
  expect([readdirSync(dirname(path)), statSync(dirname(path)).mode & 0o777]).toEqual([["shop.json+b.rollback"], 0o700]);
  const { disk } = openState(path, () => {});
  await disk.removeOrder("earlier");
  expect(await readOrder(path)).toEqual(ORDER);
  await disk.removeOrder("later");
  expect(await readOrder(path)).toBeUndefined();
});

test("nothing is written into a directory that others can write", async () => {
  const directory = temporaryDirectory();
  chmodSync(directory, 0o777);
  await expect(writeOrder(join(directory, "shop.json"), ORDER)).rejects.toThrow("every user can write");
  expect(readdirSync(directory)).toEqual([]);
});

test("a state is opened as it was saved, and only one that exists and cannot be read is worth a line in the log", () => {
  const directory = temporaryDirectory();
  const { log, lines } = surroundings();
  writeFileSync(join(directory, "saved.json"), '{"format":1,"port":80}', { mode: 0o600 });
  mkdirSync(join(directory, "directory.json"), { mode: 0o700 });
  expect(openState(join(directory, "saved.json"), log).state).toEqual({ port: 80 });
  expect([readState(join(directory, "missing.json"), log), lines]).toEqual([{}, []]);
  expect([openState(join(directory, "directory.json"), log).state, lines]).toEqual([
    {},
    [expect.stringContaining("EISDIR")],
  ]);
});

test.for([
  ["an earlier", { port: 80, memory: { counts: {}, worked: [] } }],
  ["a later", { format: 2, port: 80 }],
] as const)("the state of %s release is refused, its order is not followed, and both stay", async ([, state]) => {
  const directory = temporaryDirectory();
  const path = join(directory, "shop.json");
  writeFileSync(path, JSON.stringify(state), { mode: 0o600 });
  writeFileSync(join(directory, "shop.rollback"), JSON.stringify({ ...state, ...ORDER }), { mode: 0o600 });
  expect(() => openState(path, () => {})).toThrow(`another release of dister has written the state file ${path}`);
  expect(await readOrder(path)).toBeUndefined();
  expect(readFileSync(path, "utf8")).toBe(JSON.stringify(state));
  expect(readdirSync(directory)).toEqual(["shop.json", "shop.rollback"]);
});

test("an order that others can write is ignored", async () => {
  const directory = temporaryDirectory();
  await writeOrder(join(directory, "shop.json"), ORDER);
  chmodSync(directory, 0o777);
  expect(await readOrder(join(directory, "shop.json"))).toBeUndefined();
});

test("a state that cannot be written is reported in the log", async () => {
  const directory = temporaryDirectory();
  const { log, lines } = surroundings();
  const keeper = openState(join(directory, "shop.json"), log);
  chmodSync(directory, 0o777);
  keeper.update({ port: 80 });
  await keeper.close();
  expect(lines).toEqual([expect.stringContaining("cannot save")]);
});
