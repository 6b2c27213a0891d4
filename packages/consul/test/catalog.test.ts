import { isDependencyMet, isLastResort } from "@dister/model/services";
import { ServiceSpecSchema } from "@dister/types/internal/schemas";
import { expect, test } from "vitest";
import { servicesOfFile } from "../src/index.ts";
import { Agent } from "./agent.ts";

const REGISTER = "PUT agent/service/register";

test("a registration is returned with its fields", async () => {
  const agent = await Agent.open();
  const service = {
    ID: "a b@c%20",
    Tags: ["Host(`a`, `b`)"],
    Address: "::1",
    Port: 80,
    Meta: { rack: "1" },
    Weights: { Passing: 0, Warning: 3 },
    EnableTagOverride: true,
    TaggedAddresses: { wan: { Address: "127.0.0.7", Port: 81 } },
  };
  await agent.json(REGISTER, { Name: "web", ...service, Check: { TTL: "5s", Notes: "n" }, Connect: { Native: false } });
  const [one] = await agent.json("GET health/service/web");
  expect(one.Service).toEqual({ ...service, Service: "web", CreateIndex: 2, ModifyIndex: 2 });
  expect(one.Checks).toMatchObject([
    { CheckID: "serfHealth" },
    { CheckID: `service:${service.ID}`, Status: "critical", Notes: "n" },
  ]);
  expect(await agent.json("GET catalog/service/web")).toMatchObject([
    {
      Node: "n1",
      TaggedAddresses: { lan: "127.0.1.1", wan_ipv4: "127.0.1.1" },
      ServiceID: service.ID,
      ServicePort: 80,
    },
  ]);
  expect(await agent.json("GET catalog/service/web?tag=other")).toEqual([]);
});

test("the same id at two nodes is two instances, and neither node removes that of the other", async () => {
  const agent = await Agent.open();
  for (const one of [agent, new Agent(agent.store, 1)]) await one.json(REGISTER, { Name: "web" });
  await agent.json("PUT agent/service/deregister/web");
  expect((await agent.call("PUT agent/service/deregister/web")).status).toBe(404);
  expect(await agent.json("GET catalog/service/web")).toMatchObject([{ Node: "n2", Address: "127.0.1.2" }]);
});

test("lists of more than 1,000 services are complete and sorted", { tags: "slow" }, async () => {
  const agent = await Agent.open();
  const names = Array.from({ length: 1_100 }, (_, at) => `s${1_000 + at}`);
  for (const Name of names.toReversed()) await agent.json(REGISTER, { Name, Check: { TTL: "5s", Status: "passing" } });
  await new Agent(agent.store, 1).json(REGISTER, { Name: "other" });
  expect(Object.keys(await agent.json("GET agent/services"))).toEqual(names);
  expect(Object.keys((await agent.json("GET catalog/node/n1")).Services)).toEqual(["consul", ...names]);
  const { Services } = await agent.json("GET catalog/node-services/n1");
  expect(Services).toMatchObject(["consul", ...names].map((ID) => ({ ID })));
  expect(Object.keys(await agent.json("GET agent/checks"))).toEqual(names.map((name) => `service:${name}`));
  expect(await agent.json("GET health/state/critical")).toEqual([]);
});

test("an application deregisters its instance at any node", async () => {
  const agent = await Agent.open();
  const address = "app.invalid";
  await new Agent(agent.store, 1).json(REGISTER, { Name: "web", Address: address });
  expect((await agent.call("PUT agent/service/deregister/web", "", { address })).status).toBe(200);
});

test("an id that is registered under another name moves", async () => {
  const agent = await Agent.open();
  for (const Name of ["replica", "primary"]) await agent.json(REGISTER, { Name, ID: "pg" });
  expect(await agent.json("GET catalog/services")).toEqual({ consul: [], primary: [] });
});

