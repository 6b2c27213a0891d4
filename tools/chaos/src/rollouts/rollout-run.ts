import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Client, connect } from "@dister/client";
import { deploy } from "@dister/deploy";
import { reservePorts } from "@dister/testing/internal";
import { sleep } from "@dister/types/internal/timers";
import { systemClock } from "@dister/types/system";
import { Chance } from "../chance.ts";
import { logViolations, readNodeLogs } from "../check/node-logs.ts";
import { Cluster, type ClusterOptions } from "../cluster.ts";
import { NEMESES } from "../nemesis/nemeses.ts";
import { saveBackup } from "../restores/restore-run.ts";
import { waitFor } from "../wait-for.ts";
import { progressViolations, rolloutViolations } from "./checks.ts";
import { Children } from "./child.ts";
import type { Evidence } from "./evidence.ts";
import { Fleet, RELEASED_SETTINGS, SERVICES } from "./fleet.ts";
import { Observer } from "./observer.ts";
import { Operator, ROLLOUTS } from "./operator.ts";
import { restoreAndDecide } from "./restore-scenario.ts";
import { Traffic } from "./traffic.ts";

/** Time limit until all instances use the stored values. A machine whose fetches have failed tries again only after up to a minute. */
const SETTLE_MS = 120_000;

interface RolloutRunOptions extends Omit<ClusterOptions, "chance"> {
  readonly seed: number;
  /** Duration of the faults. */
  readonly totalMs: number;
  /** Those for the nodes. */
  readonly nemeses: readonly string[];
  /** Only servers fail, and only good values are rolled out. Nine in ten must finish. */
  readonly progress: boolean;
  readonly signal: AbortSignal;
  readonly onLine: (line: string) => void;
}

interface Parts {
  readonly cluster: Cluster;
  readonly client: Client;
  readonly children: Children;
  readonly fleet: Fleet;
  readonly observer: Observer;
  readonly traffic: Traffic;
  /** Ends the watches and the requests. */
  readonly ending: AbortController;
}

/** Changes the services again and again, while nodes, instances, and the rollouts have faults. Returns the violations. */
export async function runRollouts(options: RolloutRunOptions): Promise<string[]> {
  const cluster = await Cluster.start({ ...options, hasAgent: true, chance: new Chance(options.seed) });
  const urls = cluster.api.urlsFrom(0);
  const client = connect({ urls, onError: () => undefined });
  const ending = new AbortController();
  let fleet: Fleet | undefined;
  try {
    for (const service of SERVICES) {
      const code = service === "released" ? { release: "initial", settings: RELEASED_SETTINGS } : {};
      const settings = { processes: {}, ...code.settings, ...ROLLOUTS[service] };
      await deploy(client, { service, variables: { NAME: `${service}-initial` }, ...code, settings });
    }
    const traffic = new Traffic(ending.signal);
    const [children, observer] = [new Children(options.directory, urls), new Observer(client, traffic)];
    fleet = new Fleet(children, cluster, await reservePorts(3));
    const testing = test({ cluster, client, children, fleet, observer, traffic, ending }, options);
    return await Promise.race([testing, observer.run(ending.signal).then(() => testing)]);
  } finally {
    ending.abort();
    await fleet?.stop();
    await client.close();
    await cluster.close();
  }
}

async function test(parts: Parts, options: RolloutRunOptions): Promise<string[]> {
  const { cluster, fleet, observer, traffic } = parts;
  const before = await settle(parts);
  if (before.length > 0) throw new Error(`the services did not start: ${before.join("; ")}`);
  const backup = await saveBackup(cluster, join(options.directory, "first.backup"));
  const { rollouts, violations } = await runFaults(parts, options);
  violations.push(...(await settle(parts)).map((difference) => `after the faults, ${difference}`));
  options.onLine(`requests: ${[...traffic.counts].map(([outcome, count]) => `${count} x ${outcome}`).join(", ")}`);
  // A restore loses versions on purpose, so the evidence ends here.
  parts.ending.abort();
  const { instances, stored, trials } = observer;
  const evidence: Evidence = {
    programs: fleet.events(),
    instances,
    stored,
    trials,
    outages: [...fleet.outages],
    rollouts,
  };
  writeFileSync(join(options.directory, "evidence.json"), JSON.stringify(evidence));
  const outcomes = rollouts.map(({ service, name, harm, code }) => {
    const change = name === undefined ? "restart" : `${harm ?? "good"} value`;
    return `${change} for ${service}, ${code === null ? "killed" : `code ${code}`}`;
  });
  options.onLine(`rollouts:${countsText(outcomes)}`);
  // The last reading of the logs has all alarms, but only the later elections.
  violations.push(...logViolations({ ...readNodeLogs(cluster.nodes), alarms: [] }));
  const checkedMs = Date.now();
  if (options.progress) violations.push(...progressViolations(evidence));
  else if (violations.length === 0) {
    const scenario = await restoreAndDecide(parts, backup, new Chance(options.seed).fork("restore"));
    options.onLine(`decisions after the restore:${countsText(scenario.decisions)}`);
    violations.push(...scenario.violations, ...(await settle(parts)).map((text) => `after the restore, ${text}`));
  }
  await fleet.stop();
  return [
    ...rolloutViolations(evidence),
    ...violations,
    ...fleet.violations,
    ...cluster.unexpectedExits.map((exit) => `unexpected exit: ${JSON.stringify(exit)}`),
    ...logViolations(readNodeLogs(cluster.nodes, checkedMs)),
  ];
}

