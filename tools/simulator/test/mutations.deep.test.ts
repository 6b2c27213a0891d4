import { expect, test } from "vitest";
import { detectMutation } from "../src/mutations/detect.ts";
import { MUTATIONS } from "../src/mutations/list.ts";

/** Only mutations that few runs detect are tested here. `pnpm sim --mutations` tests all of them. */
const SEEDS_MAX = 20;

test.each(MUTATIONS.filter(({ seedsMax }) => seedsMax <= SEEDS_MAX).map(({ name, bug }) => [name, bug]))(
  "the mutation %s is detected: %s",
  async (name) => {
    const mutation = MUTATIONS.find((each) => each.name === name)!;
    const { isDetected, invariant } = await detectMutation(mutation);
    expect(isDetected).toBe(true);
    expect(mutation.detectedBy).toContain(invariant);
  },
);
