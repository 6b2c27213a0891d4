// `pnpm bench NAME [options]` runs one benchmark. Without a name, it lists them.
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { ROOT } from "@dister/build";

/** A benchmark of one package lies in the directory `bench` of that package. */
const BENCHMARKS = [
  { name: "chart", file: "tools/bench/src/chart.ts", measures: "the rows of the README's chart, and draws it" },
  {
    name: "clients",
    file: "tools/bench/src/clients.ts",
    measures: "dister, etcd, and Consul through their npm clients",
  },
  { name: "cluster", file: "tools/bench/src/cluster.ts", measures: "a cluster beside etcd or another commit" },
  { name: "sweep", file: "tools/bench/src/sweep/main.ts", measures: "every operation and interface, at two sizes" },
  { name: "footprint", file: "tools/bench/src/footprint.ts", measures: "memory, CPU time, and disk beside Consul" },
  { name: "aging", file: "tools/bench/src/aging/main.ts", measures: "memory over an hour, beside Consul" },
  { name: "leaks", file: "tools/bench/src/aging/leaks.ts", measures: "what a million operations leave in the heap" },
  { name: "pause", file: "tools/bench/src/aging/pause.ts", measures: "a slow client node after a pause" },
  { name: "discovery", file: "tools/bench/src/discovery.ts", measures: "plain HTTP and DNS beside Consul" },
  { name: "write", file: "tools/bench/src/write.ts", measures: "a single write beside etcd, and its steps" },
  { name: "times", file: "tools/bench/src/times.ts", measures: "a start, a restart, and a failover" },
  {
    name: "failures",
    file: "tools/bench/src/failures/main.ts",
    measures: "dead addresses and false alarms, beside Consul",
  },
  { name: "stalls", file: "tools/bench/src/stalls.ts", measures: "how long large requests delay others" },
  { name: "liveness", file: "tools/bench/src/liveness.ts", measures: "the liveness probe of a busy node" },
  { name: "fleet", file: "tools/bench/src/fleet.ts", measures: "10,000 instances and their subscribers" },
  { name: "machines", file: "tools/bench/src/machines/main.ts", measures: "thousands of machines, and their bad days" },
  { name: "disk-use", file: "apps/daemon/bench/disk-use.ts", measures: "the disk of a node under endless writes" },
  { name: "test-node", file: "apps/daemon/bench/test-node.ts", measures: "the start of nodes for tests" },
  {
    name: "state",
    file: "tools/bench/src/state/main.ts",
    measures: "writes and reads in a small and in a large fleet",
  },
  { name: "balance", file: "packages/balance/bench/pick.ts", measures: "a pick with each balancing policy" },
  { name: "health", file: "packages/health/bench/scale.ts", measures: "10,000 health checks in one process" },
  {
    name: "serving",
    file: "tools/bench/src/serving.ts",
    measures: "requests through nginx and dister run, beside PM2",
  },
  { name: "deploys", file: "tools/bench/src/deploys.ts", measures: "a deploy with 10, 100, and 300 instances" },
  { name: "rollback", file: "tools/bench/src/rollback.ts", measures: "a rollback beside a start of the program" },
  {
    name: "releases",
    file: "tools/bench/src/releases/main.ts",
    measures: "which good and bad releases are rolled back",
  },
  { name: "redmine", file: "tools/bench/src/redmine/main.ts", measures: "the same for releases of a real Redmine" },
];

const [wanted, ...options] = process.argv.slice(2);
const benchmark = BENCHMARKS.find(({ name }) => name === wanted);
if (benchmark === undefined) {
  const isWrong = wanted !== undefined && wanted !== "--help";
  if (isWrong) console.error(`There is no benchmark named "${wanted}".`);
  console.log("Usage: pnpm bench NAME [options]\n");
  for (const { name, measures } of BENCHMARKS) console.log(`  ${name.padEnd(10)} ${measures}`);
  process.exitCode = isWrong ? 2 : 0;
} else {
  const args = ["--conditions=@dister/source", join(ROOT, benchmark.file), ...options];
  process.exitCode = spawnSync(process.execPath, args, { stdio: "inherit" }).status ?? 1;
}
