// People copy the workers of docs/guides/any-language.md. So each goes, behind nginx, through the bad days that the tests of the
// library's leases, locks, and registrations know.

import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { type Child, eventually, sampleOf, until } from "@dister/testing/internal";
import { afterAll, beforeAll, describe, test } from "vitest";
import { EXAMPLES, isInstalled, outcomeOf } from "../programs.ts";
import { type Fault, type Site, type SiteOptions, startSite } from "./worker-site.ts";

const TTL_MS = 15_000;
const WRITE = "POST /batch/set-keys";
const isRenewal = (call: string): boolean => call.endsWith("/renew");
const isConfirmedRenewal = (call: string): boolean => call.endsWith("/renew 200");
const BROKEN: Fault = { answer: (response) => response.destroy() };
const SILENT: Fault = { answer: () => {} };

/** Starts ann, and waits until she has the lock and has painted. */
async function leader(site: Site): Promise<Child> {
  const ann = site.worker("ann");
  await site.paint("red", ann, "ann");
  return ann;
}

/** Waits until a worker is in the queue of the lock. */
async function waiting(site: Site, worker: Child): Promise<Child> {
  await until(async () => (await site.client.locks())[0]?.waiting === 1);
  return worker;
}

/** Gives a fault to the first call of each kind that the filter accepts. */
function firstOfEach(site: Site, fault: Fault, filter = (_call: string) => true): void {
  const seen = new Set<string>();
  site.relay.faultOf = (call) => (filter(call) && !seen.has(call) && seen.add(call) ? fault : undefined);
}

/** Asserts that ann still works, and that she has had one lease and one place at the lock. */
async function goesOn(site: Site, ann: Child): Promise<void> {
  await site.paint("green", ann, "ann");
  assert.deepEqual(await site.instances(), ["ann"]);
  assert.equal((await site.client.leases()).length, 1);
  assert.equal((await site.client.locks())[0]?.waiting, 0);
}

async function stopsWithError(worker: Child): Promise<void> {
  assert.equal((await worker.ended).code, 1, worker.output);
}

async function leavesNothing(site: Site, worker: Child, signal: NodeJS.Signals): Promise<void> {
  assert.equal((await worker.signal(signal)).code, 0, worker.output);
  assert.deepEqual([await site.instances(), await site.client.locks(), await site.client.leases()], [[], [], []]);
}

/** Asserts that bob has the lock and the only instance, and that ann has not painted after him. */
async function isSucceededBy(site: Site, bob: Child): Promise<void> {
  await site.paint("green", bob, "bob");
  await until(async () => (await site.instances()).join() === "bob");
  assert.match((await site.wall()).join(), /^(\w+ by ann,)+(\w+ by bob,?)+$/);
}

/** Lets ann's calls fail once each, and asserts that none has had its effect twice. */
const failingOnce = (fault: Fault) => async (site: Site) => {
  firstOfEach(site, fault);
  const ann = await leader(site);
  await goesOn(site, ann);
  assert.deepEqual(await site.wall(), ["red by ann", "green by ann"]);
  await leavesNothing(site, ann, "SIGTERM");
};

interface BadDay extends SiteOptions {
  readonly name: string;
  /** Runs even if the sample lacks it. */
  readonly isAlwaysRun?: true;
  readonly run: (site: Site) => Promise<void>;
}

