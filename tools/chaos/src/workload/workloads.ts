import { connect } from "@dister/client";
import type { Chance } from "../chance.ts";
import type { Progress } from "../check/progress.ts";
import type { Cluster } from "../cluster.ts";
import { AppendWorkload } from "./append.ts";
import { CompareAndSetWorkload } from "./compare-and-set.ts";
import { LocalReadWorkload } from "./local-reads.ts";
import { LockWorkload } from "./lock.ts";
import { MultiKeyWorkload } from "./multi-key.ts";
import { ProbeWorkload } from "./probe.ts";
import { RegisterWorkload } from "./register.ts";
import { SetWorkload } from "./set.ts";
import type { Tally } from "./tally.ts";
import { WatchWorkload } from "./watch.ts";
import type { Workload, WorkloadParts } from "./workload.ts";

/** Operations per second of some workloads, instead of their defaults. */
export type Rates = Partial<Record<"compareAndSet" | "watch", number | undefined>>;

/** The workloads of one phase. */
export interface PhaseWorkloads {
  readonly all: readonly Workload[];
  readonly append: AppendWorkload;
  readonly probe: ProbeWorkload;
}

/** All workloads, each with its own keys. */
export function workloadsOf(options: {
  cluster: Cluster;
  chance: Chance;
  tally: Tally;
  progress: Progress;
  prefix: string;
  rates: Rates;
}): PhaseWorkloads {
  const { cluster, chance, tally, progress, prefix, rates } = options;
  // Outages are the point of a run.
  const onError = (): void => undefined;
  const partsFor = (name: string): WorkloadParts => ({
    api: cluster.api,
    connect: (node, options, components) =>
      connect({ urls: cluster.api.urlsFrom(node), transport: "http", onError, ...options, platform: components }),
    connectSocket: (node) => connect({ urls: cluster.api.urlsFrom(node), onError }),
    chance: chance.fork(name),
    prefix: `${prefix}${name}/`,
    tally,
    startCount: (node) => cluster.nodes[node]!.startCount,
  });
  const append = new AppendWorkload(partsFor("append"));
  const probe = new ProbeWorkload(partsFor("probe"), progress);
  const all = [
    new RegisterWorkload(partsFor("register")),
    new SetWorkload(partsFor("set")),
    append,
    new MultiKeyWorkload(partsFor("multi-key")),
    new LocalReadWorkload(partsFor("local-read")),
    new CompareAndSetWorkload(partsFor("compare-and-set"), rates.compareAndSet),
    new WatchWorkload(partsFor("watch"), rates.watch),
    new LockWorkload(partsFor("lock")),
    probe,
  ];
  return { all, append, probe };
}
