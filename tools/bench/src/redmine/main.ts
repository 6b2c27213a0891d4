// `pnpm bench redmine [--sites N] [--gap SECONDS] [--baseline VISITORS] [RELEASE...]` deploys releases of a real Redmine.

import { mkdtempSync, writeFileSync } from "node:fs";
import { loadavg, tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { connect } from "@dister/client";
import { readApplication, readWithLists } from "@dister/deploy/internal/browser";
import { requirePrograms } from "../programs.ts";
import { System } from "../systems.ts";
import { seedDatabase } from "./copy.ts";
import { RELEASES, type Release } from "./releases.ts";
import { NEW, Site } from "./site.ts";
import { Traffic } from "./traffic.ts";

/** The watch after the command ends with the first of these limits. */
const WATCH_MS = 8 * 60_000;
const WATCH_VISITORS = 120;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    sites: { type: "string", default: "5" },
    gap: { type: "string", default: "2.5" },
    baseline: { type: "string", default: "150" },
  },
});

requirePrograms("nginx");
const directory = mkdtempSync(join(tmpdir(), "dister-redmine-"));
console.log(`The sites and their logs stay in ${directory}.`);
const database = await seedDatabase(join(directory, "seed"));
const node = await System.dister("dister", { nodes: 1 });
const url = `http://127.0.0.1:${node.ports[0]}`;
const client = connect({ urls: url });
const waiting = RELEASES.filter(({ name }) => positionals.length === 0 || positionals.includes(name));
/** Redmine needs a whole core to start, so the sites open one after another. */
let opening: Promise<unknown> = Promise.resolve();
try {
  await Promise.all(Array.from({ length: Number(values.sites) }, work));
} finally {
  await client.close();
  await node.stop();
}

async function work(): Promise<void> {
  for (let release = waiting.shift(); release !== undefined; release = waiting.shift()) {
    const site = new Site(join(directory, release.name), url);
    try {
      console.log(JSON.stringify(await run(site, release)));
    } catch (error) {
      console.error(`The run of ${release.name} has failed:`, error);
      process.exitCode = 1;
    } finally {
      writeFileSync(join(directory, `${release.name}.log`), await site.close());
    }
  }
}

async function run(site: Site, release: Release): Promise<object> {
  const opened = opening.then(() => site.open(release, database));
  opening = opened.catch(() => {});
  const traffic = new Traffic(await opened, 1_000 * Number(values.gap));
  let startMs: number;
  let outcome: object;
  try {
    while (traffic.visitors <= Number(values.baseline)) await delay(500);
    startMs = performance.now();
    outcome = await deploy(site, release.name, traffic);
  } finally {
    await traffic.stop();
  }
  const harms = traffic.harms.filter(({ atMs }) => atMs >= startMs);
  const groups = Map.groupBy(harms, (harm) => `${harm.what} from ${harm.release}`);
  const durationsMs = traffic.durationsMs.toSorted((a, b) => a - b);
  return {
    release: release.name,
    kind: release.kind,
    ...outcome,
    harmed: Object.fromEntries([...groups].map(([key, group]) => [key, group.length])),
    harmedBefore: traffic.harms.length - harms.length,
    medianMs: Math.round(durationsMs[Math.floor(0.5 * durationsMs.length)]!),
    p95Ms: Math.round(durationsMs[Math.floor(0.95 * durationsMs.length)]!),
    load: Math.round(loadavg()[1]!),
  };
}

/** Deploys the new release, and watches it until it is rolled back or a limit is reached. */
async function deploy(site: Site, service: string, traffic: Traffic): Promise<object> {
  const startMs = performance.now();
  const baselineVisitors = traffic.visitors;
  const { code } = await site.dister("deploy", service, NEW).ended;
  const endMs = performance.now() + WATCH_MS;
  const lastVisitor = traffic.visitors + WATCH_VISITORS;
  await site.dister("rollout", "status", service).ended;
  let application = await readApplication(client, service);
  while (application.head?.current.release === NEW && performance.now() < endMs && traffic.visitors < lastVisitor) {
    await delay(1_000);
    application = await readApplication(client, service);
  }
  const seconds = Math.round((performance.now() - startMs) / 1_000);
  const visitors = traffic.visitors - baselineVisitors;
  await site.dister("rollout", "status", service).ended;
  const { rollouts } = await readWithLists(client, service);
  const alerts = application.bake?.alerts.map(({ reason }) => reason) ?? [];
  const verdict = application.verdict?.failure?.reason ?? rollouts.at(-1)?.rollout.failure?.reason;
  const kept = alerts.length > 0 ? "alert" : "stored";
  const rejected = code === 0 ? "rolled back" : "not deployed";
  return { result: application.head?.current.release === NEW ? kept : rejected, seconds, visitors, verdict, alerts };
}
