import { until } from "@dister/testing/internal";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type Attack, type Attacks, TestedElsewhere } from "./hostile-tenant/attack.ts";
import { AttackedCluster } from "./hostile-tenant/attacked-cluster.ts";
import { ATTACKS } from "./hostile-tenant/attacks.ts";

/** With the default of `Election.timeoutMs`, a longer pause of the leader can cause an election. */
const PAUSE_MS_MAX = 1_000;

/** About half of it is expected: compiled code, tables that have grown, and the request ids of the second team. */
const GROWTH_MIB_MAX = 30;

const limits = Object.entries<Attacks>(ATTACKS);

describe("a second team is not disturbed by an attack on", () => {
  let cluster: AttackedCluster;
  let term: number;
  let heapsMiB: number[];

  async function start(): Promise<void> {
    cluster = await AttackedCluster.start();
    await cluster.displaceWrites();
    expect(cluster.takeFailures()).toEqual([]);
    term = await cluster.term();
    heapsMiB = await cluster.heapsMiB();
    // The start of a node is no part of an attack.
    await cluster.takePauseMs();
  }
  beforeAll(start);
  afterAll(() => cluster.close());

  async function withstand(attack: Attack): Promise<void> {
    const outcome = await attack(cluster).catch((error: unknown) => error);
    // While the connections of the attackers are still open.
    await cluster.teamRound();
    await cluster.dismissAttackers();
    const failures = cluster.takeFailures();
    const pauseMs = await cluster.takePauseMs();
    expect.soft(failures).toEqual([]);
    const termBefore = term;
    term = await cluster.term();
    expect.soft(term).toBe(termBefore);
    expect.soft(pauseMs).toBeLessThan(PAUSE_MS_MAX);
    if (outcome !== undefined) throw outcome;
  }

  for (const [limit, attacks] of limits) {
    if (attacks instanceof TestedElsewhere) continue;
    for (const [name, attack] of Object.entries(attacks)) {
      test(`${limit}: ${name}`, async ({ onTestFailed }) => {
        // One failure must not fail all later attacks.
        onTestFailed(async () => {
          const output = cluster.outputOfEnded;
          if (output === undefined) return;
          console.error(`a node has ended: ${output}`);
          await cluster.close();
          await start();
        });
        await cluster.whileAlive(() => withstand(attack));
      });
    }
  }

  test("all of them, after which the memory of the nodes has come back", async () => {
    await cluster.displaceWrites();
    let growthMiB: number[] = [];
    // A checkpoint retains the state and the history of its start until it ends.
    await until(
      async () => {
        growthMiB = (await cluster.heapsMiB()).map((heapMiB, at) => heapMiB - heapsMiB[at]!);
        return Math.max(...growthMiB) < GROWTH_MIB_MAX;
      },
      () => `the servers and the client node have grown by ${growthMiB.join(", ")} MiB`,
    );
  });
});
