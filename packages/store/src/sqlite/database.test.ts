import { expect, onTestFinished, test } from "vitest";
import { MEMORY_PATH, openForWriting } from "./database.ts";

test("the database asks macOS to flush the cache of the drive at each sync", () => {
  const db = openForWriting(MEMORY_PATH);
  onTestFinished(() => void db.close());
  expect(db.pragma("fullfsync", { simple: true })).toBe(1);
});
