import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startTestNode, type TestNode } from "@dister/daemon/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { parse } from "yaml";
import { EXAMPLES, isInstalled, outcomeOf } from "../programs.ts";

const here = (path: string): string => join(EXAMPLES, path);
const CONFIG = here("operations/prometheus.yml");
const ALERTS = here("operations/prometheus-alerts.yml");
const hasPromtool = isInstalled("promtool");

let temporary: string;
beforeAll(() => {
  temporary = mkdtempSync(join(tmpdir(), "dister-prometheus-"));
});
afterAll(() => rmSync(temporary, { recursive: true }));

interface Rules {
  readonly groups: readonly { readonly rules: readonly { readonly alert: string; readonly expr: string }[] }[];
}

function rules(): Rules["groups"][number]["rules"][number][] {
  return (parse(readFileSync(ALERTS, "utf8")) as Rules).groups.flatMap((group) => group.rules);
}

const OTHER_NODE = 'instance="10.0.0.4:4168",cluster="example",job="dister"';
const CLIENT_NODE = { [`up{${OTHER_NODE}}`]: "1x30", [`dister_raft_has_leader{${OTHER_NODE}}`]: "0x30" };

it("no metric has a label that Prometheus or the example configuration gives to a node", () => {
  const reference = readFileSync(here("../docs/reference/metrics.md"), "utf8");
  const metrics = [...reference.matchAll(/^\| `(\w+)` \| (?:gauge|counter|histogram) \|([^|]*)\|/gm)];
  expect(metrics.length).toBeGreaterThan(50);
  for (const [, name, labels] of metrics) expect(labels, name).not.toMatch(/`(?:instance|job|cluster)`/);
});