test("checks remain until they are replaced or removed, also if they are added at the same time", async () => {
  const agent = await Agent.open();
  const ids = async () => Object.keys(await agent.json("GET agent/checks"));
  await agent.json(REGISTER, { Name: "web", Check: { TTL: "5s" } });
  await Promise.all(
    ["a", "b c"].map((Name) => agent.json("PUT agent/check/register", { Name, ServiceID: "web", TTL: "5s" })),
  );
  await agent.json(REGISTER, { Name: "web", Port: 1 });
  expect(await ids()).toEqual(["service:web", "a", "b c"]);
  await agent.json("PUT agent/check/deregister/b%20c");
  expect(await ids()).toEqual(["service:web", "a"]);
  await agent.json(`${REGISTER}?replace-existing-checks`, { Name: "web" });
  expect(await ids()).toEqual([]);
});

test("each check has its replicated status and output, and a session depends on its own check", async () => {
  const agent = await Agent.open();
  await agent.json(REGISTER, { Name: "web", Checks: ["alive", "ready"].map((CheckID) => ({ CheckID, TTL: "5s" })) });
  const { id, definedIndex } = agent.store.service("web")!.instances[0]!;
  const instance = { service: "web", id };
  await agent.write({
    type: "serviceStatus",
    changes: [
      { ...instance, definedIndex, check: "alive", status: "passing", output: "reported alive: fine" },
      { ...instance, definedIndex, check: "ready", status: "critical", output: "reported dead: cold" },
    ],
  });
  expect(await agent.json("GET health/checks/web")).toMatchObject([
    { CheckID: "alive", Status: "passing", Output: "fine" },
    { CheckID: "ready", Status: "critical", Output: "cold" },
  ]);
  await expect(agent.session({ Checks: ["ready"] })).rejects.toThrow("critical state");
  const session = await agent.session({ Checks: ["alive"] });
  expect(await agent.json(`GET session/info/${session}`)).toMatchObject([{ NodeChecks: ["alive"] }]);
  expect([...agent.store.leases()]).toMatchObject([{ instances: [{ ...instance, check: "alive" }] }]);
});

test("DeregisterCriticalServiceAfter removes only its own instance", async () => {
  const agent = await Agent.open();
  await agent.json(REGISTER, { Name: "web", ID: "a", Check: { TTL: "5s", DeregisterCriticalServiceAfter: "1s" } });
  await agent.json(REGISTER, { Name: "web", ID: "b", Check: { TTL: "5s" } });
  const changes = agent.store.service("web")!.instances.map(({ id, definedIndex, checkStates }) => ({
    service: "web",
    id,
    check: checkStates[0]!.id,
    definedIndex,
    status: "critical" as const,
  }));
  await agent.write({ type: "serviceStatus", changes });
  agent.clock.advance(60_000);
  await agent.write({ type: "serviceStatus", changes: [] });
  expect(Object.keys(await agent.json("GET agent/services"))).toEqual(["b"]);
});

test("a last resort is critical, allows no session, and is removed on time", async () => {
  const agent = await Agent.open();
  const Check = { TTL: "5s", Status: "passing", DeregisterCriticalServiceAfter: "1m" };
  for (const ID of ["a", "b", "c"]) await agent.json(REGISTER, { Name: "web", ID, Check });
  await agent.session({ Checks: ["service:a"] });
  const changes = agent.store.service("web")!.instances.map(({ id, definedIndex, checkStates }) => {
    return { service: "web", id, check: checkStates[0]!.id, definedIndex, status: "critical" as const };
  });
  agent.clock.advance(5_000);
  await agent.write({ type: "serviceStatus", changes });
  expect(agent.store.service("web")!.instances.map(isLastResort)).toEqual([true, true, true]);

  expect(await agent.json("GET health/service/web?passing")).toEqual([]);
  for (const path of ["health/checks/web", "health/state/critical", "agent/checks"]) {
    expect(Object.values(await agent.json(`GET ${path}`))).toMatchObject(Array(3).fill({ Status: "critical" }));
  }
  await expect(agent.session({ Checks: ["service:a"] })).rejects.toThrow("critical state");
  const dependency = [...agent.store.leases()][0]!.instances![0]!;
  for (const one of [dependency, { service: "web", id: dependency.id }]) {
    expect(isDependencyMet(one, agent.store.instance(one))).toBe(false);
  }
  agent.clock.advance(60_000);
  await agent.write({ type: "serviceStatus", changes: [] });
  expect(await agent.json("GET agent/services")).toEqual({});
});

