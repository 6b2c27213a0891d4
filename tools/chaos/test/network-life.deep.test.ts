import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { beforeAll, describe, expect, it } from "vitest";

const LIFE = fileURLToPath(new URL("network-life.ts", import.meta.url));

interface Found {
  readonly scanned: {
    formed: boolean;
    addresses: string[];
    expected: string[];
    scans: boolean[];
    strangers: number;
    strangerBytes: number;
  };
  readonly moved: { follows: boolean; alive: boolean; reads: boolean; changes: number; unexpected: unknown[] };
}

let found: Found | undefined;
let stderr = "";
let status: number | null = null;

beforeAll(() => {
  const run = spawnSync(process.execPath, ["--conditions=@dister/source", LIFE], { encoding: "utf8" });
  ({ stderr, status } = run);
  found = run.stdout === "" ? undefined : (JSON.parse(run.stdout) as Found);
});

describe("three daemons in network namespaces", () => {
  it("daemons without configured addresses find each other by a scan and form a cluster", (test) => {
    test.skip(found === undefined && status === 0, "this machine allows no network namespaces");
    expect(found, stderr).toBeDefined();
    const { formed, addresses, expected, scans } = found!.scanned;
    expect(formed).toBe(true);
    expect(addresses).toEqual(expected);
    expect(scans).toEqual([true, true, true]);
  });

  it("a program that is not a node receives only the preface of 56 bytes, at most once per scan", (test) => {
    test.skip(found === undefined && status === 0, "this machine allows no network namespaces");
    expect(found?.scanned, stderr).toMatchObject({ strangerBytes: 56 });
    // The first node has scanned all addresses; the others stop when they join.
    expect(found!.scanned.strangers).toBeGreaterThanOrEqual(1);
    expect(found!.scanned.strangers).toBeLessThanOrEqual(3);
  });

  it("a member with a new address reconnects, and the membership changes once", (test) => {
    test.skip(found === undefined && status === 0, "this machine allows no network namespaces");
    expect(found?.moved, stderr).toEqual({ follows: true, alive: true, reads: true, changes: 1, unexpected: [] });
  });
});
