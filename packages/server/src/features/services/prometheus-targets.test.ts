import { readFile } from "node:fs/promises";
import type { Service } from "@dister/types";
import { urlAddress } from "@dister/types/internal/addresses";
import { describe, expect, it } from "vitest";
import { serviceOf } from "../../../test/service-of.ts";
import { prometheusTargets, type TargetGroup } from "./prometheus-targets.ts";

const groupsOf = (services: readonly Service[]): TargetGroup[] => [...prometheusTargets(services)];

function service(name: string, instances: readonly object[]): Service {
  return serviceOf({ name, instances }, { health: "critical" });
}

const TTL = [{ type: "ttl", ttlMs: 1_000 }];

const addresses = (services: readonly Service[]): string[] => groupsOf(services).flatMap(({ targets }) => targets);

describe("Prometheus targets", () => {
  it("have one group per instance, in the order of services and instances", () => {
    const meta = { "zone/a": "eu", v: "1" };
    const web = service("web", [
      { host: "10.0.0.1", port: 80 },
      { id: "two", host: "10.0.0.2", port: 80, weight: 7, tags: ["x", "y"], meta },
    ]);
    const alive = {
      ...web,
      instances: [
        { ...web.instances[0]!, health: "passing" as const },
        { ...web.instances[1]!, health: "unreachable" as const },
      ],
    };
    const db = service("db", [{ host: "db", port: 5432, checks: [{ type: "pgsql", user: "u" }] }]);
    const drained = {
      ...db,
      instances: [{ ...db.instances[0]!, health: "passing" as const, mode: "draining" as const }],
    };
    expect(groupsOf([alive, drained])).toEqual([
      {
        targets: ["10.0.0.1:80"],
        labels: {
          __meta_dister_service: "web",
          __meta_dister_type: "tcp",
          __meta_dister_id: "10.0.0.1:80",
          __meta_dister_state: "passing",
          __meta_dister_in_use: "true",
          __meta_dister_weight: "100",
        },
      },
      {
        targets: ["10.0.0.2:80"],
        labels: {
          __meta_dister_service: "web",
          __meta_dister_type: "tcp",
          __meta_dister_id: "two",
          __meta_dister_state: "critical",
          // Although it is a last resort.
          __meta_dister_in_use: "false",
          __meta_dister_weight: "7",
          __meta_dister_tags: ",x,y,",
          __meta_dister_meta_zone_a: "eu",
          __meta_dister_meta_v: "1",
        },
      },
      {
        targets: ["db:5432"],
        labels: {
          __meta_dister_service: "db",
          __meta_dister_type: "pgsql",
          __meta_dister_id: "db:5432",
          __meta_dister_state: "draining",
          __meta_dister_in_use: "false",
          __meta_dister_weight: "100",
        },
      },
    ]);
  });

  it("include the scheme and the path of an HTTP check", () => {
    const urls = ["http://a/health", "https://b", "http://[::1]:81/x/y"];
    const groups = groupsOf([
      service(
        "w",
        urls.map((url) => ({ ...urlAddress(url), checks: [{ type: "http", url }] })),
      ),
    ]);
    expect(groups.map(({ targets, labels }) => [targets[0], labels["__meta_dister_scheme"]])).toEqual([
      ["a:80", "http"],
      ["b:443", "https"],
      ["[::1]:81", "http"],
    ]);
    expect(groups.map(({ labels }) => labels["__meta_dister_path"])).toEqual(["/health", "/", "/x/y"]);
  });

  it("omit instances without an address and include those without a port", () => {
    const checks = [{ type: "custom", script: "/check" }];
    const custom = service("c", [{ checks }, { checks, port: 9 }]);
    expect(addresses([custom, service("t", [{ host: "worker", checks: TTL }])])).toEqual(["worker"]);
    expect(addresses([])).toEqual([]);
  });

  it("have IPv6 addresses in brackets", () => {
    expect(addresses([service("s", [{ host: "::1", port: 80 }])])).toEqual(["[::1]:80"]);
    expect(addresses([service("s", [{ host: "::1", checks: TTL }])])).toEqual(["[::1]"]);
  });

  it("include an address once per registration", () => {
    const node = { host: "a", port: 1 };
    expect(addresses([service("s", [node, node]), service("t", [node])])).toEqual(["a:1", "a:1", "a:1"]);
  });

  it("include no secrets: no credentials, headers, scripts, or URL queries (X11)", () => {
    const text = JSON.stringify(
      groupsOf([
        service("m", [
          { host: "m", port: 1, checks: [{ type: "mysql", user: "s3cret", pass: "s3cret", database: "s3cret" }] },
        ]),
        service("w", [
          {
            host: "w",
            port: 80,
            checks: [
              { type: "http", url: "http://w/x?key=s3cret#s3cret", headers: "authorization: s3cret", equals: "s3cret" },
            ],
          },
        ]),
        service("c", [{ host: "c", port: 1, checks: [{ type: "custom", script: "/check s3cret" }] }]),
      ]),
    );
    expect(text).not.toContain("s3cret");
    expect(JSON.parse(text)).toHaveLength(3);
  });

  it("support special property names of JavaScript (X4)", () => {
    const [group] = groupsOf([service("__proto__", [{ host: "constructor", port: 1 }])]);
    expect(group).toMatchObject({ targets: ["constructor:1"], labels: { __meta_dister_service: "__proto__" } });
  });
  it("are documented in docs/reference/http-api.md with every label and a correct example", async () => {
    const docs = await readFile(new URL("../../../../../docs/reference/http-api.md", import.meta.url), "utf8");
    const checks = [{ type: "http", url: "/up?key=k" }];
    const instance = { id: "site-1", host: "10.0.0.5", port: 8080, checks, tags: ["eu", "v2"], meta: { rack: "r1" } };
    const site = service("site", [instance]);
    const targets = groupsOf([{ ...site, instances: [{ ...site.instances[0]!, health: "passing" }] }]);
    expect(docs).toContain(`# ${JSON.stringify(targets)}\n`);
    const labels = Object.keys(targets[0]!.labels).map((label) => label.replace(/_meta_rack$/, "_meta_<name>"));
    const [, section = ""] = docs.split("### `GET /api/v1/prometheus/targets`\n");
    const documented = [...section.split("\n### ")[0]!.matchAll(/^\| (`__.*?`) \|/gm)].flatMap(([, names]) =>
      names!.split(", ").map((name) => name.slice(1, -1)),
    );
    expect(documented).toEqual(labels);
  });
});
