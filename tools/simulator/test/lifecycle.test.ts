import { sampleSize } from "@dister/testing/internal";
import { expect, it } from "vitest";
import { runLifecycle } from "../src/lifecycle/lifecycle-run.ts";

/** In this run, a server joins from a snapshot whose members are all gone. */
const OLD_SNAPSHOT_SEED = 842;

it.each([...Array.from({ length: sampleSize(100, 3) }, (_, at) => at + 1), OLD_SNAPSHOT_SEED])(
  "an operator who waits only for readiness keeps the cluster, with the seed %d",
  { tags: "slow" },
  async (seed) => {
    const { violation, steps, writes } = await runLifecycle(seed);
    expect(violation, steps.join("\n")).toBeNull();
    expect(writes).toBeGreaterThan(5);
  },
);
