import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";

const CUTS = fileURLToPath(new URL("namespace-links.ts", import.meta.url));
const { stdout, stderr, status } = spawnSync(process.execPath, ["--conditions=@dister/source", CUTS], {
  encoding: "utf8",
});
const found = stdout === "" ? undefined : (JSON.parse(stdout) as Record<string, Record<string, string>>);

const ALL = ["0 1", "0 2", "1 0", "1 2", "2 0", "2 1"];
/** A connection needs both directions, so a cut in one direction blocks both nodes. */
const silent = (...pairs: string[]) =>
  Object.fromEntries(ALL.map((pair) => [pair, pairs.includes(pair) ? "silence" : "through"]));

describe.runIf(found !== undefined || status !== 0)("network namespaces", () => {
  it("all nodes reach each other before and after the cuts", () => {
    expect(found, stderr).toBeDefined();
    expect(found!["nothing"]).toEqual(silent());
    expect(found!["healed"]).toEqual(silent());
  });

  it("two nodes with a cut link reach only the third one", () => {
    expect(found?.["pair"], stderr).toEqual(silent("0 1", "1 0"));
  });

  it("a link with one cut direction carries no connection", () => {
    expect(found?.["oneWay"], stderr).toEqual(silent("2 0", "0 2"));
  });

  it.runIf(found?.["port"])("a blocked port stops only the connections to it in that direction", () => {
    expect(found!["port"]).toEqual(silent("2 0"));
    expect(found!["otherPort"]).toEqual(silent());
  });

  it.runIf(found?.["large"])("a link that drops large packets passes small ones", () => {
    expect(found!["large"]).toEqual(silent("2 0", "0 2"));
    expect(found!["small"]).toEqual(silent());
  });
});
