import { randomInt } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { rebuildCli } from "@dister/build";
import { type Census, gapOf, takeCensus } from "./census.ts";
import { Fleet } from "./fleet.ts";
import type { NodeKind } from "./host-program.ts";
import { BACKENDS, KEY_PREFIX, type Site, sharedTokenFile } from "./plan.ts";
import { Processes } from "./processes.ts";
import { Servers } from "./servers.ts";
import { poll } from "./waits.ts";

export interface ClusterOptions extends Pick<Site, "roots" | "work"> {
  readonly kind: NodeKind;
  /** The directory for the logs. Without it, they are removed with the data. */
  readonly logs: string | undefined;
  readonly profiles: string | undefined;
}

export interface Cluster {
  readonly site: Site;
  readonly servers: Servers;
  readonly fleet: Fleet;
  readonly processes: Processes;
}

/** Runs a function with a new cluster that has no machines yet, and then removes all its processes and files. */
export async function withCluster<T>(options: ClusterOptions, run: (cluster: Cluster) => Promise<T>): Promise<T> {
  const { roots, work, kind, logs, profiles } = options;
  for (const root of new Set(Object.values(roots))) await rebuildCli(root);
  const directory = mkdtempSync(join(tmpdir(), "dister-bench-"));
  const remove = (): void => rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  // A signal ends this process without the `finally` below.
  process.once("exit", remove);
  try {
    await using processes = new Processes({ logs: logs ?? directory, profiles });
    // A network of its own lets several runs share a machine.
    const site = { roots, work, directory, network: `127.${randomInt(100, 250)}` };
    const servers = new Servers(site, processes);
    await servers.setUp();
    await grantRights(servers, site);
    if (work === "real") await registerBackends(servers);
    return await run({ site, servers, processes, fleet: new Fleet({ site, servers, processes, kind }) });
  } finally {
    remove();
  }
}

/** Waits until callers get the instances of all machines, and these hold their locks. */
export function untilInUse({ servers, fleet }: Cluster, limitMs = 120_000): Promise<Census> {
  const complete = async (): Promise<Census> => {
    const census = await takeCensus(servers);
    const gap = gapOf(census, fleet.plans);
    if (gap !== undefined) throw new Error(gap);
    return census;
  };
  // A large census costs a server much time, so it is repeated less often.
  return poll("all instances to be in use", complete, { limitMs, pauseMs: 500 + fleet.size });
}

/** Lets the tokens of all nodes read and write keys, and creates the token that the programs of some machines share. */
async function grantRights(servers: Servers, site: Site): Promise<void> {
  const { items } = await servers.call<{ items: { name: string; rules: string[] }[] }>("GET /api/v1/roles");
  const { rules } = items.find(({ name }) => name === "node")!;
  await servers.send("PUT /api/v1/roles/node", {
    rules: [...rules, `kv:read ${KEY_PREFIX}`, `kv:write ${KEY_PREFIX}`],
  });
  const shared = { name: "programs", rules: ["service:write", "checks"], roles: ["node"] };
  const { secret } = await servers.call<{ secret: string }>("POST /api/v1/tokens", shared);
  writeFileSync(sharedTokenFile(site), secret, { mode: 0o600 });
}

async function registerBackends(servers: Servers): Promise<void> {
  const instances = [1, 2, 3].map((at) => ({ host: `127.254.0.${at}`, port: 5_432, checks: [] }));
  const services = BACKENDS.map((name) => ({ name, instances }));
  await servers.send("POST /api/v1/batch/set-services", services);
}
