import { expect, test } from "vitest";
import { shrink } from "./shrink.ts";

test.each([[[3]], [[0, 9]], [[2, 3, 11]], [[0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11]], [[]]])(
  "shrinking twelve faults returns those that cause the failure: %j",
  async (needed) => {
    const all = Array.from({ length: 12 }, (_, at) => at);
    let runs = 0;
    const remaining = await shrink(all, async (faults) => {
      runs++;
      return needed.every((fault) => faults.includes(fault));
    });
    expect(remaining).toEqual(needed);
    expect(runs).toBeLessThan(100);
  },
);
