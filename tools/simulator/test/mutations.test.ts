import { describe, expect, test } from "vitest";
import { buildMutant, mutatedSource } from "../src/mutations/build.ts";
import { MUTATIONS } from "../src/mutations/list.ts";

const SERVER_PARTS = ["gateway", "leader", "dispatch"].map((directory) => `packages/server/src/${directory}/`);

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

  test.each(MUTATIONS)("the planted bug $name finds the code that it replaces", (mutation) => {
    expect(mutatedSource(mutation)).toContain(mutation.replace);
  });

  test("if its code or its file is gone, the error names the planted bug and the list that defines it", () => {
    const first = MUTATIONS[0]!;
    const advice = `update file, find, and replace of "${first.name}" in tools/simulator/src/mutations/core-mutations.ts`;
    expect(() => mutatedSource({ ...first, find: "missing code" })).toThrow(advice);
    expect(() => mutatedSource({ ...first, file: "packages/raft/src/gone.ts" })).toThrow(advice);
  });

  test("a mutation is rejected if the file does not contain its code exactly once", { tags: "slow" }, async () => {
    const [first] = MUTATIONS;
    const missing = { ...first!, name: "gone", find: "missing code" };
    await expect(buildMutant(missing)).rejects.toThrow(/contains the code 0 times/);
    const frequent = { ...first!, name: "often", find: "const" };
    await expect(buildMutant(frequent)).rejects.toThrow(/contains the code \d+ times/);
  });
});
