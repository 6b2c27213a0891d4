import { describe, expect, it } from "vitest";
import type { Answer, Call } from "../src/api.ts";
import { Chance } from "../src/chance.ts";
import { AGE_MS_MAX } from "../src/check/freshness.ts";
import { Progress } from "../src/check/progress.ts";
import { AppendWorkload } from "../src/workload/append.ts";
import { CompareAndSetWorkload } from "../src/workload/compare-and-set.ts";
import { LocalReadWorkload } from "../src/workload/local-reads.ts";
import { MultiKeyWorkload } from "../src/workload/multi-key.ts";
import { ProbeWorkload } from "../src/workload/probe.ts";
import { RegisterWorkload } from "../src/workload/register.ts";
import { SetWorkload } from "../src/workload/set.ts";
import { Tally } from "../src/workload/tally.ts";
import type { Workload, WorkloadParts } from "../src/workload/workload.ts";
import { type Bug, FaultyCluster } from "./faulty-cluster.ts";

const WORKLOADS = {
  register: RegisterWorkload,
  set: SetWorkload,
  append: AppendWorkload,
  "multi-key": MultiKeyWorkload,
  "local-read": LocalReadWorkload,
  "compare-and-set": CompareAndSetWorkload,
} as const satisfies Record<string, new (parts: WorkloadParts) => Workload>;

function partsOf(name: string, api: FaultyCluster): WorkloadParts {
  const { connect, connectSocket } = api;
  const names = { prefix: `${name}/`, startCount: () => 1 };
  return { api, connect, connectSocket, chance: new Chance(1), tally: new Tally(), ...names };
}

async function violationsOf(name: keyof typeof WORKLOADS, bug?: Bug): Promise<string[]> {
  const workload = new WORKLOADS[name](partsOf(name, new FaultyCluster(bug)));
  for (let round = 0; round < 60; round++) await Promise.all([workload.step(), workload.step(), workload.step()]);
  await workload.settle();
  return workload.violations();
}

describe("workloads", () => {
  it.each(Object.keys(WORKLOADS) as (keyof typeof WORKLOADS)[])(
    "the workload %s finds no violation in a correct cluster that refuses requests and loses replies",
    async (name) => {
      expect(await violationsOf(name)).toEqual([]);
    },
  );

  it.each([
    ["register", "loses a write"],
    ["register", "returns stale reads"],
    ["register", "applies a refused write"],
    ["set", "loses a write"],
    ["set", "applies a refused write"],
    ["set", "has different nodes"],
    ["append", "loses a write"],
    ["append", "applies a write twice"],
    ["append", "repeats an old write"],
    ["multi-key", "applies half a write"],
    ["multi-key", "returns stale reads"],
    ["multi-key", "loses a write"],
    ["compare-and-set", "ignores a condition"],
    ["compare-and-set", "loses a write"],
    ["compare-and-set", "returns stale reads"],
    ["local-read", "decreases its log id"],
    ["local-read", "loses a write"],
  ] as const)("the workload %s detects a cluster that %s", async (name, bug) => {
    expect(await violationsOf(name, bug)).not.toEqual([]);
  });
});

describe("the probe, at a node that always reports ready and refuses every local read as behind", () => {
  /** @param requestMs - how long each request takes. */
  async function violationsAfter(requestMs: number): Promise<string[]> {
    let nowMs = 0;
    const call = (_node: number, { path }: Call): Promise<Answer> => {
      const times = { startMs: nowMs, endMs: nowMs + requestMs };
      nowMs = times.endMs;
      const result = path.includes("consistency=local")
        ? ({ outcome: "refused", status: 503, code: "DISTER_ERR_BEHIND" } as const)
        : ({ outcome: "ok", status: 200, code: undefined } as const);
      return Promise.resolve({ ...result, ...times, data: { logId: 10_000 }, logId: 10_000 });
    };
    const parts = { ...partsOf("probe", new FaultyCluster()), api: { nodeCount: 1, call } };
    const probe = new ProbeWorkload(parts, new Progress());
    await probe.step();
    return probe.violations();
  }

  it("reports a refusal that comes right after the state was confirmed", async () => {
    expect(await violationsAfter(1)).toEqual([expect.stringContaining("a ready node does not serve")]);
  });

  it("accepts a refusal if the requests are so slow that the state may have become stale", async () => {
    expect(await violationsAfter(AGE_MS_MAX / 2)).toEqual([]);
  });
});
