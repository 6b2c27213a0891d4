/**
 * Cost of the metrics: writes through one RaftNode with components in memory, alternately with and without metrics. Without
 * disk and network the ratio is the worst case. Also prints the CPU time of the metrics alone per write.
 *
 *     node --conditions=@dister/source bench/metrics.ts [writes] [concurrency]
 */

import { TurnScheduler } from "@dister/model";
import { RaftNode } from "@dister/raft";
import { encodeCommand, openStore } from "@dister/store";
import { MemoryLogStore, MemoryNetwork, SeededRng } from "@dister/testing";
import { type CommandOutcome, type Member, membershipOf, NO_LOGGER } from "@dister/types";
import { systemClock as clock, systemRng as rng, systemClock } from "@dister/types/system";
import { ClusterEventReporter } from "../src/features/admin/cluster-event-reporter.ts";
import { InstrumentedLog } from "../src/metrics/instrumented-log.ts";
import { Metrics } from "../src/metrics/metrics.ts";

const WRITES = Number(process.argv[2] ?? 30_000);
const CONCURRENCY = Number(process.argv[3] ?? 64);
const ROUNDS = 7;

const id = "0000000000000001";
const ports = { raft: 1, repl: 2, api: 3 };
const member: Member = { id, name: "n1", role: 0, voter: true, address: { host: "127.0.0.1", ports } };

function reporting(): { metrics: Metrics; reporter: ClusterEventReporter } {
  const metrics = new Metrics(
    {
      status: () => null,
      notReady: () => undefined,
      ageMs: () => 0,
      keyCount: () => 0,
      stateBytes: () => 0,
      peersUp: () => 0,
      openRequests: () => 0,
      accounts: { report: () => [], budgets: {} },
      host: undefined,
      services: () => [],
      checks: () => null,
      latenciesMs: () => new Map(),
    },
    new TurnScheduler(systemClock),
  );
  const peers = { call: () => Promise.reject(new Error("no peer")) };
  return { metrics, reporter: new ClusterEventReporter({ self: id, clock, logger: NO_LOGGER, peers, metrics }) };
}

function commandOf(number: number): Uint8Array {
  const command = { type: "kvSet", pairs: [[`k${number % 1_000}`, "v".repeat(100)]] } as const;
  return encodeCommand({ timeMs: 0, wallMs: 0, requestId: `r${number}`, command });
}

/** CPU time of a write in microseconds. Unlike wall time, it hardly depends on other processes. */
async function writeMicros(observed: boolean): Promise<number> {
  const { metrics, reporter } = reporting();
  const network = new MemoryNetwork({ clock, rng: new SeededRng(1) });
  const fixed = { status: 1, role: 0, raft: 0, logid: 0, serviceid: 0, stateVersion: 1 } as const;
  const info = {
    ...fixed,
    name: "n1",
    group: "bench",
    id,
    ip: "127.0.0.1",
    version: "0",
    ports,
    cluster: "C",
    boot: "B",
  };
  const plain = new MemoryLogStore();
  const log = new InstrumentedLog(plain, clock, ({ durationMs }) => metrics.stored(durationMs / 1_000));
  const stateMachine = await openStore({ components: { logger: NO_LOGGER }, options: { path: ":memory:" } });
  const node = await RaftNode.start<CommandOutcome>(
    {
      ...{ log: observed ? log : plain, stateMachine },
      ...{ transport: network.join(() => info), clock, rng, logger: NO_LOGGER },
    },
    {
      ...{ id, foundingMembership: membershipOf([member]) },
      ...(observed ? { observer: reporter.observer, onStatus: (status) => reporter.statusChanged(status) } : {}),
    },
  );
  while (node.leader === null) await new Promise((resolve) => setImmediate(resolve));
  let next = 0;
  const client = async (): Promise<void> => {
    while (next < WRITES) await node.propose(commandOf(next++));
  };
  const cpu = process.cpuUsage();
  await Promise.all(Array.from({ length: CONCURRENCY }, client));
  const { user, system } = process.cpuUsage(cpu);
  await node.stop();
  await stateMachine.close();
  return (user + system) / WRITES;
}

/** CPU time of the metrics for one write, in microseconds. */
function metricsMicros(): number {
  const { metrics, reporter } = reporting();
  const { observer } = reporter;
  const cpu = process.cpuUsage();
  for (let index = 1; index <= 1_000_000; index++) {
    observer.proposed(index);
    metrics.stored(0.001);
    observer.committed(index);
    observer.applied(1, 0.1);
  }
  const { user, system } = process.cpuUsage(cpu);
  return (user + system) / 1_000_000;
}

const median = (values: number[]): number => values.sort((a, b) => a - b)[Math.floor(values.length / 2)]!;

const micros: { on: number[]; off: number[] } = { on: [], off: [] };
for (let round = 0; round <= ROUNDS; round++) {
  const off = await writeMicros(false);
  const on = await writeMicros(true);
  if (round === 0) continue; // Warm-up.
  micros.off.push(off);
  micros.on.push(on);
}
const [on, off] = [median(micros.on), median(micros.off)];
console.log(`${WRITES} writes, ${CONCURRENCY} concurrent, medians of ${ROUNDS} rounds`);
console.log(
  `CPU per write: ${off.toFixed(1)} µs without metrics, ${on.toFixed(1)} with it, ratio ${(on / off).toFixed(3)}`,
);
console.log(`metrics alone: ${metricsMicros().toFixed(2)} µs`);