describe("alerts", () => {
  it("are about metrics that exist", () => {
    const used = rules().flatMap(({ expr }) => expr.match(/dister_\w+/g) ?? []);
    const reference = readFileSync(here("../docs/reference/metrics.md"), "utf8");
    const unknown = used.filter((name) => !reference.includes(`| \`${name.replace(/_(bucket|sum|count)$/, "")}\` |`));
    expect(used.length).toBeGreaterThan(8);
    expect(unknown).toEqual([]);
  });

  it("use only metrics that a job of the example configuration scrapes", () => {
    const config = parse(readFileSync(CONFIG, "utf8")) as { scrape_configs: { job_name: string }[] };
    const jobs = config.scrape_configs.map(({ job_name }) => job_name);
    for (const { alert, expr } of rules()) {
      // Each job has the name of the program that it scrapes, which is also the prefix of that program's metrics.
      const prefixes = expr.matchAll(/\b([a-z]+)_\w+\b(?!\()/g);
      const needed = [...prefixes, ...expr.matchAll(/job="(\w+)"/g)].map(([, job]) => job);
      expect(needed, alert).not.toEqual([]);
      expect(jobs, alert).toEqual(expect.arrayContaining(needed));
    }
  });

  it.skipIf(!hasPromtool).each([
    ["no node answers", {}],
    ["only a client node answers", CLIENT_NODE],
  ])("page someone when all servers are down, and %s", async (_, others: Readonly<Record<string, string>>) => {
    const all = { [`up{${NODE}}`]: "1x8 0x20", [`dister_raft_has_leader{${NODE}}`]: "1x8 stale", ...others };
    const pages = (time: string, exp_samples: readonly object[]) => ({
      expr: 'count by (cluster) (ALERTS{alertstate="firing",severity="page"})',
      eval_time: time,
      exp_samples,
    });
    const scenario = {
      interval: "15s",
      input_series: Object.entries(all).map(([series, values]) => ({ series, values })),
      promql_expr_test: [pages("2m", []), pages("4m", [{ labels: '{cluster="example"}', value: 1 }])],
    };
    const file = join(temporary, "outage.test.json");
    writeFileSync(file, JSON.stringify({ rule_files: [ALERTS], evaluation_interval: "15s", tests: [scenario] }));
    const outcome = await outcomeOf("promtool", ["test", "rules", file]);
    expect(outcome).toEqual({ code: 0, output: expect.stringContaining("SUCCESS") });
  });

  it.skipIf(!hasPromtool)("and what to scrape are understood by promtool", async () => {
    expect(await outcomeOf("promtool", ["check", "rules", ALERTS])).toMatchObject({ code: 0 });
    expect(await outcomeOf("promtool", ["check", "config", CONFIG])).toMatchObject({ code: 0 });
  });

  it.skipIf(!hasPromtool)("do not fire in a healthy cluster, and each fires for its own fault", async () => {
    const names = rules().map(({ alert }) => alert);
    expect(Object.keys(TROUBLES).sort()).toEqual([...names].sort());
    const firing = 'count by (alertname) (ALERTS{alertstate="firing"})';
    const scenario = (changed: Record<string, string>, alerts: readonly string[]) => ({
      interval: "15s",
      input_series: Object.entries({ ...HEALTHY, ...changed }).map(([series, values]) => ({ series, values })),
      promql_expr_test: [
        {
          expr: firing,
          eval_time: "30m",
          exp_samples: alerts.map((alert) => ({ labels: `{alertname="${alert}"}`, value: 1 })),
        },
      ],
    });
    const tests = [scenario({}, []), ...names.map((name) => scenario(TROUBLES[name]!, [name]))];
    const file = join(temporary, "alerts.test.json");
    writeFileSync(file, JSON.stringify({ rule_files: [ALERTS], evaluation_interval: "15s", tests }));
    const outcome = await outcomeOf("promtool", ["test", "rules", file]);
    expect(outcome).toEqual({ code: 0, output: expect.stringContaining("SUCCESS") });
  });
});

const NODE = 'instance="10.0.0.1:4168",cluster="example",job="dister"';
const fast = 'dister_log_append_seconds_bucket{instance="10.0.0.1:4168",le="0.01"}';
const slow = 'dister_log_append_seconds_bucket{instance="10.0.0.1:4168",le="0.1"}';
const all = 'dister_log_append_seconds_bucket{instance="10.0.0.1:4168",le="+Inf"}';

/** A node that is well and a service that is well, each 15 s for half an hour. */
const HEALTHY: Readonly<Record<string, string>> = {
  [`up{${NODE}}`]: "1x120",
  [`up{${OTHER_NODE}}`]: "1x120",
  [`dister_ready{${NODE}}`]: "1x120",
  [`dister_state_age_seconds{${NODE}}`]: "0.5x120",
  [`dister_raft_has_leader{${NODE}}`]: "1x120",
  [`dister_raft_terms_total{${NODE}}`]: "1x120",
  [`dister_event_loop_delay_p99_seconds{${NODE}}`]: "0.01x120",
  [`dister_disk_free_bytes{${NODE}}`]: "5e10x120",
  [`dister_problems{${NODE},type="serviceDegraded",severity="info",service="shop"}`]: "1x120",
  [`dister_http_request_seconds_count{${NODE},status="200"}`]: "0+100x120",
  [`dister_http_request_seconds_count{${NODE},status="404"}`]: "0+100x120",
  [`dister_http_request_seconds_count{${NODE},status="503"}`]: "0+1x120",
  [`dister_http_request_seconds_count{${NODE},route="/v1/agent",status="503"}`]: "0+50x120",
  [`dister_dns_query_seconds_count{${NODE},rcode="NXDOMAIN"}`]: "0+100x120",
  [`dister_dns_query_seconds_count{${NODE},rcode="SERVFAIL"}`]: "0+1x120",
  [fast]: "0+15x120",
  [slow]: "0+15x120",
  [all]: "0+15x120",
  [`dister_service_instances{${NODE},service="shop",state="passing"}`]: "3x120",
  [`dister_service_instances{${NODE},service="shop",state="critical"}`]: "0x120",
  [`dister_service_instances{${NODE},service="shop",state="absent"}`]: "0x120",
  [`dister_service_problems{${NODE},service="shop",type="crashLoop"}`]: "0x120",
  [`dister_service_problems{${NODE},service="shop",type="outdated"}`]: "0x120",
  [`dister_service_problems{${NODE},service="shop",type="drift"}`]: "0x120",
  [`dister_service_problems{${NODE},service="shop",type="unsaved"}`]: "0x120",
  [`dister_service_problems{${NODE},service="shop",type="failing"}`]: "0x120",
  [`dister_service_problems{${NODE},service="shop",type="rolledBack"}`]: "0x120",
  [`dister_service_problems{${NODE},service="shop",type="alert"}`]: "0x120",
  [`dister_checks_total{${NODE}}`]: "0+30x120",
  [`dister_checks_late_total{${NODE}}`]: "0+1x120",
  'up{instance="10.0.0.9:80",service="shop",job="services"}': "1x120",
  'prometheus_sd_http_failures_total{job="prometheus"}': "7x120",
};

/** What has to be different for each alert; no other one may come with it. */
const TROUBLES: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  DisterNoLeader: { [`dister_raft_has_leader{${NODE}}`]: "0x120" },
  DisterClusterDown: { 'up{instance="10.1.0.1:4168",cluster="other",job="dister"}': "1x117 0x2" },
  DisterNodeDown: { [`up{${NODE}}`]: "0x120" },
  DisterStaleState: { [`dister_state_age_seconds{${NODE}}`]: "0+15x120" },
  DisterNodeNotReady: { [`dister_ready{${NODE}}`]: "0x120" },
  DisterCriticalProblem: {
    [`dister_problems{${NODE},type="serviceDown",severity="critical",service="shop"}`]: "1x120",
  },
  DisterProblem: { [`dister_problems{${NODE},type="memberDown",severity="warning",node="b"}`]: "1x120" },
  DisterDamagedLog: { [`dister_problems{${NODE},type="damagedLog",severity="warning",node="b"}`]: "1x120" },
  DisterRequestErrors: { [`dister_http_request_seconds_count{${NODE},status="503"}`]: "0+50x120" },
  DisterDnsErrors: { [`dister_dns_query_seconds_count{${NODE},rcode="SERVFAIL"}`]: "0+50x120" },
  DisterNotifyFailing: { [`dister_service_problems{${NODE},service="shop",type="notify"}`]: "1x120" },
  DisterUnsteadyLeader: { [`dister_raft_terms_total{${NODE}}`]: "1+1x120" },
  DisterSlowDisk: { [fast]: "0+12x120" },
  DisterSlowProcess: { [`dister_event_loop_delay_p99_seconds{${NODE}}`]: "0.4x120" },
  DisterDiskFull: { [`dister_disk_free_bytes{${NODE}}`]: "50000000000-100000000x120" },
  DisterInstanceAbsent: { [`dister_service_instances{${NODE},service="shop",state="absent"}`]: "1x120" },
  DisterCrashLoop: { [`dister_service_problems{${NODE},service="shop",type="crashLoop"}`]: "1x120" },
  DisterInstanceOutdated: { [`dister_service_problems{${NODE},service="shop",type="outdated"}`]: "1x120" },
  DisterVersionDrift: { [`dister_service_problems{${NODE},service="shop",type="drift"}`]: "1x120" },
  DisterStateUnsaved: { [`dister_service_problems{${NODE},service="shop",type="unsaved"}`]: "1x120" },
  DisterRequestsFailing: { [`dister_service_problems{${NODE},service="shop",type="failing"}`]: "1x120" },
  DisterVersionRolledBack: { [`dister_service_problems{${NODE},service="shop",type="rolledBack"}`]: "1x120" },
  DisterBakeAlert: { [`dister_service_problems{${NODE},service="shop",type="alert"}`]: "1x120" },
  DisterChecksLate: { [`dister_checks_late_total{${NODE}}`]: "0+6x120" },
  DisterServiceTargetDown: { 'up{instance="10.0.0.9:80",service="shop",job="services"}': "0x120" },
  DisterServiceListOld: { 'prometheus_sd_http_failures_total{job="prometheus"}': "7+1x120" },
};

