// Runs the benchmarks whose rows the README shows, and draws them into docs/images/benchmarks.svg.

import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { ROOT } from "@dister/build";
import { chartSvg } from "./chart-svg.ts";
import { cellsOf } from "./load.ts";
import { requirePrograms } from "./programs.ts";

/** Returns a function that looks up a cell of the benchmark's table. */
function run(benchmark: string, ...options: string[]): (row: string, column: number) => number {
  const args = ["--conditions=@dister/source", join(import.meta.dirname, `${benchmark}.ts`), ...options];
  const table = execFileSync(process.execPath, args, { encoding: "utf8" });
  console.log(table);
  return (row, column) => {
    const cell = cellsOf(table, row).at(column);
    if (!cell) throw new Error(`The benchmark ${benchmark} has printed no figure for "${row}".`);
    return cell;
  };
}

function versionOf(program: string): string {
  return /\d+\.\d+/.exec(execFileSync(program, ["--version"], { encoding: "utf8" }))![0];
}

requirePrograms("consul", "etcd", "wrk");
const [consul, etcd] = ["consul", "etcd"].map(versionOf);
const discovery = run("discovery", "--rows=^list \\d+$|key|DNS A, 5", "--rounds=5", "--seconds=1");
const clients = run("clients", "--systems=dister,etcd", "--cells=put:1,put:64,get:64", "--seconds=1");
const footprint = run("footprint", "--parts=agent,server");
const { version } = JSON.parse(readFileSync(join(ROOT, "apps/cli/package.json"), "utf8"));

const svg = chartSvg(
  `dister ${version} on ${availableParallelism()} cores. Right of the line, dister is faster.`,
  {
    [`Consul ${consul}, over HTTP and DNS`]: {
      "list 200 instances": discovery("list 200", -1),
      "list 5 instances": discovery("list 5", -1),
      "DNS queries": discovery("DNS A, 5", -1),
      "write a key": discovery("put a key", -1),
      "read a key": discovery("get a key", -1),
    },
    [`etcd ${etcd}, through the npm clients`]: {
      "reads of 64 callers": clients("get:64, dister", -1),
      "writes of 64 callers": clients("put:64, dister", -1),
      "writes of one caller": clients("put:1, dister", -1),
    },
  },
  [
    ["Resident memory", "dister", `Consul ${consul}`, `etcd ${etcd}`],
    ["an idle server", ...memory("an idle server", 3)],
    ["a server with 100,000 keys and 64 writers", ...memory("a server under load", 3)],
    ["an idle client node", ...memory("an idle agent", 2)],
  ],
);
writeFileSync(join(ROOT, "docs/images/benchmarks.svg"), svg);

function memory(row: string, systemCount: number): string[] {
  return Array.from({ length: systemCount }, (_, column) => `${footprint(`${row}: resident MiB`, column)} MiB`);
}
