import type { KvRecord } from "@dister/client";
import { afterAll, beforeEach, expect, test, vi } from "vitest";

// What the modules of the page use of a browser when they load.
vi.stubGlobal("location", { origin: "http://dister.invalid", hash: "" });
vi.stubGlobal("sessionStorage", { getItem: () => null });
vi.stubGlobal("history", { replaceState: () => undefined });
vi.stubGlobal("addEventListener", () => undefined);
afterAll(() => void vi.unstubAllGlobals());
const { client } = await import("../live/session.ts");
const { deleteKey, rollBack, save, saveCommand } = await import("./keys.ts");

const set = vi.spyOn(client.kv, "set");
const remove = vi.spyOn(client.kv, "delete");
beforeEach(() => {
  for (const write of [set, remove]) write.mockReset().mockResolvedValue({ logId: 90_000, changed: 1, modifyIndex: 1 });
});

const shown: KvRecord = {
  key: "k",
  value: "new",
  createIndex: 3,
  modifyIndex: 8,
  version: 2,
  lease: 70_000,
  flags: "5",
};
const earlier: KvRecord = { key: "k", value: "old", createIndex: 3, modifyIndex: 3, version: 1, lease: 20_000 };

test("a key is deleted only if it is still the one that is shown", async () => {
  await deleteKey(shown).run([]);
  expect(remove.mock.calls).toEqual([["k", { ifModifyIndex: 8 }]]);
});

test("an edit compares the key, and keeps its lease and flags", async () => {
  await save({ key: "k", text: "edited", message: "why", initial: "new", base: shown }, "edited");
  expect(set.mock.calls).toEqual([
    ["k", "edited", { ifModifyIndex: 8, lease: 70_000, flags: "5", keep: true, message: "why" }],
  ]);
});

test("an edit of bytes has base64, and writes bytes", async () => {
  const draft = { key: "k", text: "/wA=", message: "-a b", initial: Uint8Array.of(0, 255), base: shown };
  expect(saveCommand(draft, Uint8Array.of(255, 0))).toBe(
    "printf '/wA=' | base64 -d | dister kv put --if-modify-index 8 --message='-a b' k -",
  );
  await save(draft, Uint8Array.of(255, 0));
  expect(set.mock.calls).toEqual([["k", Uint8Array.of(255, 0), expect.anything()]]);
});

test("a rollback compares the key, and keeps its current lease, not the earlier one", async () => {
  await rollBack(earlier, shown).run([]);
  expect(set.mock.calls).toEqual([
    ["k", "old", { ifModifyIndex: 8, lease: 70_000, flags: "0", keep: true, message: "rollback to index 3" }],
  ]);
});

test("a new key and the rollback of a deleted key overwrite nothing", async () => {
  await save({ key: "k", text: "old", message: "", base: null }, "old");
  await rollBack(earlier, null).run([]);
  expect(set.mock.calls).toEqual([
    ["k", "old", { ifAbsent: true, flags: "0", keep: true }],
    ["k", "old", { ifAbsent: true, flags: "0", keep: true, message: "rollback to index 3" }],
  ]);
});