test.each([
  ["agent/service/maintenance/web", "_service_maintenance:web"],
  ["agent/maintenance", "_node_maintenance"],
])("%s takes an instance out and back", async (path, CheckID) => {
  const agent = await Agent.open();
  await agent.json(REGISTER, { Name: "web" });
  await agent.json(`PUT ${path}?enable=true&reason=disk`);
  expect(await agent.json("GET health/state/critical")).toMatchObject([{ CheckID, Notes: "disk" }]);
  expect(await agent.json("GET health/service/web?passing")).toEqual([]);
  for (const end of [`${path}?enable=false`, `agent/check/deregister/${CheckID}`]) {
    await agent.json(`PUT ${path}?enable=true`);
    await agent.json(`PUT ${end}`);
    expect(await agent.json("GET health/service/web?passing")).toHaveLength(1);
  }
});

test("an external node has its services, its metadata, and the registered status of its checks", async () => {
  const agent = await Agent.open();
  const node = { Node: "far", Address: "db.invalid", NodeMeta: { zone: "a:1" } };
  const Check = { CheckID: "c", ServiceID: "db" };
  await agent.json("PUT catalog/register", {
    ...node,
    Service: { Service: "db", Weights: { Passing: 0, Warning: 0 } },
    Check,
  });
  expect(agent.store.service("db")!.instances).toMatchObject([{ health: "critical", weight: 1 }]);
  await agent.json("PUT catalog/register", { ...node, Check: { ...Check, Status: "passing" } });
  expect(await agent.json("GET health/service/db?passing&node-meta=zone:a:1")).toMatchObject([
    { Node: { Address: "db.invalid" } },
  ]);
  expect(await agent.json("GET catalog/services?node-meta=zone:b")).toEqual({});
  await agent.json("PUT catalog/deregister", { Node: "far" });
  expect([await agent.json("GET catalog/node/far"), agent.store.services()]).toEqual([null, []]);
});

test("the services of an external node follow its address and its health", async () => {
  const agent = await Agent.open();
  const Check = { CheckID: "serfHealth" };
  await agent.json("PUT catalog/register", { Node: "far", Address: "a.invalid", Service: { Service: "db" }, Check });
  expect(await agent.json("GET health/service/db?passing")).toEqual([]);
  await agent.json("PUT catalog/register", {
    Node: "far",
    Address: "b.invalid",
    Check: { ...Check, Status: "passing" },
  });
  expect(await agent.json("GET health/service/db?passing")).toMatchObject([
    { Node: { Address: "b.invalid" }, Service: { Address: "" }, Checks: [Check] },
  ]);
  expect(agent.store.service("db")!.instances).toMatchObject([{ host: "b.invalid" }]);
});

test("an instance of dister's own API has its host as its node, whatever its metadata is", async () => {
  const agent = await Agent.open();
  const meta = { "consul.check.1": "[1]", "consul.tagged-addresses": '{"a":null}', "consul.node": "x" };
  const service = ServiceSpecSchema.parse({
    name: "web",
    instances: [{ host: "a.invalid", port: 80, start: "passing", meta, checks: [{ type: "http", url: "/" }] }],
  });
  await agent.write({ type: "serviceSet", services: [service] });
  expect(await agent.json("GET health/service/web?passing")).toMatchObject([
    {
      Node: { Node: "a.invalid" },
      Service: { ID: "a.invalid:80", Port: 80, Weights: { Warning: 100 } },
      Checks: [{}, { Type: "http" }],
    },
  ]);
});

