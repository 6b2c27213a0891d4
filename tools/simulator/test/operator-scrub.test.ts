import { DisterError } from "@dister/types";
import { expect, test } from "vitest";
import { OPERATOR_FAULTS } from "../src/faults/operator-faults.ts";
import type { Fault } from "../src/faults/plan.ts";
import { proposeWrites } from "../src/faults/story.ts";
import { Cluster } from "../src/simulation/cluster.ts";
import type { Process } from "../src/simulation/process.ts";
import { settingsOf } from "../src/simulation/settings.ts";
import { Simulation } from "../src/simulation/simulation.ts";
import { Trace } from "../src/simulation/trace.ts";

const SCRUB: Fault = { number: 0, kind: "operator.scrub", atMs: 0, durationMs: 0, target: 0, variant: 0, extra: 0 };

/** Starts three nodes, and writes until the log of the leader has complete files to verify. */
async function startCluster(): Promise<{ cluster: Cluster; simulation: Simulation; leader: Process }> {
  const simulation = new Simulation(1, new Trace(false));
  const settings = settingsOf(1);
  const compaction = { ...settings.compaction, checkpointEntries: 1_000 };
  const cluster = new Cluster(simulation, {
    ...settings,
    voters: 3,
    spares: 0,
    log: { ...settings.log, entriesPerFile: 3 },
    compaction,
  });
  for (const machine of cluster.machines) simulation.after(0, "start", () => machine.start());
  await simulation.run(10_000, () => (cluster.leader?.status.commitIndex ?? 0) > 0);
  const leader = cluster.leader!;
  const random = simulation.random("writes");
  while (leader.status.lastIndex < 10) {
    leader.run(() => proposeWrites(cluster, leader, random));
    await simulation.run(simulation.nowMs + 100);
  }
  return { cluster, simulation, leader };
}

test("log verification on a disk with an injected fault stops the process without a violation", async () => {
  const { cluster, simulation, leader } = await startCluster();
  leader.machine.disk.haltAfter(0);
  OPERATOR_FAULTS["operator.scrub"](cluster, SCRUB);
  expect(leader.isAlive).toBe(false);
  await simulation.run(simulation.nowMs + 10);
});

test.each([
  ["a programming error", new TypeError("not a function")],
  [
    "a disk error without an injected fault",
    new DisterError("DISTER_ERR_DISK", { operation: "read", path: "/", reason: "EIO" }),
  ],
])("log verification that stops the process with %s is a violation", async (_, error) => {
  const { cluster, simulation, leader } = await startCluster();
  leader.log.verify = () => {
    throw error;
  };
  OPERATOR_FAULTS["operator.scrub"](cluster, SCRUB);
  await expect(simulation.run(simulation.nowMs + 10)).rejects.toThrow(
    /unexpected-stop.*stopped without an injected fault/,
  );
});
