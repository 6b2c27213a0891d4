import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { buildMutant } from "../src/mutations/build.ts";
import { MUTATIONS } from "../src/mutations/list.ts";

const SERVER_PARTS = ["gateway", "features/leases", "dispatch"].map((directory) => `packages/server/src/${directory}/`);

describe("mutations", () => {
  test("mutations have unique names and cover the core, the shell, the log, the store, and the server", () => {
    expect(new Set(MUTATIONS.map(({ name }) => name)).size).toBe(MUTATIONS.length);
    expect(MUTATIONS.length).toBeGreaterThanOrEqual(25);
    for (const part of [
      "packages/raft/src/core/",
      "packages/raft/src/",
      "packages/log/src/",
      "packages/store/src/",
      ...SERVER_PARTS,
    ]) {
      expect(MUTATIONS.some(({ file }) => file.startsWith(part))).toBe(true);
    }
  });

  test.each(MUTATIONS)("$name finds the code that it replaces", ({ file, find }) => {
    const code = readFileSync(new URL(`../../../${file}`, import.meta.url), "utf8");
    expect(code.split(find)).toHaveLength(2);
  });

  test("a mutation is rejected if the file does not contain its code exactly once", { tags: "slow" }, async () => {
    const [first] = MUTATIONS;
    const missing = { ...first!, name: "gone", find: "missing code" };
    await expect(buildMutant(missing)).rejects.toThrow(/contains the code 0 times/);
    const frequent = { ...first!, name: "often", find: "const" };
    await expect(buildMutant(frequent)).rejects.toThrow(/contains the code \d+ times/);
  });
});
