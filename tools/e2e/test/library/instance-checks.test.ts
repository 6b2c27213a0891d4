import { inspect } from "node:util";
import { type Client, connect } from "@dister/client";
import { until } from "@dister/testing/internal";
import { REDACTED } from "@dister/types/internal";
import { afterAll, beforeAll, expect, it } from "vitest";
import { Backend } from "../../../../packages/server/test/backend.ts";
import { LogLines } from "../../../../packages/server/test/log-lines.ts";
import { MemoryCluster, ready, request, type TestNode } from "../../../../packages/server/test/memory-cluster.ts";

const lines = new LogLines();
let cluster: MemoryCluster;
let follower: TestNode;
let client: Client;
beforeAll(async () => {
  cluster = new MemoryCluster({ ipOf: (number) => `127.0.1.${number}`, loggerOf: () => lines.logger });
  const nodes = await cluster.bootstrap(3, () => ({ dampingMs: 0 }));
  follower = nodes.find((node) => node !== cluster.leader)!;
  client = connect({ urls: follower.url });
});
afterAll(async () => {
  await cluster.close();
  await Backend.closeAll();
});

const TTL = { type: "ttl", ttlMs: 600_000, intervalMs: 100, fall: 1 };
const register = (name: string, more: object) =>
  request(follower, "POST", "/api/v1/batch/set-services", [
    { name, instances: [{ id: "a", host: "127.0.0.1", ...more }] },
  ]);
const stateOf = async (name: string) => (await client.services.get(name))?.instances[0]?.state;
const becomes = (name: string, state: string) => until(async () => (await stateOf(name)) === state, state);
const resultsOf = async (name: string) => (await client.services.checks(name)).instances[0]!.checks;

it("an instance has the worst result of its checks, each from its own observer", async () => {
  const name = "worst";
  const backend = await Backend.open();
  await register(name, {
    port: backend.port,
    checks: [
      { type: "tcp", intervalMs: 100, fall: 1 },
      { id: "app", ...TTL },
    ],
  });
  await until(async () => (await resultsOf(name))[0]!.state === "passing");
  expect(await stateOf(name)).toBe("unknown");
  await client.services.report({ name, id: "a" });
  await becomes(name, "passing");
  await backend.close();
  await becomes(name, "critical");
  expect((await request(follower, "GET", "/api/v1/services/worst/checks")).body).toMatchObject({
    instances: [
      {
        checks: [
          { id: "1", type: "tcp", state: "critical", observers: [{ node: follower.id }] },
          { id: "app", type: "ttl", state: "passing", observers: [{ node: cluster.leader!.id }] },
        ],
      },
    ],
  });

  await register(name, { checks: [] });
  expect(await client.balance(name)).toMatchObject({ state: "passing", inUse: true });
});

it("a report names its check if there are several, and one failure decides", async () => {
  const report = { name: "named", id: "a", status: "critical" } as const;
  await register("named", { checks: [TTL, TTL] });
  await expect(client.services.report(report)).rejects.toThrow("invalid check: got nothing, expected one of 1, 2");
  await client.services.report({ ...report, check: "2" });
  await becomes("named", "critical");
  expect(await resultsOf("named")).toMatchObject([{ state: "unknown" }, { state: "critical" }]);
});

it.each([
  ["instances.0.port", {}],
  ["checks.0.port", { checks: [{ type: "tcp" }] }],
  ["checks.0.type", { checks: [{ type: "other" }] }],
  ["checks.1.id", { checks: [TTL, { ...TTL, id: "1" }] }],
  ["0.checks", { checks: Array(9).fill(TTL) }],
  ["0.checks", { checks: '[{"pass":"hunter2"}]' }],
  ["instances.0.pass", { pass: "hunter2", checks: [] }],
  ["checks.0.headers", { checks: [{ type: "http", url: "http://a.invalid", headers: "hunter2" }] }],
])("a registration with an invalid %s is rejected without showing secrets", async (field, more) => {
  const { status, body } = await register("invalid", more);
  expect([status, body.detail]).toEqual([400, expect.stringContaining(field)]);
  const original = await request(follower, "POST", "/service", [
    { name: "invalid", node: [{ id: "a", host: "127.0.0.1", ...more }] },
  ]);
  expect(original.status).toBe(400);
  expect(JSON.stringify([body, original.body])).not.toContain("hunter2");
});

it("secrets of checks remain on the members, and stars keep them only for the same target", async () => {
  const clientNode = await cluster.startClient(9, { peers: [1, 2, 3] });
  await ready(clientNode);
  const checks = (pass: string, headers: string) => [
    { type: "redis", pass },
    { type: "http", url: "http://127.0.0.1:1/", headers },
  ];
  await register("secret", { port: 1, checks: checks("hunter2", "key: hunter2") });
  await becomes("secret", "critical");
  const stars = checks(REDACTED, REDACTED);
  expect((await register("secret", { port: 1, checks: stars })).status).toBe(200);
  expect(follower.state.service("secret")!.instances[0]!.checks).toEqual(checks("hunter2", "key: hunter2"));
  expect((await register("secret", { port: 2, checks: stars })).body.detail).toContain("check 1, pass");

  const watch = "/api/v1/watch/changes?service=secret&waitMs=0&from=0&previous=true";
  const paths = [
    "/service",
    "/service?name=secret",
    "/api/v1/services/secret",
    "/api/v1/services",
    "/api/v1/prometheus/targets",
    "/api/v1/services/secret/checks",
    watch,
    `${watch}&records=true`,
  ];
  const urls = paths.flatMap((path) => [follower.url + path, clientNode.url + path]);
  for (const url of urls) {
    const response = await fetch(url);
    expect([url, response.status, await response.text()]).toEqual([url, 200, expect.not.stringContaining("hunter2")]);
  }
  const { body } = await request<{ events: object[] }>(clientNode, "GET", watch);
  expect(body.events[2]).toMatchObject({ instance: { checks: stars }, previous: { checks: stars } });
  expect(inspect(lines.all, { depth: null, maxArrayLength: null })).not.toContain("hunter2");
});

it("a reported warning keeps an instance in use, and is not a status change", async () => {
  const name = "warned";
  await register(name, { checks: [TTL, TTL] });
  for (const check of ["1", "2"]) await client.services.report({ name, id: "a", check });
  await becomes(name, "passing");
  const before = await client.balance(name);
  await client.services.report({ name, id: "a", check: "2", status: "warning" });
  await becomes(name, "warning");
  expect(await client.balance(name)).toEqual({ ...before, state: "warning" });
  expect(await resultsOf(name)).toMatchObject([{ state: "passing" }, { state: "warning" }]);
  await client.services.report({ name, id: "a", check: "2" });
  await becomes(name, "passing");
});

it.each([
  ["warning", undefined],
  ["critical", "200"],
  ["passing", "200,429"],
])("status 429 is %s with expect %s", async (state, statuses) => {
  const backend = await Backend.open();
  backend.status = 429;
  await register(state, { checks: [{ type: "http", url: `http://127.0.0.1:${backend.port}/`, expect: statuses }] });
  await becomes(state, state);
});
