import { LIMITS, type Service } from "@dister/types";
import { Registry } from "@prometheus-io/client";
import { describe, expect, it } from "vitest";
import { serviceOf } from "../../test/service-of.ts";
import { type CheckStats, checkMetrics, latencyGauges, serviceGauges } from "./service-gauges.ts";

async function exported(
  services: readonly Service[],
  latencyMs?: number,
  stats: CheckStats | null = null,
): Promise<string> {
  const registry = new Registry();
  const source = {
    services: () => services,
    checks: () => stats,
    latenciesMs: ({ instances }: Service) =>
      new Map(latencyMs === undefined ? [] : instances.map(({ id }) => [id, latencyMs])),
  };
  serviceGauges(registry, source);
  checkMetrics(registry, source);
  latencyGauges(registry, source);
  return registry.metrics();
}

function web(ids: readonly string[], name = "web"): Service {
  return serviceOf({ name, instances: ids.map((id) => ({ id, host: "h", port: 1 })) }, { health: "passing" });
}
const exportedValue = (text: string, series: string): string | undefined =>
  text
    .split("\n")
    .find((line) => line.startsWith(`${series} `))
    ?.slice(series.length + 1);

describe("service metrics", () => {
  it("count the instances of each service in every state, including empty states", async () => {
    const service = web(["a", "b", "c", "d", "e", "f"]);
    const instances = service.instances.map((one, at) => {
      if (at === 1) return { ...one, health: "critical" as const };
      if (at === 2) return { ...one, health: "unknown" as const };
      if (at === 3) return { ...one, mode: "draining" as const };
      return one;
    });
    const text = await exported([{ ...service, instances }, web(["a"], "db")]);
    const count = (name: string, state: string) =>
      exportedValue(text, `dister_service_instances{service="${name}",state="${state}"}`);
    const states = ["passing", "critical", "unknown", "draining", "maintenance"];
    expect(states.map((state) => count("web", state))).toEqual(["3", "1", "1", "1", "0"]);
    expect(states.map((state) => count("db", state))).toEqual(["1", "0", "0", "0", "0"]);
  });

  it("count absent instances", async () => {
    const service = web(["a", "b"]);
    const changes = [{ installed: true }, {}];
    const text = await exported([
      { ...service, instances: service.instances.map((one, at) => ({ ...one, ...changes[at] })) },
    ]);
    expect(exportedValue(text, 'dister_service_instances{service="web",state="absent"}')).toBe("1");
  });

  it("omit deleted services", async () => {
    const registry = new Registry();
    let services = [web(["a"])];
    serviceGauges(registry, { services: () => services, checks: () => null, latenciesMs: () => new Map() });
    expect(await registry.metrics()).toContain('service="web"');
    services = [];
    expect(await registry.metrics()).not.toContain('service="web"');
  });

  it("are limited to a number of services and count the omitted ones", async () => {
    const services = Array.from({ length: LIMITS.metricServicesMax + 7 }, (_, n) => web(["a"], `s${n}`));
    const text = await exported(services);
    expect(text.match(/^dister_service_instances\{.*"passing"/gm)).toHaveLength(LIMITS.metricServicesMax);
    expect(exportedValue(text, "dister_services_left_out")).toBe("7");
    expect(exportedValue(await exported([web(["a"])]), "dister_services_left_out")).toBe("0");
  });

  it("include the check latency of each instance in seconds, if known", async () => {
    const text = await exported([web(["a", "b"])], 12.5);
    expect(exportedValue(text, 'dister_check_latency_seconds{service="web",instance_id="b"}')).toBe("0.0125");
    expect(await exported([web(["a"])])).not.toContain("dister_check_latency_seconds{");
  });

  it("limit check latencies to a thousand instances and count the omitted ones in the same scrape", async () => {
    const ids = Array.from({ length: 600 }, (_, n) => `i${n}`);
    const text = await exported([web(ids), web(ids, "db")], 1);
    expect(text.match(/^dister_check_latency_seconds\{/gm)).toHaveLength(LIMITS.metricInstancesMax);
    expect(exportedValue(text, "dister_check_latency_left_out")).toBe(String(1_200 - LIMITS.metricInstancesMax));
  });

  it("escape special characters in instance ids", async () => {
    const text = await exported([web(['quo"te', "back\\slash", "end\\", "字}=,"])], 1);
    const label = /instance_id="((?:[^"\\\n]|\\.)*)"\} 0\.001$/gm;
    const read = [...text.matchAll(label)].map(([, id]) =>
      id!.replace(/\\(.)/g, (_, char) => (char === "n" ? "\n" : char)),
    );
    expect(read).toEqual(['quo"te', "back\\slash", "end\\", "字}=,"]);
  });

  it("include the statistics of the checks of this node, or zeros without checks", async () => {
    const stats = { targets: 7, checks: 100, late: 3, worstMs: 1_500 };
    const names = [
      "dister_checks_total",
      "dister_checks_late_total",
      "dister_check_targets",
      "dister_check_lateness_max_seconds",
    ];
    const values = async (checks: CheckStats | null) => {
      const text = await exported([], undefined, checks);
      return names.map((name) => exportedValue(text, name));
    };
    expect(await values(stats)).toEqual(["100", "3", "7", "1.5"]);
    expect(await values(null)).toEqual(["0", "0", "0", "0"]);
  });
});
