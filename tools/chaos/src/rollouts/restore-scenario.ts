import type { Client } from "@dister/client";
import { differencesOf, readApplication } from "@dister/deploy/internal/browser";
import { sleep } from "@dister/types/internal/timers";
import { systemClock } from "@dister/types/system";
import type { Chance } from "../chance.ts";
import type { Cluster } from "../cluster.ts";
import { replaceCluster } from "../restores/restore-run.ts";
import { waitFor } from "../wait-for.ts";
import { type Children, CLI } from "./child.ts";
import { type Fleet, SERVICES, type Service } from "./fleet.ts";

interface ScenarioParts {
  readonly cluster: Cluster;
  readonly client: Client;
  readonly children: Children;
  readonly fleet: Fleet;
}

/** The time limit until all machines have reported to the restored cluster. */
const REPORT_MS = 60_000;
/** The exit code of a change that is refused because a machine disagrees. */
const CONFLICT = 8;

/**
 * Restores a backup under the running machines. They must keep their processes, and changes must be refused, until a person decides.
 * @returns what was decided for each service, and the violations.
 */
export async function restoreAndDecide(parts: ScenarioParts, backup: string, chance: Chance) {
  const { cluster, children, fleet } = parts;
  const before = fleet.running().sort().join(", ");
  const decisions: string[] = [];
  const violations: string[] = [];
  children.note("the backup is restored");
  // With --force, because the proxy of a dead node still accepts connections.
  await replaceCluster(cluster, chance.one(cluster.nodes), ["restore", "--from", backup, "--force"]);
  const offers = await Promise.all(SERVICES.map((service) => awaitReports(parts, service)));
  const after = fleet.running().sort().join(", ");
  if (after !== before) violations.push(`the restore has replaced the processes ${before} with ${after}`);
  for (const [at, service] of SERVICES.entries()) {
    const machines = offers[at];
    if (machines === undefined) violations.push(`a machine of ${service} has not reported to the restored cluster`);
    if (machines === undefined || machines.length === 0) continue;
    const run = (name: string, ...args: string[]) => children.start(`${service}-${name}`, [CLI, ...args]).ended;
    const code = await run("refused", "restart", service);
    if (code !== CONFLICT) violations.push(`a restart of ${service} has ended with ${code} before anybody decided`);
    const decision = chance.is(0.5) ? "--take-cluster" : `--take=${chance.one(machines)}`;
    decisions.push(`${service} ${decision}, code ${await run("reconcile", "reconcile", service, decision)}`);
  }
  return { decisions, violations };
}

/** Waits until all machines of a service have reported. Returns those that disagree, or undefined at the time limit. */
async function awaitReports({ client, fleet }: ScenarioParts, service: Service): Promise<string[] | undefined> {
  const count = fleet.machines.filter((machine) => machine.service === service).length;
  let names: string[] | undefined;
  await waitFor(async () => {
    await sleep(systemClock, 500);
    const application = await readApplication(client, service).catch(() => undefined);
    const reported = application?.instances.filter(({ report }) => report?.headIndex === application.headIndex);
    if (reported?.length === count) names = differencesOf(application!).machines.map(({ name }) => name);
    return names !== undefined;
  }, REPORT_MS);
  return names;
}
