// The routes under `agent/health`, which load balancers poll: with servers, and without them.

import { DisterError } from "@dister/types";
import { describe, expect, test } from "vitest";
import { Agent } from "./agent.ts";
import { CutAgent, type Link } from "./cut-agent.ts";

const REGISTER = "PUT agent/service/register";
const AGENT_ID = "A".repeat(16);
const ROUTES = ["GET agent/health/service/id/web-1", "GET agent/health/service/name/Web"];
const CUTS: Link[] = ["refusing", "dropping", "deaf", "leaderless"];
const PROBE = { TCP: "localhost:1", Interval: "1s", Status: "passing" };
const TTL = { TTL: "30s", Status: "passing" };
const REFUSED = { status: "critical", output: "connect ECONNREFUSED" } as const;

type Node = Pick<Agent, "probeResult"> & {
  call(line: string, body?: unknown): Promise<{ status: number; text: string }>;
};

async function openServer(): Promise<Agent> {
  const server = await Agent.open();
  await server.join("n1", "127.0.1.1", AGENT_ID);
  server.joinAgent = async () => AGENT_ID;
  return server;
}

function loseLeader({ backend }: Agent, isBehind = false): void {
  backend.freshness = () => ({ ageMs: 5_000, isStale: true, isBehind });
  backend.sync = async (consistency) => {
    if (consistency === "linearizable") throw new DisterError("DISTER_ERR_NO_LEADER");
  };
}

async function register(node: Node, Check: object): Promise<void> {
  expect((await node.call(REGISTER, { Name: "web", ID: "web-1", Check })).status).toBe(200);
}

async function expectHealth(node: Node, expected: string): Promise<void> {
  for (const route of ROUTES) {
    const { status, text } = await node.call(`${route}?format=text`);
    expect(`${status} ${text}`, route).toBe(expected);
  }
}

test.each([
  ["PUT agent/maintenance?enable=false", {}, "200 passing"],
  ["PUT agent/maintenance?enable=true", {}, "503 maintenance"],
  ["PUT agent/service/maintenance/web-1?enable=true", {}, "503 maintenance"],
  ["PUT agent/service/maintenance/other?enable=true", {}, "200 passing"],
  ["PUT agent/check/register", { Name: "disk", TTL: "1h" }, "503 critical"],
  ["PUT agent/check/register", { Name: "more", ServiceID: "web-1", TTL: "1h" }, "503 critical"],
])("after %s %j, every route applies the same checks, also in an outage", async (line, body, expected) => {
  const server = await openServer();
  const client = await CutAgent.start(server);
  await register(client, PROBE);
  await client.call(REGISTER, { Name: "other" });
  await server.json(line, body);

  const idsOf = ({ Checks }: { Checks: { CheckID: string }[] }) => Checks.map(({ CheckID }) => CheckID).sort();
  const listed = idsOf((await server.json("GET health/service/web"))[0]).filter((id) => id !== "serfHealth");
  const expectEverywhere = async (): Promise<void> => {
    for (const node of [server, client]) {
      await expectHealth(node, expected);
      for (const route of ROUTES)
        expect([JSON.parse((await node.call(route)).text)].flat().map(idsOf)).toEqual([listed]);
    }
  };
  expect(await server.json("GET health/service/web?passing")).toHaveLength(expected === "200 passing" ? 1 : 0);
  await expectEverywhere();
  client.link = "refusing";
  loseLeader(server);
  await expectEverywhere();
});

test.each([
  ["text/plain", "text/plain"],
  ["text/plain;q=1, */*", "text/plain"],
  ["application/json, text/plain", "application/json"],
  ["*/*", "application/json"],
])("with Accept: %s, the reply is %s", async (accept, type) => {
  const server = await openServer();
  await register(server, PROBE);
  for (const route of ROUTES) {
    expect((await server.call(`${route}?format=json`, "", { accept })).headers["Content-Type"]).toBe(type);
  }
});

describe.each(CUTS)("a client node on a %s link", (link) => {
  test("answers within a second, from the results of its own probes", async () => {
    const client = await CutAgent.start(await openServer());
    await register(client, PROBE);
    await client.pass(11_000);
    client.link = link;
    expect(await client.call(ROUTES[0]!)).toMatchObject({ status: 200, ms: expect.toSatisfy((ms) => ms < 1_000) });
    await register(client, PROBE);
    client.probeResult = REFUSED;
    await expectHealth(client, "503 critical");
    client.probeResult = { status: "passing", output: "connected" };
    await expectHealth(client, "200 passing");
    expect((await client.call("GET agent/health/service/name/none")).status).toBe(404);
  });

  test.each([
    ["a write", "PUT agent/maintenance?enable=true", "503 maintenance"],
    ["a list", "GET agent/services", "200 passing"],
    ["a request for health", ROUTES[0]!, "200 passing"],
  ])("answers in an outage that begins right after its first request, %s", async (_kind, line, expected) => {
    const server = await openServer();
    await register(server, PROBE);
    const client = await CutAgent.justConnected(server);
    expect((await client.call(line)).status).toBe(200);
    client.link = link;
    await expectHealth(client, expected);
  });

  test("answers in an outage that begins with internal errors of the server", async () => {
    const client = await CutAgent.start(await openServer());
    await register(client, PROBE);
    client.link = "failing";
    await client.pass(11_000);
    client.link = link;
    await expectHealth(client, "200 passing");
  });

  test("lets a TTL end whose last report came before the outage", async () => {
    const client = await CutAgent.start(await openServer());
    await register(client, TTL);
    await client.pass(20_000);
    await client.call("PUT agent/check/pass/service:web-1");
    client.link = link;
    await client.pass(20_000);
    await expectHealth(client, "200 passing");
    await client.pass(10_000);
    await expectHealth(client, "503 critical");
    await client.call("PUT agent/check/pass/service:web-1");
    await expectHealth(client, "200 passing");
  });
});

test.each([false, true])("a server without a leader answers from its own probes (behind: %s)", async (isBehind) => {
  const server = await openServer();
  await register(server, PROBE);
  loseLeader(server, isBehind);
  await expectHealth(server, "200 passing");
  server.probeResult = REFUSED;
  await expectHealth(server, "503 critical");
});

test("a server without a leader follows the reports that it gets, although it cannot store them", async () => {
  const server = await openServer();
  await register(server, TTL);
  await server.json("PUT agent/check/pass/service:web-1");
  loseLeader(server);
  await expectHealth(server, "200 passing");
  server.clock.advance(30_000);
  await expectHealth(server, "503 critical");
  expect((await server.call("PUT agent/check/warn/service:web-1")).status).toBe(500);
  await expectHealth(server, "429 warning");
});
