import { logIdOf } from "@dister/types";
import { expect, test } from "vitest";
import { type Sample, withSample } from "./samples.ts";
import type { Status } from "./status.ts";

test("the jump of the log index in a restore is no rate of entries", () => {
  const statuses: Partial<Status>[] = [
    { cluster: "A", appliedLogId: logIdOf(10, 0) },
    { cluster: "A", appliedLogId: logIdOf(15, 0) },
    { cluster: "B", appliedLogId: logIdOf(6e10, 0) },
  ];
  const samples = statuses.reduce<Sample[]>(
    (earlier, status, at) => withSample(earlier, at * 1_000, { members: [], ...status } as Status, undefined),
    [],
  );
  expect(samples.map(({ entriesPerSecond }) => entriesPerSecond)).toEqual([undefined, 5, undefined]);
});
