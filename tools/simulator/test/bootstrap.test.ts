import { sampleOf, sampleSize } from "@dister/testing/internal";
import { describe, expect, it } from "vitest";
import { BootstrapRun, type BootstrapSettings } from "../src/bootstrap/bootstrap-run.ts";
import { runGroup } from "../src/bootstrap/group-run.ts";

/** All nodes start at the same time, with all addresses in their peer lists. */
function settingsWithoutFaults(nodes: number, minNode: number): BootstrapSettings {
  const numbers = Array.from({ length: nodes }, (_, at) => at + 1);
  return { nodes, minNode, peers: numbers.map(() => numbers), startMs: numbers.map(() => 0), hasFaults: false };
}

const clustersOf = (run: BootstrapRun): Set<string> =>
  new Set(run.nodes.map(({ process }) => process?.identity.current.clusterId ?? ""));

function stop(run: BootstrapRun): void {
  for (const node of run.nodes) node.cutPower({});
}

describe("bootstrap", () => {
  it.each([
    [1, 1],
    [2, 2],
    [3, 2],
    [3, 3],
    [5, 3],
    [5, 5],
  ])("%d servers with MinNode %d that start at the same time form one cluster", async (nodes, minNode) => {
    for (let seed = 1; seed <= sampleSize(10, 2); seed++) {
      const run = new BootstrapRun(seed, settingsWithoutFaults(nodes, minNode));
      await run.advance(3_000);
      expect([seed, [...clustersOf(run)]]).toEqual([seed, [expect.stringMatching(/^[0-9A-F]{16}$/)]]);
      stop(run);
    }
  });

  it("bootstrap succeeds after a power loss at any disk operation, with and without the unsynced data", async () => {
    const reference = new BootstrapRun(1, settingsWithoutFaults(3, 3));
    await reference.advance(3_000);
    const steps = reference.nodes.map(({ files }) => files.operations);
    stop(reference);
    let crashes = 0;
    for (const position of [0, 1, 2]) {
      for (const isRetained of [false, true]) {
        for (const operations of sampleOf([...Array(steps[position]).keys()], 2, crashes)) {
          const run = new BootstrapRun(1, settingsWithoutFaults(3, 3));
          const node = run.nodes[position]!;
          node.files.haltAfter(operations);
          await run.advance(3_000);
          expect(node.process?.identity.current.clusterId ?? "").toBe("");
          node.cutPower({ keepSector: () => isRetained, keepName: () => isRetained });
          await run.advance(3_000);
          const clusters = [...clustersOf(run)];
          expect([position, isRetained, operations, clusters.length]).toEqual([position, isRetained, operations, 1]);
          expect(clusters).not.toContain("");
          stop(run);
          crashes++;
        }
      }
    }
    console.log(`${crashes} power losses`);
    expect(crashes).toBe(2 * sampleSize(steps[0]! + steps[1]! + steps[2]!, 6));
  });

  it("an initial member that waits for a lost one reports the command for the operator", async () => {
    const run = new BootstrapRun(1, settingsWithoutFaults(3, 3));
    const lost = run.nodes[2]!;
    lost.start();
    // It has an identity but cannot accept a proposal. The others have accepted it and wait.
    lost.files.haltAfter(0);
    await run.advance(2_000);
    lost.cutPower({});
    await run.advance(5, () => lost.cutPower({}));
    const reasons = run.nodes.flatMap(({ process }) => (process === null ? [] : [process.waitingFor]));
    expect(reasons.length).toBeGreaterThan(0);
    for (const reason of reasons)
      expect(reason).toMatch(/^waiting for the initial member n\d .*: restart it or, if .*dister node reset/);
    stop(run);
  });
});

it.each(sampleOf([1, 4, 7, 8]))(
  "the life of a group with the seed %d violates no invariant",
  { tags: "slow" },
  async (seed) => {
    expect((await runGroup(seed)).violation).toBeNull();
  },
);
