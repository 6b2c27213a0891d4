import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { Readable } from "node:stream";
import { openStore } from "@dister/store";
import { restoreBackup } from "@dister/store/internal";
import { until } from "@dister/testing/internal";
import { NO_LOGGER } from "@dister/types";
import type { ServiceView } from "@dister/types/internal";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { MemoryCluster, ready, request } from "./memory-cluster.ts";

const SECRET = "hunter2";
const received: string[] = [];
const target = createServer(({ url }, response) => {
  received.push(url!);
  response.writeHead(302, { location: `/elsewhere?key=${SECRET}` }).end(SECRET);
});
await once(target.listen(0, "127.0.0.1"), "listening");
const { port } = target.address() as AddressInfo;
const base = `http://127.0.0.1:${port}`;

const cluster = new MemoryCluster();
afterAll(() => Promise.all([cluster.close(), target[Symbol.asyncDispose]()]));
const server = (await cluster.bootstrap(1))[0]!;
const client = await cluster.startClient(9, { peers: [1] });
await ready(client);

const check = {
  type: "http",
  url: `${base}/up?key=${SECRET}`,
  headers: `x-key: ${SECRET}`,
  expect: "302",
  intervalMs: 100,
};
const instances = [
  { host: "127.0.0.1", port, checks: [check] },
  { id: "listed", host: "127.0.0.1", checks: [{ ...check, id: "up", expect: "200" }] },
];
await request(server, "POST", "/api/v1/batch/set-services?replace=true", [{ name: "web", instances }]);
await until(() => server.state.service("web")?.instances.every(({ health }) => health !== "unknown") === true);

test("a probe sends its query, and follows no redirect", () => {
  expect(new Set(received)).toEqual(new Set([`/up?key=${SECRET}`]));
});

test.each([
  ...[
    "/api/v1/services",
    "/api/v1/services/web",
    "/api/v1/services?prefix=w",
    "/api/v1/prometheus/targets",
    "/api/v1/services/web/checks",
  ],
  ...[
    "/api/v1/services/web/balance",
    "/api/v1/services/web/balance/many?count=2",
    "/api/v1/services/web/balance/explain",
    "/metrics",
  ],
  ...["/service", "/service?name=web", "/balance?name=web"],
  ...["/api/v1/watch/state?service=web", "/api/v1/watch/changes?service=web&from=0&waitMs=0"],
])("GET %s has no secret of a check", async (path) => {
  for (const { url } of [server, client]) {
    const response = await fetch(url + path);
    const text = await response.text();
    expect([response.status, text.includes(SECRET)], text).toEqual([200, false]);
  }
});

test("without a Secret, a backup keeps the secrets of checks", async () => {
  const backup = await (await fetch(`${server.url}/api/v1/cluster/snapshot`)).bytes();
  await using restored = await openStore({ path: ":memory:", logger: NO_LOGGER });
  await restoreBackup(Readable.from([backup]), restored);
  expect(restored.service("web")!.instances.map(({ checks }) => checks)).toMatchObject([
    [{ url: check.url, headers: check.headers }],
    [{ url: check.url, headers: check.headers }],
  ]);
});

test("with a Secret, a backup has neither the secrets of checks nor the Secret", async () => {
  const [Secret, ClientSecret] = ["the secret of the servers", "the secret of the client nodes"];
  const secured = new MemoryCluster({ secrets: { Secret: [Secret], ClientSecret: [ClientSecret] } });
  onTestFinished(() => secured.close());
  const [node] = await secured.bootstrap(1);
  await request(node!, "POST", "/api/v1/batch/set-services?replace=true", [{ name: "web", instances }]);
  const backup = await (await fetch(`${node!.url}/api/v1/cluster/snapshot`)).text();
  expect([`${base}/up`, SECRET, Secret, ClientSecret].map((text) => backup.includes(text))).toEqual([
    true,
    false,
    false,
    false,
  ]);
});

test.each([`ftp://a.invalid/?key=${SECRET}`, `http://u:${SECRET}?@a.invalid/`, `ftp://a.invalid/?a=@${SECRET}`])(
  "the error for the URL %s has no secret",
  async (url) => {
    const { status, body } = await request(server, "POST", "/api/v1/batch/set-services?replace=true", [
      { name: "a", instances: [{ checks: [{ type: "http", url }] }] },
    ]);
    expect([status, JSON.stringify(body).includes(SECRET)]).toEqual([400, false]);
  },
);

test("a registered reply keeps the stored query, but only for the same URL", async () => {
  const shown = (await request<ServiceView>(server, "GET", "/api/v1/services/web")).body;
  expect(shown.instances[0]!.checks[0]!.url).toBe(`${base}/up?******`);
  expect((await request(server, "POST", "/api/v1/batch/set-services?replace=true", [shown])).status).toBe(200);
  expect(server.state.service("web")!.instances[0]!.checks[0]!.url).toBe(check.url);
  const moved = {
    ...shown,
    instances: [{ ...shown.instances[0], checks: [{ type: "http", url: `${base}/echo?******` }] }],
  };
  expect((await request(server, "POST", "/api/v1/batch/set-services?replace=true", [moved])).status).toBe(400);
});
