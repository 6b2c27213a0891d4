import type { Command } from "@dister/types";
import { expect, test } from "vitest";
import { encodeCommand } from "../src/index.ts";
import { commandEntry, open, TIME_MS, transfer } from "./harness.ts";
import { temporaryDirectory } from "./temporary-directory.ts";

const FIRST = 2 ** 48 - 1;

function addEntry(index: number, key: string, fingerprint: number) {
  const command: Command = { type: "kvAdd", key, by: 1 };
  const payload = encodeCommand({ requestId: "mine", timeMs: TIME_MS, fingerprint, command });
  return { ...commandEntry(index, command), payload };
}

test("an outcome keeps the fingerprint of its first request after a restart and in a snapshot", async () => {
  const path = temporaryDirectory().file("state.db");
  const store = await open(path);
  await store.apply([addEntry(1, "a", FIRST)]);
  const first = store.outcome("mine");
  expect(first).toMatchObject({ changed: 1, fingerprint: FIRST });
  const restored = await open();
  await transfer(store, restored);
  await store.close();
  for (const other of [restored, await open(path)]) {
    expect(await other.apply([addEntry(2, "b", 7)])).toEqual([first]);
    expect([other.outcome("mine"), other.kv("b")]).toEqual([first, undefined]);
  }
});

test("an outcome keeps its fingerprint when a purge erases its records", async () => {
  const store = await open();
  await store.apply([addEntry(1, "a", FIRST), commandEntry(2, { type: "kvPurge", keys: ["a"] })]);
  expect(store.outcome("mine")).toMatchObject({ error: { code: "DISTER_ERR_ERASED" }, fingerprint: FIRST });
});