test("`?passing` omits an instance of the library while a check of its machine fails", async () => {
  const agent = await Agent.open();
  await agent.join("B1", "127.0.0.2");
  const instances = [{ host: "127.0.0.2", port: 80, checks: [], agent: agent.store.machine("B1")!.agent }];
  await agent.write({ type: "serviceSet", services: [ServiceSpecSchema.parse({ name: "web", instances })] });
  for (const [start, count] of [
    ["critical", 0],
    ["passing", 1],
  ] as const) {
    const checks = { ...instances[0], id: "b1", start, machine: "B1" };
    await agent.write({
      type: "serviceSet",
      services: [ServiceSpecSchema.parse({ name: "consul.checks", instances: [checks] })],
    });
    expect(await agent.json("GET health/service/web?passing")).toHaveLength(count);
    expect(await agent.json("GET health/service/web")).toHaveLength(1);
  }
});

test("a service file is translated, with a list of what is not", () => {
  const checks = [{ http: "http://localhost:80/health", interval: "1m30s" }];
  const file = {
    service: { name: "web", port: 80, token: "secret", checks },
    check: { name: "alive", service_id: "web", ttl: "5s" },
    datacenter: "dc2",
  };
  const { services, omitted } = servicesOfFile(file, "a.invalid");
  expect(services).toMatchObject([
    {
      name: "web",
      instances: [
        { id: "web@a.invalid", checks: [{ url: "http://a.invalid/health", intervalMs: 90_000 }, { id: "alive" }] },
      ],
    },
  ]);
  expect(omitted).toEqual(["datacenter", "service.token"]);
  expect(
    servicesOfFile({ ...file, service: { ...file.service, address: "a.invalid" } }).services[0]!.instances[0]!.checks,
  ).toEqual(services[0]!.instances[0]!.checks);
  expect(() => servicesOfFile(file)).toThrow("expected an address, or --address");
});

const TTL = { ttl: "5s" };
test.each([
  [{ name: "web", checks: [TTL, { udp: "localhost:53", interval: "1s" }] }, "checks.1.udp is not supported"],
  [{ name: "web", checks: [TTL, { http: "http://localhost/" }] }, "checks.1.Interval"],
  [{ service: { name: "web", connect: { sidecar_service: {} } } }, "service.connect is not supported"],
  [{ name: "web", chek: TTL }, "chek is not supported"],
  [{ service: { name: "web" }, check: { name: "disk", ...TTL } }, "belongs to no service"],
])("the service file %j is refused, instead of losing a check", (file, error) => {
  expect(() => servicesOfFile(file, "a.invalid")).toThrow(new RegExp(error, "i"));
});

test("the registrations of one token do not wait for all earlier ones of another", async () => {
  const agent = await Agent.open();
  const register = (token: string, ID: string) => agent.json(`${REGISTER}?token=${token}`, { Name: token, ID });
  await Promise.all([
    ...Array.from({ length: 20 }, (_, at) => register("shop", `shop${at}`)),
    register("bank", "bank"),
  ]);
  const indexesOf = async (name: string): Promise<number[]> =>
    (await agent.json(`GET catalog/service/${name}`)).map(({ CreateIndex }: { CreateIndex: number }) => CreateIndex);
  const [bank] = await indexesOf("bank");
  const shop = await indexesOf("shop");
  expect([shop.length, shop.filter((index) => index < bank!).length]).toEqual([20, 1]);
});

test("the services of an agent are listed without reading the instances of other machines", async () => {
  const agent = await Agent.open();
  await agent.json("PUT catalog/register", { Node: "far", Address: "127.0.0.9", Service: { Service: "web" } });
  for (const ID of ["b", "a"]) await agent.json("PUT agent/service/register", { Name: "web", ID });
  Object.defineProperty(agent.store.service("web"), "instances", { get: () => expect.fail("all instances were read") });
  expect(Object.keys(await agent.json("GET agent/services"))).toEqual(["b", "a"]);
});
