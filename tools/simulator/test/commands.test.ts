import { sampleSize } from "@dister/testing/internal";
import { expect, it } from "vitest";
import { runCommands } from "../src/commands/command-run.ts";

it.each(Array.from({ length: sampleSize(200, 5) }, (_, at) => at + 1))(
  "each command keeps the promise of its exit code, with the seed %d",
  { tags: "slow" },
  async (seed) => {
    const { violation, steps } = await runCommands(seed);
    expect(violation, steps.join("\n")).toBeNull();
  },
);
