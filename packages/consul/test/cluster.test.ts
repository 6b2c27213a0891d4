import { DEFAULT_PORTS } from "@dister/types/internal";
import { expect, test } from "vitest";
import { Agent } from "./agent.ts";

const REGISTER = "PUT agent/service/register";

test("the members, the peers, and the agent have what the command line of Consul shows", async () => {
  const agent = await Agent.open();
  await agent.json("PUT catalog/register", { Node: "external", Address: "127.0.0.9" });
  expect(await agent.json("GET agent/members")).toMatchObject(
    ["n1", "n2"].map((Name) => ({ Name, Status: 1, Tags: { role: "consul", dc: "dc1" } })),
  );
  expect((await agent.json("GET operator/raft/configuration")).Servers).toMatchObject([
    { Node: "n1", Leader: true, Voter: true, Address: await agent.json("GET status/leader") },
    { Node: "n2", Leader: false },
  ]);
  expect(await agent.json("GET agent/self")).toMatchObject({
    Config: { Revision: expect.any(String) },
    Stats: { consul: { leader: "true" }, raft: { state: "Leader" } },
  });
});

test("the service consul lists the servers, is not one of the agent, and yields to a registered one", async () => {
  const agent = await Agent.open();
  const Service = { ID: "consul", Port: DEFAULT_PORTS.raft };
  expect(await agent.json("GET health/service/consul?passing")).toMatchObject(
    ["n1", "n2"].map((Node) => ({ Node: { Node }, Service })),
  );
  expect((await agent.json("GET catalog/node/n2")).Services).toMatchObject({ consul: Service });
  expect(await agent.json("GET agent/services")).toEqual({});
  const reply = agent.call(`GET health/service/consul?passing&index=${agent.store.applied().index}`);
  await agent.json("PUT agent/maintenance?enable=true");
  await reply;
  expect(await agent.json("GET health/service/consul?passing")).toHaveLength(1);
  await agent.json(REGISTER, { Name: "consul", Port: 1 });
  expect(await agent.json("GET catalog/service/consul")).toMatchObject([{ ServicePort: 1 }]);
});

test("the health of a service at the agent is in the status of the reply", async () => {
  const agent = await Agent.open();
  for (const ID of ["up", "down"]) await agent.json(REGISTER, { Name: "web", ID });
  await agent.json("PUT agent/service/maintenance/down?enable=true");
  await new Agent(agent.store, 1).json(REGISTER, { Name: "elsewhere" });
  const read = (path: string) => agent.call(`GET agent/health/service/${path}`);
  expect(await read("id/up?format=text")).toMatchObject({ status: 200, text: "passing" });
  expect(JSON.parse((await read("id/down")).text)).toMatchObject({ AggregatedStatus: "maintenance", Checks: [{}] });
  const { status, text } = await read("name/web");
  expect([status, JSON.parse(text)]).toMatchObject([503, [{ Service: { ID: "up" } }, { Service: { ID: "down" } }]]);
  for (const path of ["id/elsewhere", "name/elsewhere"]) expect((await read(path)).status).toBe(404);
});

test.each([
  ["PUT kv//app/x?cas=0", "/v1/kv/app/x?cas=0"],
  ["GET kv/app/./a/..//?keys&separator=//", "/v1/kv/app/?keys&separator=//"],
  ["GET kv/%2Fapp", undefined],
  ["GET ../\\other.invalid", undefined],
])("%s is redirected to %s", async (line, location) => {
  const { status, headers } = await (await Agent.open()).call(line);
  expect([status, headers["Location"]]).toEqual([location ? 301 : 404, location]);
});

test.each([
  [{ host: "::1", port: 8653 }, 8653, ["tcp://[::1]:8653", "udp://[::1]:8653"]],
  [{ host: "127.0.0.1", port: 0 }, -1, []],
])("agent/self tells Nomad about the DNS at %j, and that there is no mesh", async (dns, DNSPort, DNSAddrs) => {
  const agent = await Agent.open({ dns });
  const { DebugConfig } = await agent.json("GET agent/self");
  expect(DebugConfig).toEqual({ DNSPort, DNSAddrs, ConnectEnabled: false, GRPCPort: -1, GRPCTLSPort: -1 });
});
