import { randomInt } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { rebuildCli } from "@dister/build";
import { type Census, takeCensus } from "./census.ts";
import { Fleet } from "./fleet.ts";
import type { NodeKind } from "./host-program.ts";
import { INSTANCES_PER_MACHINE } from "./plan.ts";
import { Processes } from "./processes.ts";
import { Servers } from "./servers.ts";
import { poll } from "./waits.ts";

export interface ClusterOptions {
  readonly root: string;
  readonly kind: NodeKind;
  /** The directory for the logs. Without it, they are removed with the data. */
  readonly logs: string | undefined;
  readonly profiles: string | undefined;
}

export interface Cluster {
  readonly servers: Servers;
  readonly fleet: Fleet;
  readonly processes: Processes;
}

/** Runs a function with a new cluster that has no machines yet, and then removes all its processes and files. */
export async function withCluster<T>(options: ClusterOptions, run: (cluster: Cluster) => Promise<T>): Promise<T> {
  const { root, kind, logs, profiles } = options;
  await rebuildCli(root);
  const directory = mkdtempSync(join(tmpdir(), "dister-bench-"));
  const remove = (): void => rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  // A signal ends this process without the `finally` below.
  process.once("exit", remove);
  try {
    await using processes = new Processes({ logs: logs ?? directory, profiles });
    // A network of its own lets several runs share a machine.
    const site = { root, directory, network: `127.${randomInt(100, 250)}` };
    const servers = new Servers(site, processes);
    await servers.setUp();
    return await run({ servers, processes, fleet: new Fleet({ site, servers, processes, kind }) });
  } finally {
    remove();
  }
}

/** Waits until callers get the instances of so many machines. */
export function untilInUse(servers: Servers, machineCount: number, limitMs = 120_000): Promise<Census> {
  const wanted = machineCount * INSTANCES_PER_MACHINE;
  const complete = async (): Promise<Census> => {
    const census = await takeCensus(servers);
    if (census.instances.size !== wanted) throw new Error(`${census.instances.size} instances are in use`);
    if (census.agents.size < machineCount) throw new Error(`${census.agents.size} agents have a lease`);
    return census;
  };
  // A large census costs a server much time, so it is repeated less often.
  return poll(`${wanted} instances in use`, complete, { limitMs, pauseMs: 500 + machineCount });
}