const BAD_DAYS: readonly BadDay[] = [
  // The worker must go on.
  {
    name: "each reply is lost once, and nginx answers 502 in HTML",
    nginx: "proxy_next_upstream off;",
    run: failingOnce({ losesReply: true }),
  },
  {
    name: "each reply is lost once, and nginx repeats the request",
    isAlwaysRun: true,
    nginx: "proxy_next_upstream error non_idempotent;",
    run: failingOnce({ losesReply: true }),
  },
  {
    name: "each reply is too late once, and nginx answers 504 in HTML",
    nginx: "proxy_next_upstream off; proxy_read_timeout 2500ms;",
    run: failingOnce({ beforeReply: new Promise(() => {}) }),
  },
  {
    name: "each call gets 429 once",
    run: failingOnce({ answer: (response) => response.writeHead(429).end() }),
  },
  {
    name: "each reply breaks off once",
    run: failingOnce({
      answer: (response) =>
        response.writeHead(200, { "content-length": 99 }).write('data: {"id', () => response.destroy()),
    }),
  },
  {
    name: "each call gets a page with the status 200 once",
    run: failingOnce({ answer: (response) => response.writeHead(200, { "content-type": "text/html" }).end("<html>") }),
  },
  {
    name: "nginx closes idle watches, for longer than the TTL",
    nginx: "proxy_read_timeout 2500ms;",
    async run(site) {
      const ann = await leader(site);
      await until(() => site.relay.answered.filter(isConfirmedRenewal).length > 4 || ann.hasEnded);
      assert.ok(site.relay.answered.filter((call) => call === "GET /watch 200").length > 2);
      await goesOn(site, ann);
    },
  },
  {
    name: "a value is larger than the buffers of nginx and of a line",
    async run(site) {
      const ann = await leader(site);
      await site.paint("ü".repeat(100_000), ann, "ann");
      await goesOn(site, ann);
    },
  },
  {
    name: "the cluster is down at the start, for longer than the TTL",
    async run(site) {
      site.relay.faultOf = () => BROKEN;
      const ann = site.worker("ann");
      await delay(TTL_MS + 1_000);
      site.relay.faultOf = () => undefined;
      await goesOn(site, ann);
    },
  },
  {
    name: "all calls fail for a third of the TTL, from a renewal on",
    async run(site) {
      const ann = await leader(site);
      let endMs = Number.POSITIVE_INFINITY;
      site.relay.faultOf = (call) => {
        if (isRenewal(call)) endMs = Math.min(endMs, performance.now() + TTL_MS / 3);
        return Number.isFinite(endMs) && performance.now() < endMs ? BROKEN : undefined;
      };
      await until(() => site.relay.answered.filter(isConfirmedRenewal).length > 3 || ann.hasEnded);
      await goesOn(site, ann);
    },
  },
  {
    name: "a node hangs without closing its connections, and another takes its place",
    async run(site) {
      const ann = await leader(site);
      site.relay.freeze();
      firstOfEach(site, SILENT, isRenewal);
      await goesOn(site, ann);
    },
  },
  {
    name: "the node is killed, and starts again",
    async run(site) {
      const ann = await leader(site);
      const killedMs = performance.now();
      const isLate = (): boolean => performance.now() - killedMs > TTL_MS / 3;
      const endsLate = ann.ended.then(isLate);
      await site.cluster.kill(0);
      await site.cluster.restart(0);
      // On a slow machine, the start can outlast the lease, and then the worker is right to stop.
      const isBackLate = isLate();
      await goesOn(site, ann).catch(async (error: unknown) => {
        if (!(isBackLate && ann.hasEnded && (await endsLate))) throw error;
        await stopsWithError(ann);
      });
    },
  },
  {
    name: "the leader of three nodes is killed",
    nodes: 3,
    async run(site) {
      const ann = await leader(site);
      await site.cluster.kill(await site.cluster.leader());
      await delay(TTL_MS);
      await goesOn(site, ann);
    },
  },
  {
    name: "a waiter keeps its place through broken connections and the ends of its waits",
    nginx: "proxy_next_upstream off;",
    async run(site) {
      const ann = site.directWorker("ann");
      await site.paint("red", ann, "ann");
      const bob = await waiting(site, site.worker("bob"));
      site.directWorker("cat");
      await until(async () => (await site.client.locks())[0]?.waiting === 2);
      firstOfEach(site, { losesReply: true });
      await until(() => site.relay.answered.filter((call) => call === "POST /locks/wall 409").length > 3);
      await ann.signal("SIGTERM");
      await site.paint("green", bob, "bob");
    },
  },
  {
    name: "a worker restarts with its name while its old lease lives",
    async run(site) {
      await (await leader(site)).signal("SIGKILL");
      await goesOn(site, await waiting(site, site.worker("ann")));
    },
  },
  {
    name: "an operator removes the instance",
    async run(site) {
      const ann = await leader(site);
      await site.client.services.removeInstances({ name: "painter", id: "ann" });
      await until(async () => (await site.instances()).length > 0);
      await goesOn(site, ann);
    },
  },
  {
    name: "another process takes the id of the instance, and ends later",
    async run(site) {
      const ann = await leader(site);
      const twin = await waiting(site, site.directWorker("ann"));
      await until(() => site.relay.answered.includes("PUT /services/painter/instances/ann 409"));
      await twin.signal("SIGTERM");
      await until(async () => (await site.instances()).length > 0);
      await goesOn(site, ann);
    },
  },

  // The worker must stop.
  {
    name: "SIGTERM arrives",
    isAlwaysRun: true,
    run: async (site) => leavesNothing(site, await leader(site), "SIGTERM"),
  },
  {
    name: "SIGINT arrives",
    run: async (site) => leavesNothing(site, await leader(site), "SIGINT"),
  },
  {
    name: "SIGTERM arrives during the wait for the lock",
    async run(site) {
      const ann = await leader(site);
      const bob = await waiting(site, site.worker("bob"));
      assert.equal((await bob.signal("SIGTERM")).code, 0, bob.output);
      await goesOn(site, ann);
    },
  },
  {
    name: "SIGTERM arrives before the reply that grants the lock",
    async run(site) {
      firstOfEach(site, { beforeReply: new Promise(() => {}) }, (call) => call === "POST /locks/wall");
      const ann = site.worker("ann");
      await until(() => site.relay.answered.includes("POST /locks/wall 200"));
      await leavesNothing(site, ann, "SIGTERM");
    },
  },
  {
    name: "SIGTERM arrives while the cluster is down",
    async run(site) {
      const ann = await leader(site);
      await site.cluster.kill(0);
      assert.equal((await ann.signal("SIGTERM")).code, 0, ann.output);
    },
  },
  {
    name: "the process is killed",
    async run(site) {
      const ann = await leader(site);
      const bob = await waiting(site, site.worker("bob"));
      await ann.signal("SIGKILL");
      await isSucceededBy(site, bob);
    },
  },
  {
    name: "the process is paused for longer than the TTL",
    async run(site) {
      const ann = await leader(site);
      const bob = await waiting(site, site.worker("bob"));
      ann.process.kill("SIGSTOP");
      // This color waits in ann's connection.
      await site.paint("blue", bob, "bob");
      ann.process.kill("SIGCONT");
      await stopsWithError(ann);
      await isSucceededBy(site, bob);
    },
  },
  {
    name: "a write reaches the node after the next holder has written",
    async run(site) {
      const ann = await leader(site);
      const bob = await waiting(site, site.directWorker("bob"));
      const late = Promise.withResolvers<void>();
      const sent = Promise.withResolvers<void>();
      site.relay.faultOf = (call) => {
        if (call === WRITE) sent.resolve();
        return call === WRITE ? { beforeNode: late.promise } : undefined;
      };
      await site.client.kv.set("color", "blue");
      await sent.promise;
      await site.client.releaseLock("wall");
      await site.paint("blue", bob, "bob");
      late.resolve();
      await until(() => site.relay.answered.filter((call) => call.startsWith(WRITE)).length > 1);
      await stopsWithError(ann);
      await isSucceededBy(site, bob);
    },
  },
  {
    name: "the last renewal has a late reply, and then all calls hang",
    isAlwaysRun: true,
    async run(site) {
      const ann = await leader(site);
      const lateMs = 2_500;
      let arrivedMs: number | undefined;
      site.relay.faultOf = (call) => {
        if (arrivedMs !== undefined) return SILENT;
        if (!isRenewal(call)) return undefined;
        arrivedMs = performance.now();
        site.relay.freeze();
        return { beforeReply: delay(lateMs) };
      };
      await ann.prints(/stopped/);
      assert.ok(performance.now() - arrivedMs! < TTL_MS + lateMs, "the TTL must count from the request");
      await stopsWithError(ann);
    },
  },
  {
    name: "the only node hangs for longer than the TTL",
    async run(site) {
      const ann = await leader(site);
      process.kill(site.cluster.pid(0)!, "SIGSTOP");
      await stopsWithError(ann);
    },
  },
  {
    name: "two of three nodes are down for longer than the TTL",
    nodes: 3,
    async run(site) {
      const ann = await leader(site);
      const others = [0, 1, 2].toSpliced(await site.cluster.leader(), 1);
      for (const node of others) await site.cluster.kill(node);
      await stopsWithError(ann);
      await site.cluster.restart(...others);
      await isSucceededBy(site, site.worker("bob"));
    },
  },
  {
    name: "an operator ends the lease of the holder and of a waiter",
    async run(site) {
      const ann = await leader(site);
      const bob = await waiting(site, site.worker("bob"));
      await site.client.owners.remove({ name: "painter" });
      await Promise.all([ann, bob].map(stopsWithError));
      assert.deepEqual(await site.instances(), []);
    },
  },
  {
    name: "an operator breaks the lock of an idle holder",
    async run(site) {
      const ann = await leader(site);
      const bob = await waiting(site, site.worker("bob"));
      await site.client.releaseLock("wall");
      await stopsWithError(ann);
      assert.deepEqual(await site.instances(), ["bob"]);
      await isSucceededBy(site, bob);
    },
  },
  {
    name: "the lock is broken while the holder has no watch, and nobody else wants it",
    async run(site) {
      // Without a color, she makes no write whose fence would tell her.
      const ann = site.worker("ann");
      await until(() => site.relay.answered.filter((call) => call === "GET /watch 200").length === 2);
      site.relay.faultOf = (call) => (call === "GET /watch" ? BROKEN : undefined);
      site.relay.cut();
      await site.client.releaseLock("wall");
      site.relay.faultOf = () => undefined;
      await stopsWithError(ann);
    },
  },
  {
    name: "the reply that creates the lease is lost until the lease has expired",
    async run(site) {
      site.relay.faultOf = () => ({ losesReply: true });
      const ann = site.worker("ann");
      for (const count of [1, 0]) await until(async () => (await site.client.leases()).length === count);
      site.relay.faultOf = () => undefined;
      await stopsWithError(ann);
      assert.doesNotMatch(ann.output, /leading/);
    },
  },
  {
    name: "the cluster is restored from a backup",
    async run(site) {
      const ann = await leader(site);
      await site.restore();
      await stopsWithError(ann);
      await isSucceededBy(site, site.worker("bob"));
    },
  },
  {
    name: "a proxy redirects the renewal",
    async run(site) {
      const redirect: Fault = { answer: (response) => response.writeHead(302, { location: "/health/ready" }).end() };
      site.relay.faultOf = (call) => (isRenewal(call) ? redirect : undefined);
      const ann = site.worker("ann");
      await stopsWithError(ann);
      assert.match(ann.output, /302/);
      assert.doesNotMatch(ann.output, /leading/);
    },
  },
  {
    name: "the token is revoked",
    async run(site) {
      const ann = await leader(site);
      await site.client.tokens.revoke([site.tokenId]);
      await stopsWithError(ann);
      assert.match(ann.output, /DISTER_ERR_TOKEN/);
      await eventually(async () => assert.deepEqual(await site.instances(), []));
    },
  },
  {
    name: "the registration is refused in HTML",
    async run(site) {
      const page: Fault = {
        answer: (response) => response.writeHead(403, { "content-type": "text/html" }).end("<html>"),
      };
      firstOfEach(site, page, (call) => call.startsWith("PUT /services"));
      const ann = site.worker("ann");
      await stopsWithError(ann);
      assert.match(ann.output, /403/);
      assert.deepEqual(await site.client.leases(), []);
    },
  },
];

const directory = mkdtempSync(join(tmpdir(), "dister-workers-"));
afterAll(() => rmSync(directory, { recursive: true }));

const GO_WORKER = join(directory, "worker");
const PROGRAMS = [
  { language: "Python", needs: "python3", command: ["python3", join(EXAMPLES, "python/worker.py")], seed: 1 },
  { language: "Go", needs: "go", command: [GO_WORKER], seed: 2 },
];

beforeAll(async () => {
  if (!isInstalled("go")) return;
  const built = await outcomeOf("go", ["build", "-o", GO_WORKER, join(EXAMPLES, "go/worker.go")]);
  assert.deepEqual(built, { code: 0, output: "" });
});

describe.concurrent.each(PROGRAMS)("the worker in $language is safe behind nginx", ({ needs, command, seed }) => {
  const sample = sampleOf(BAD_DAYS, 4, seed);
  for (const { name, run, ...options } of BAD_DAYS.filter((day) => day.isAlwaysRun || sample.includes(day))) {
    test.skipIf(!isInstalled(needs) || !isInstalled("nginx"))(`when ${name}`, async () => {
      await using site = await startSite(command, options);
      await run(site);
    });
  }
});
