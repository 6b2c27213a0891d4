// A machine with an agent at a sole leader. The addresses are only texts: the probes are replaced.

import type { ProbeResult } from "@dister/health";
import { usability } from "@dister/model/services";
import type { InstanceSpec } from "@dister/types/internal";
import { sleep } from "@dister/types/internal/timers";
import { LeaderBench } from "./leader-bench.ts";

export const AGENT = "00000000000000B1";
const ADDRESS = "192.0.2.1";
export const NAME = { service: "web", id: "1" };
const RESULTS = {
  open: { ok: true, answered: true },
  refused: { ok: false, answered: true, failure: "refused" },
  timeout: { ok: false, answered: false, failure: "timeout" },
  notRun: { ok: false, answered: false, failure: "notRun" },
} as const;

const USES = { healthy: "used", lastResort: "last resort", none: "unused" } as const;

export interface Setup {
  readonly port?: keyof typeof RESULTS;
  readonly leaseMs?: number;
  readonly address?: string;
  readonly instances?: (bench: LeaderBench) => Promise<Partial<InstanceSpec>[]> | Partial<InstanceSpec>[];
}

/** A machine whose agent has sent heartbeats for a while, the last one just now. */
export async function machine({
  port = "open",
  leaseMs = 15_000,
  address = ADDRESS,
  instances = () => [{}],
}: Setup = {}) {
  const bench = await LeaderBench.open();
  const now = { port, connectionCount: 0 };
  bench.probe = async ({ timeoutMs }): Promise<ProbeResult> => {
    const found = now.port;
    now.connectionCount++;
    if (found === "timeout") await sleep(bench.clock, timeoutMs);
    return { ...RESULTS[found], latencyMs: 0, output: found };
  };
  const claim = { name: "web1", agent: AGENT, address, aliases: [], place: { directory: "", boot: "" } };
  const flags = { isMember: false, isCopy: false, keepsAddress: false };
  const join = () => bench.write({ type: "machineJoin", ...claim, ...flags, leaseMs });
  const beat = async (ms = 0): Promise<void> => {
    for (let passedMs = 0; passedMs <= ms; passedMs += 1_000) {
      if (passedMs > 0) await bench.pass(1_000);
      bench.leader.heard({ agents: [AGENT], reports: [] });
    }
  };
  const instance = () => bench.state.instance(NAME)!;
  const vote = async (status: 0 | 1, definedIndex = instance().definedIndex): Promise<void> => {
    const report = { key: "web/1 1", definedIndex, status, output: "", latencyMs: null, checks: 1 };
    const votes = [{ ...report, cause: status ? undefined : ("answered" as const) }];
    bench.leader.heard({ agents: [], reports: [{ agent: AGENT, votes, isAll: true }] });
    await bench.pass(300);
  };
  await join();
  const defaults = { host: ADDRESS, agent: AGENT, checks: [] };
  const given = await instances(bench);
  await bench.register({
    name: "web",
    instances: given.map((fields, at) => ({ id: String(at + 1), port: at + 1, ...defaults, ...fields })),
  });
  await beat(3_000);
  const use = () => USES[bench.state.instance(NAME) ? usability(instance()) : "none"];
  const stop = () => bench.write({ type: "machineStop", agent: AGENT });
  return { bench, now, join, beat, vote, stop, use };
}
