import { type Command, DisterError, LIMITS } from "@dister/types";
import { afterEach, expect, test, vi } from "vitest";
import { Rejection } from "../src/core/command.ts";
import { KEY_COMMANDS } from "../src/keys/commands.ts";
import { commandEntry, open, setEntry, transfer } from "./harness.ts";
import { temporaryDirectory } from "./temporary-directory.ts";

const DELETE: Command = { type: "kvDelete", keys: ["a"] };

afterEach(() => void vi.restoreAllMocks());

function failDeletions(error: Error): void {
  vi.spyOn(KEY_COMMANDS.kvDelete, "apply").mockImplementation(() => {
    throw error;
  });
}

test("a rejection with any code is an outcome, which has its details also after a snapshot", async () => {
  const store = await open();
  const copy = await open();
  const { code, message, details } = new Rejection("DISTER_ERR_KEY_NOT_FOUND", { key: "a" });
  failDeletions(new Rejection(code, details));
  const outcomes = await store.apply([commandEntry(1, DELETE), setEntry(2, ["a", "1"])]);
  expect(outcomes).toMatchObject([{ changed: 0, error: { code, message, details: { key: "a" } } }, { changed: 1 }]);
  await transfer(store, copy);
  expect(copy.outcome("r1")).toEqual(outcomes[0]);
});

test("long texts of a rejection are cut, also within a surrogate pair, and can be saved", async () => {
  const store = await open();
  const copy = await open();
  const long = `x${"\u{1F600}".repeat(LIMITS.keyBytesMax)}`;
  failDeletions(new Rejection("DISTER_ERR_KEY_NOT_FOUND", { key: long }, { message: long }));
  await store.apply([commandEntry(1, DELETE)]);
  await transfer(store, copy);
  const cut = `${long.slice(0, 299)}\uFFFD`;
  expect(copy.outcome("r1")!.error).toMatchObject({ message: cut, details: { key: cut } });
});

test("any other error of a command stops the store, and no checkpoint saves a part of its batch", async () => {
  const path = temporaryDirectory().file("state.db");
  const store = await open(path);
  await store.apply([setEntry(1, ["a", "1"])]);
  const bug = new DisterError("DISTER_ERR_INVALID");
  failDeletions(bug);
  const queued = store.checkpoint();
  await expect(store.apply([setEntry(2, ["a", "2"]), commandEntry(3, DELETE)])).rejects.toBe(bug);
  await expect(queued).rejects.toMatchObject({ code: "DISTER_ERR_STOPPED" });
  await expect(store.apply([setEntry(4, ["b", "1"])])).rejects.toMatchObject({ code: "DISTER_ERR_STOPPED" });
  await store.close();
  expect((await open(path)).applied().index).toBe(0);
});
