import { spawn } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { removeTree } from "@dister/testing/internal";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { NEMESES } from "../src/nemesis/nemeses.ts";
import type { ClusterReport, Report } from "../src/report.ts";

const MAIN = fileURLToPath(new URL("../src/main.ts", import.meta.url));
const MINUTES = 0.4;

let directory: string;
let code: number | null;
let output = "";
let report: Report;
let cluster: ClusterReport;

/** A short run from the command line, with all nemeses that this machine supports. */
beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "dister-short-chaos-"));
  const args = ["--minutes", String(MINUTES), "--nodes", "3", "--directory", directory];
  const run = spawn(process.execPath, ["--conditions=@dister/source", MAIN, ...args], {
    stdio: ["ignore", "pipe", "pipe"],
  });
  for (const stream of [run.stdout, run.stderr]) {
    stream.on("data", (chunk) => {
      output += String(chunk);
    });
  }
  code = await new Promise((resolve) => run.once("close", resolve));
  const [runDirectory] = readdirSync(directory);
  report = JSON.parse(readFileSync(join(directory, runDirectory ?? "", "report.json"), "utf8")) as Report;
  cluster = report.clusters[0]!;
});

afterAll(() => {
  // The data of a failed run is kept.
  if (code === 0) removeTree(directory);
});

describe("a short run with three daemons and all nemeses", () => {
  it("a short run finds no violation and no unexpected exit", () => {
    expect(cluster.violations, output).toEqual([]);
    expect(report.passed).toBe(true);
    expect(code).toBe(0);
  });

  it.each([...NEMESES.keys()])("the nemesis %s acts, if this machine supports it", (name) => {
    if (cluster.unavailable[name] !== undefined) {
      expect(["full-disk", "frozen-disk"]).toContain(name);
      return;
    }
    const acts = Object.values(cluster.acts[name] ?? {});
    expect(acts.reduce((sum, count) => sum + count, 0)).toBeGreaterThan(0);
  });

  it.each(["register", "set", "append", "multi-key", "local-read", "compare-and-set", "watch", "lock", "probe"])(
    "the workload %s has successful operations",
    (name) => {
      expect(cluster.operations[name]?.ok ?? 0).toBeGreaterThan(0);
    },
  );
});
