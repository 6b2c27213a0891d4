import { Resolver } from "node:dns/promises";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { reservePort, until } from "@dister/testing/internal";
import { expect, it, onTestFinished } from "vitest";
import { api, DaemonCluster } from "./daemons.ts";
import { PROMETHEUS, Prometheus } from "./real-prometheus.ts";

interface Dashboard {
  readonly panels: readonly { readonly targets: readonly { readonly expr: string }[] }[];
}

const example = (name: string): string =>
  readFileSync(new URL(`../../../examples/operations/${name}`, import.meta.url), "utf8");

/** The queries as Grafana sends them, with the variables filled in. */
function queries(): string[] {
  const { panels } = JSON.parse(example("grafana-dashboard.json")) as Dashboard;
  return panels
    .flatMap(({ targets }) => targets)
    .map(({ expr }) => expr.replaceAll("$cluster", "example").replaceAll("$__rate_interval", "1m"));
}

/** The job for nodes of the example configuration, with the addresses of the test. */
function configuration(urls: readonly string[]): string {
  const [job] = /^ {2}- job_name: dister\n(?: {4}.*\n)+/m.exec(example("prometheus.yml"))!;
  const targets = JSON.stringify(urls.map((url) => new URL(url).host));
  return `global: { scrape_interval: 2s }\nscrape_configs:\n${job.replace(/\[.*\]/, targets)}`;
}

it.skipIf(PROMETHEUS === undefined)(
  "every query of the Grafana dashboard has a number in a Prometheus that scrapes a cluster",
  async () => {
    const backups = mkdtempSync(join(tmpdir(), "dister-grafana-"));
    onTestFinished(() => rmSync(backups, { recursive: true }));
    const { port } = await reservePort();
    const dns = new Resolver();
    dns.setServers([`127.0.0.1:${port}`]);
    const cluster = await DaemonCluster.start(3, (name) => [
      `--BackupsDirectory=${join(backups, name)}`,
      `--DnsPort=${name === "node1" ? port : 0}`,
    ]);
    onTestFinished(() => cluster.close());
    const prometheus = await Prometheus.start(configuration(cluster.running.map((i) => cluster.url(i))));
    onTestFinished(() => prometheus.end());

    const services = [
      { name: "shop", instances: [{ host: "127.0.0.1", port: 1, checks: [{ type: "ttl", ttlMs: 60_000 }] }] },
    ];
    await until(
      async () =>
        (await api(cluster.url(0), "POST", "/api/v1/batch/set-services?replace=true", services)).status === 200,
    );
    const empty = new Set(queries());
    expect(empty.size).toBeGreaterThan(10);
    await until(
      async () => {
        // Rates and percentiles need writes and queries between two scrapes.
        await dns.resolve4("shop.service.consul").catch(() => undefined);
        await api(cluster.url(0), "POST", "/api/v1/batch/set-keys", { a: "1" });
        for (const query of empty) if (Number.isFinite(await prometheus.query(query))) empty.delete(query);
        return empty.size === 0;
      },
      () => `without a number:\n${[...empty].join("\n")}`,
    );
  },
);
