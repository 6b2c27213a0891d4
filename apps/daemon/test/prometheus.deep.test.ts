import { readFileSync } from "node:fs";
import { until } from "@dister/testing/internal";
import { requestTarget, type ServiceView } from "@dister/types/internal";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { api, DaemonCluster, itemsOf } from "./daemons.ts";
import { PROMETHEUS, Prometheus, type Target } from "./real-prometheus.ts";

const EXAMPLE = new URL("../../../examples/operations/prometheus.yml", import.meta.url);

/** The example configuration with the addresses and shorter intervals of the test. */
function configuration(discovery: string, scraped: string): string {
  const replaced = readFileSync(EXAMPLE, "utf8")
    .replaceAll("127.0.0.1:4168", discovery)
    .replace(/"10\.0\.0\.1:4168".*(?=\])/, `"${scraped}"`)
    // The Prometheus of this test listens on another port.
    .replace(/^ {2}- job_name: prometheus\n(?: {4}.*\n)+/m, "")
    .replace(/^rule_files:\n.*\n/m, "")
    .replace("scrape_interval: 15s", "scrape_interval: 1s")
    // Also the time limit of Prometheus: a client node without a server answers only after 4 s.
    .replace("refresh_interval: 15s", "refresh_interval: 5s");
  expect(replaced.match(/10\.0\.0|4168|9090|15s|alerts/g)).toBeNull();
  return replaced;
}

const SERVICES = 200;
const nameOf = (i: number): string => `worker-${i}`;
/** A service with a TTL check, which needs no open port. */
const worker = (i: number, port = 20_000 + i) => ({
  name: nameOf(i),
  instances: [{ host: "127.0.0.1", port, checks: [{ type: "ttl", intervalMs: 200, ttlMs: 3_600_000, fall: 1 }] }],
});
const range = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, i) => from + i);

const line = (name: string, type: string, address: string, inUse: boolean | string): string =>
  `${name} ${type} ${address} ${inUse}`;

describe.skipIf(PROMETHEUS === undefined)("Prometheus with service discovery through a client node", () => {
  let cluster: DaemonCluster;
  let prometheus: Prometheus;
  let client: number;

  beforeAll(async () => {
    cluster = await DaemonCluster.start(1);
    client = await cluster.add({ Role: "client" });
    const [discovery, scraped] = [cluster.url(client), cluster.url(0)].map((url) => url.slice("http://".length));
    // A healthy and an unreachable instance: both are targets.
    const checks = [{ type: "http", url: "/health/live", intervalMs: 200 }];
    const web = [Number(new URL(cluster.url(0)).port), 1].map((port) => ({ host: "127.0.0.1", port, checks }));
    await written("POST", "/api/v1/batch/set-services?replace=true", [
      ...range(0, SERVICES).map((i) => worker(i)),
      { name: "web", instances: web },
    ]);
    prometheus = await Prometheus.start(configuration(discovery!, scraped!));
  });
  afterAll(async () => {
    await prometheus?.end();
    await cluster?.close();
  });

  async function written(method: string, path: string, body?: unknown): Promise<void> {
    expect(await api(cluster.url(0), method, path, body)).toMatchObject({ status: 200 });
  }

  async function registered(): Promise<string[]> {
    return itemsOf<ServiceView>(await api(cluster.url(0), "GET", "/api/v1/services?limit=0"))
      .filter(({ instances }) => instances[0]!.checks[0]!.type === "ttl")
      .flatMap(({ name, instances }) => instances.map((one) => line(name, "ttl", `${one.host}:${one.port}`, one.inUse)))
      .sort();
  }

  async function discovered(): Promise<string[]> {
    const { dropped } = await prometheus.targets("services");
    return dropped
      .map(({ discoveredLabels: of }) => {
        const meta = (name: string): string => of[`__meta_dister_${name}`] ?? "none";
        return line(meta("service"), meta("type"), of["__address__"]!, meta("in_use"));
      })
      .sort();
  }

  async function webTargets(): Promise<Target[]> {
    const { active } = await prometheus.targets("services");
    return active.sort((a, b) => (a.scrapeUrl! < b.scrapeUrl! ? 1 : -1));
  }

  /** Waits until Prometheus has discovered all registered instances, and returns them. */
  async function synchronized(): Promise<string[]> {
    let last: string[] = [];
    const expected = await registered();
    await until(
      async () => {
        last = await discovered();
        return JSON.stringify(last) === JSON.stringify(expected);
      },
      () => `expected ${expected.length}, Prometheus has ${last.length}: ${last.slice(0, 3).join()}`,
    );
    return last;
  }

  it("discovers all 200 services", async () => {
    expect(await synchronized()).toHaveLength(SERVICES);
  });

  it("scrapes selected targets with the label of their service, including unreachable ones", async () => {
    // A scrape has only a second, so the first ones can fail.
    await until(async () => (await webTargets()).map(({ health }) => health).join() === "up,down");
    const at = cluster.url(0);
    expect(await webTargets()).toMatchObject([
      {
        health: "up",
        scrapeUrl: `${at}/metrics`,
        labels: { job: "services", service: "web", instance: at.slice(7) },
      },
      { health: "down", scrapeUrl: "http://127.0.0.1:1/metrics", labels: { service: "web" } },
    ]);
    await until(async () => (await prometheus.query('dister_ready{job="dister",cluster="example"}')) === 1);
    await until(async () => (await prometheus.query('dister_ready{job="services",service="web"}')) === 1);
  });

  it("updates targets after registrations, removals, and changes of address and status", async () => {
    await written("DELETE", requestTarget("service.delete", { name: range(0, 60).map(nameOf) }).path);
    await written("POST", "/api/v1/batch/set-services?replace=true", [
      ...range(300, 340).map((i) => worker(i)),
      ...range(60, 80).map((i) => worker(i, 30_000 + i)),
    ]);
    const reporting = range(80, 110);
    for (const i of reporting) {
      const path = `/api/v1/services/${nameOf(i)}/instances/127.0.0.1:${20_000 + i}/report`;
      expect(await api(cluster.url(0), "POST", path)).toMatchObject({ status: 204 });
    }
    await until(async () => (await registered()).filter((one) => one.endsWith(" true")).length === reporting.length);

    const known = await synchronized();
    expect(known).toHaveLength(SERVICES - 60 + 40);
    expect(known).toContain("worker-339 ttl 127.0.0.1:20339 false");
    expect(known).toContain("worker-60 ttl 127.0.0.1:30060 false");
    expect(known).toContain("worker-80 ttl 127.0.0.1:20080 true");
    expect(known.filter((one) => one.startsWith("worker-0 "))).toEqual([]);
  });

  it("keeps its targets while the client node has no server, and while the client node is down", async () => {
    const before = await discovered();
    const web = await webTargets();
    const ends = [
      { gone: 0, reason: "server returned HTTP status 503 Service Unavailable" },
      { gone: client, reason: "connection refused" },
    ];
    for (const { gone, reason } of ends) {
      await cluster.kill(gone);
      await prometheus.discoveryFailed(reason);
      await prometheus.settled();
      expect(await discovered()).toEqual(before);
      expect((await webTargets()).map(({ scrapeUrl }) => scrapeUrl)).toEqual(web.map(({ scrapeUrl }) => scrapeUrl));
    }
  });

  it("updates its targets after both nodes restart", async () => {
    cluster.run(0);
    cluster.run(client);
    await cluster.ready();
    await written("DELETE", requestTarget("service.delete", { name: range(100, 150).map(nameOf) }).path);
    expect(await synchronized()).toHaveLength(SERVICES - 60 + 40 - 50);
  });
});