/** Blocks of the guide that relabel services. */
function relabelling(): string[] {
  const text = readFileSync(here("../docs/guides/operating.md"), "utf8");
  const section = text.slice(text.indexOf("## Discovering services"), text.indexOf("## Alerts"));
  return [...section.matchAll(/^```yaml\n([\s\S]*?)```/gm)].map(([, block]) => block!);
}

/** A block as a whole configuration: some are a job, some its settings, some its relabelling. */
function configOf(block: string, sd: string): string {
  const job = `  - job_name: services\n    http_sd_configs: [{ url: "${sd}" }]\n`;
  if (block.startsWith("  - job_name")) return `scrape_configs:\n${block.replace(/url: \S+/, `url: ${sd}`)}`;
  return `scrape_configs:\n${job}${block.startsWith("      -") ? "    relabel_configs:\n" : ""}${block}`;
}

interface Discovered {
  readonly discoveredLabels: Readonly<Record<string, string>>;
  readonly labels: Readonly<Record<string, string>>;
}

describe.skipIf(!hasPromtool)("the relabelling of the guide, as promtool does it on what a node answers", () => {
  let node: TestNode;
  let sd: string;
  beforeAll(async () => {
    node = await startTestNode();
    const url = `${node.url}/api/v1/batch/set-services`;
    sd = `${node.url}/api/v1/prometheus/targets`;
    const at = (port: number) => ({ host: "127.0.0.1", port });
    const services = [
      {
        name: "shop",
        instances: [{ ...at(8443), checks: [{ type: "http", url: "https://127.0.0.1:8443/health?key=s3cret" }] }],
      },
      { name: "search-1", instances: [at(7001), at(7002)] },
      { name: "db", instances: [{ ...at(5432), checks: [{ type: "pgsql", user: "check" }] }] },
    ];
    const headers = { "content-type": "application/json" };
    const reply = await fetch(url, { method: "POST", headers, body: JSON.stringify(services) });
    expect(await reply.json()).toMatchObject({ logId: expect.any(Number) });
  });
  afterAll(() => node?.stop());

  /** What is scraped, as `scheme://address/path?target as instance`, of what relabelling keeps. */
  async function scraped(block: string, number: number): Promise<string[]> {
    const file = join(temporary, `relabelling-${number}.yml`);
    writeFileSync(file, configOf(block, sd));
    // promtool prints the targets after this time limit.
    const args = ["check", "service-discovery", "--timeout=5s", file, "services"];
    const { code, output } = await outcomeOf("promtool", args);
    expect([code, output]).toEqual([0, expect.stringContaining("[")]);
    const targets = JSON.parse(output) as Discovered[];
    expect(targets).toHaveLength(4);
    return targets
      .filter(({ labels }) => labels !== null && "__address__" in labels)
      .map(({ labels: of }) => {
        const target = of["__param_target"] === undefined ? "" : `?target=${of["__param_target"]}`;
        const name = of["service"] === undefined ? "" : ` of ${of["service"]}`;
        return `${of["__scheme__"]}://${of["__address__"]}${of["__metrics_path__"]}${target} is ${of["instance"]}${name}`;
      })
      .sort();
  }

  it("relabels targets as the guide describes", async () => {
    const [all, byName, otherPort, probed, ...further] = await Promise.all(relabelling().map(scraped));
    expect(all).toEqual(["https://127.0.0.1:8443/metrics is 127.0.0.1:8443 of shop"]);
    expect(byName).toEqual([
      "http://127.0.0.1:7001/metrics is 127.0.0.1:7001",
      "http://127.0.0.1:7002/metrics is 127.0.0.1:7002",
      "http://127.0.0.1:8443/metrics is 127.0.0.1:8443",
    ]);
    expect(otherPort).toEqual(Array.from({ length: 4 }, () => "http://127.0.0.1:9100/metrics is 127.0.0.1:9100"));
    expect(probed).toEqual([
      "http://127.0.0.1:9115/probe?target=https://127.0.0.1:8443/health is https://127.0.0.1:8443/health",
    ]);
    expect(further).toEqual([]);
  });
});
