// Which instances of a recent backup are last resorts in the restored cluster.

import { expect } from "vitest";
import { check } from "./check.ts";
import { joined, PROBE } from "./machine-steps.ts";

/** Each instance is its tags, and whether it passes. Only an instance whose id is listed last becomes a last resort. */
const CASES: [string, [string[], boolean][], number[]][] = [
  [
    "a primary",
    [
      [["primary"], true],
      [["replica"], true],
      [["replica"], true],
    ],
    [1, 2],
  ],
  [
    "a primary that shares a tag",
    [
      [["db", "primary"], true],
      [["db"], true],
      [["db"], true],
    ],
    [1, 2],
  ],
  [
    "the only passing instance beside a standby",
    [
      [[], true],
      [[], false],
    ],
    [],
  ],
  [
    "no instance among equals",
    [
      [["web"], true],
      [["web"], true],
      [["web"], false],
    ],
    [0, 1],
  ],
  ["no instance that is alone in its service", [[["web"], true]], [0]],
];

for (const [name, instances, lastResorts] of CASES) {
  check(`after a restore, ${name} waits for evidence`, async (store, make) => {
    const { register, report } = await joined(store, make);
    for (const [at, [tags, passes]] of instances.entries()) {
      await register({ id: String(at), tags, checks: [PROBE] });
      await report("probe", passes ? "passing" : "critical", { id: String(at) });
    }
    store.renumber(1_000);
    expect([...store.doubtResults(1)]).toEqual(lastResorts.map((id) => `web/${id}`));
  });
}
