import { expect, test } from "vitest";
import { differenceText, shownDifference } from "./difference.ts";

const lines = (prefix: string) => Array.from({ length: 1_001 }, (_, at) => `${prefix}${at}\n`).join("");

test.each([
  ["a changed line", "a\nb", "a\nc", "--- k\n+++ k\n@@ -1,2 +1,2 @@\n a\n-b\n+c"],
  ["a new key", undefined, "a\n", "--- /dev/null\n+++ k\n@@ -0,0 +1,1 @@\n+a"],
  ["a deleted empty key", "", undefined, "--- k\n+++ /dev/null"],
  ["a final newline", "a", "a\n", "--- k\n+++ k\n@@ -1,1 +1,1 @@\n-a\n\\ No newline at end of file\n+a"],
  ["control characters", "a", "\t\u001b[2J\r", "--- k\n+++ k\n@@ -1,1 +1,1 @@\n-a\n+\t\\u001b[2J\\r"],
  ["bytes", "é", Uint8Array.of(0), "--- k\n+++ k\n-(text, 2 bytes)\n+(binary, 1 byte)"],
  ["equal bytes", "a", Uint8Array.of(97), ""],
  ["too many changes", lines("a"), lines("b"), "--- k\n+++ k\n-(text, 4,896 bytes)\n+(text, 4,896 bytes)"],
])("differenceText shows %s", (_name, before, after, expected) => {
  expect(differenceText("k", before, after)).toBe(expected);
});

test("a difference has colors only on a terminal", () => {
  const text = (isTTY: boolean) =>
    shownDifference({ key: "k", showValues: true }, ["a\nb\n", "a\nc\n"], { write() {}, isTTY }, { TERM: "xterm" })
      .split("\n")
      .slice(-3)
      .join("\n");
  expect([text(false), text(true)]).toEqual([" a\n-b\n+c", " a\n\u001b[31m-b\u001b[39m\n\u001b[32m+c\u001b[39m"]);
});
