import type { ServiceInstance } from "@dister/types";
import type { InstanceConfig } from "@dister/types/internal";
import { CHECK_FIELDS, ServiceSpecSchema } from "@dister/types/internal/schemas";
import { expect, test } from "vitest";
import { instance, serviceRecord } from "../test/samples.ts";
import { fromOriginal, originalService } from "./original-names.ts";
import { definitionOf, viewService } from "./services/service.ts";

const TIMING = { intervalMs: 300, timeoutMs: 400, rise: 2, fall: 3 };

function shown(instances: ServiceInstance[], settings: object = {}) {
  const service = originalService(viewService({ ...serviceRecord(), ...settings, instances }));
  return { ...service, node: [...service.node] };
}

test("a service is shown in the words of 2018, with a status for each instance", () => {
  const checks: InstanceConfig["checks"] = [{ type: "http", url: "/up" }];
  const instances = [instance({ weight: 7, checks }), instance({ health: "critical", checks })];
  const service = shown(instances, { slowStartMs: 500 });
  expect(service).toMatchObject({
    type: "web",
    slowstart: 500,
    node: [{ priority: 7, url: "/up", interval: 2_000, status: 1 }, { status: 0 }],
  });
  expect(JSON.stringify(service)).not.toMatch(/"(instances|weight|inUse|checks|\w+Ms)"/);
});

test("a service with every kind of instance can be read and written back without a loss", async () => {
  const kinds: Partial<ServiceInstance>[] = [
    { checks: [{ type: "mysql", user: "u", tls: true, ...TIMING }], tags: ["a"], meta: { interval: "1" } },
    { checks: [{ type: "ttl", ttlMs: 5_000, ...TIMING, rise: 1, fall: 2 }], lease: 7, installed: true },
    { checks: [{ type: "http", url: "/up", port: 9 }] },
    { checks: [{ id: "up", type: "tcp" }] },
    { checks: [{ type: "tcp" }, { type: "http", url: "/up", ...TIMING }] },
    { checks: [], machine: "web1", consul: { checks: [{ id: "up", status: "warning" }] } },
  ];
  for (const order of [kinds, kinds.toReversed()]) {
    const instances = order.map((fields, at) => instance({ ...fields, id: String(at) }));
    const { services } = await fromOriginal(JSON.parse(JSON.stringify(shown(instances))));
    expect(ServiceSpecSchema.parse(services)).toEqual({ name: "web", instances: instances.map(definitionOf) });
  }
});

test("every field of a plain check moves from the instance into its check", async () => {
  const names = Object.keys(CHECK_FIELDS).filter((name) => !["id", "name", "notes", "host", "port"].includes(name));
  const fields = Object.fromEntries(names.map((name) => [name, "x"]));
  expect((await fromOriginal({ node: [{ ...fields }] })).services).toEqual({ instances: [{ checks: [fields] }] });
});

test("a definition of 2018 is converted at each level, but its metadata is not", async () => {
  const meta = { priority: "1", type: "web" };
  const node = [
    { priority: " 7 ", status: 1, meta: { ...meta }, checks: [{ type: "web", interval: "100" }] },
    { host: "", port: "", url: "/up", timeout: "50" },
  ];
  expect((await fromOriginal([{ type: "WEB", node }])).services).toEqual([
    {
      instances: [
        { weight: 7, meta, checks: [{ type: "http", intervalMs: 100 }] },
        { checks: [{ type: "http", url: "/up", timeoutMs: 50 }] },
      ],
    },
  ]);
});

test.each([
  [{ url: "https://h/" }, "h", 443],
  [{ url: "http://[::1]:8080/" }, "::1", 8080],
  [{ url: "http://h:2/", host: "h" }, "h", 2],
  [{ url: "http://other:2/", host: "h", port: "1" }, "h", 1],
  [{ url: "http://other:2/", host: "h" }, "h", undefined],
  [{ url: "not an address" }, undefined, undefined],
])("the instance %j has the host %s and the port %s", async (fields, host, port) => {
  expect((await fromOriginal({ type: "web", node: [{ ...fields }] })).services).toEqual({
    instances: [{ host, port, checks: [{ type: "http", url: fields.url }] }],
  });
});

test.each<unknown>([
  null,
  5,
  { instances: [null] },
  { instances: "a" },
  { instances: [{ priority: 1, weight: 2, port: "1e3", checks: [] }] },
])("the wrong definition %j is left to the validation", async (given) => {
  expect((await fromOriginal(structuredClone(given))).services).toEqual(given);
});

test.each([
  ['0.instances.2.weight (service "weight")', '0.node.2.priority (service "weight")'],
  ["0.instances.2.checks.0.ttlMs", "0.node.2.checks.0.ttl"],
  ["0.instances.2.meta.weight", "0.node.2.meta.weight"],
  ["0.instances.0.checks.0.intervalMs", "0.node.0.interval"],
  ["0.instances.0.checks.0.type", "0.type"],
  ["0.instances.1.checks.0.type", "0.node.1.type"],
])("an error in %s names the field %s", async (field, original) => {
  const { originalField } = await fromOriginal([{ type: "tcp", node: [{}, { type: "ttl" }, { checks: [] }] }]);
  expect(originalField(field)).toBe(original);
});