/** Resolves when all faults and all rollouts have ended. */
async function runFaults({ cluster, client, children, fleet, observer }: Parts, options: RolloutRunOptions) {
  const chance = new Chance(options.seed);
  const ending = new AbortController();
  const { signal } = ending;
  const [acts, violations]: [string[], string[]] = [[], []];
  const repeat = async (purpose: string, act: (own: Chance) => Promise<string | undefined>): Promise<void> => {
    for (let turn = 0; ; turn++) {
      const own = chance.fork(`${purpose} ${turn}`);
      await sleep(systemClock, own.integer(5_000, 20_000), signal);
      if (signal.aborted) return;
      const done = await act(own);
      if (done !== undefined) acts.push(`${purpose}: ${done}`);
    }
  };
  const nemeses = options.nemeses.map((name) => NEMESES.get(name)!).filter((one) => !one.unavailable(cluster));
  const disturbNodes = async (own: Chance): Promise<string | undefined> => {
    const nemesis = own.one(nemeses);
    const report = (violation: string): void => void violations.push(violation);
    children.note(`${nemesis.name} of nodes begins`);
    const outage = fleet.takeOut("nodes");
    const done = await nemesis.act({ cluster, chance: own, progress: { isUndecided: false }, signal, report });
    children.note(`${nemesis.name} of nodes ends: ${done}`);
    // Without a majority for most of the time, few rollouts would begin.
    if (!signal.aborted) await cluster.waitForRecovery();
    outage.toMs = Date.now();
    return done && `${nemesis.name} ${done}`;
  };
  const count = (act: string): void => void acts.push(`rollouts, ${act}`);
  const operators = SERVICES.map(
    (service) =>
      new Operator(service, chance.fork(service), { children, client, fleet, signal, count, trials: observer.trials }),
  );
  await Promise.all([
    sleep(systemClock, options.totalMs, options.signal).then(() => ending.abort()),
    nemeses.length > 0 && repeat("nodes", disturbNodes).then(() => cluster.heal()),
    !options.progress &&
      repeat("instances", (own) => (own.is(0.3) ? fleet.disturbAgent(own, signal) : fleet.disturb(own, signal))),
    !options.progress &&
      repeat("machines", (own) => (own.is(0.6) ? fleet.fillDisk(own, signal) : fleet.blockFetches(own, signal))),
    ...operators.map((operator) => (options.progress ? operator.runUndisturbed() : operator.run())),
  ]);
  options.onLine(`faults:${countsText(acts)}`);
  return { rollouts: operators.flatMap(({ finished }) => finished), violations };
}

/** Waits until all programs use the stored values, and returns the differences that remain. */
async function settle({ observer, fleet, ending }: Parts): Promise<string[]> {
  let differences: string[] = [];
  await waitFor(async () => {
    await sleep(systemClock, 500);
    const reads = [observer.differences(fleet), ...(ending.signal.aborted ? [] : [observer.backlog()])];
    differences = await Promise.all(reads).then(
      (lists) => lists.flat(),
      (error: Error) => [`a read fails: ${error.message}`],
    );
    return differences.length === 0;
  }, SETTLE_MS);
  return differences;
}

function countsText(items: readonly string[]): string {
  return [...Map.groupBy(items.toSorted(), String)].map(([item, all]) => `\n  ${all.length} x ${item}`).join("");
}
