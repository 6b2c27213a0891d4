import { RIGHTS } from "@dister/types/internal";
import { ServiceSpecSchema } from "@dister/types/internal/schemas";
import { expect, test } from "vitest";
import { Agent } from "./agent.ts";

const REGISTER = "PUT agent/service/register";

/** Each token has the rights for the services whose names start with its own; `root` has those for all. */
async function addTokens(agent: Agent, names: readonly string[]): Promise<void> {
  for (const [at, name] of ["root", ...names].entries()) {
    const rules = at === 0 ? [...RIGHTS] : ([`service:read ${name}`, `service:write ${name}`] as const);
    const token = { id: String(at + 1).repeat(16), hash: "0".repeat(64), name, rules, roles: [], expiresMs: 0 };
    await agent.write({ type: "tokenAdd", token, isFirst: at === 0 });
  }
}

function registerInDister(agent: Agent, name: string, fields = {}) {
  const instances = [{ host: "a.invalid", checks: [], ...fields }];
  return agent.write({ type: "instanceSet", services: [ServiceSpecSchema.parse({ name, instances })] });
}

const idsAt = async (agent: Agent, path: string): Promise<string[]> =>
  (await agent.json(`GET catalog/service/${path}`)).map(({ ServiceID }: { ServiceID: string }) => ServiceID);

test.each<[string, object]>([
  ["defaults", {}],
  ["weights", { Weights: { Passing: 5, Warning: 0 } }],
  ["repeated, empty, and long tags", { Tags: ["a", "a", "", "two\nlines", "x".repeat(5_000)] }],
  ["many tags", { Tags: Array.from({ length: 500 }, (_, at) => `t${at}`) }],
  ["names of metadata", { Meta: { _a: "1", "-b": "" } }],
])("a service with %s is read back as it was written, and writing that changes nothing", async (_, fields) => {
  const agent = await Agent.open();
  await agent.json(REGISTER, { Name: "web", ...fields });
  const read = await agent.json("GET agent/service/web");
  expect(read).toMatchObject({ Address: "", Port: 0, Tags: [], Weights: { Passing: 1, Warning: 1 }, ...fields });
  const { index } = agent.store.applied();
  await agent.json(REGISTER, { ...read, Name: "web" });
  await agent.json("PUT catalog/register", { Node: "n1", Service: read });
  expect(agent.store.applied().index).toBe(index);
});

test.each(["Web", "a b", "a/b", "a@b", "50%", "*", "Сервис", "服务", "🙂"])(
  "every view has the name %s",
  async (Name) => {
    const agent = await Agent.open();
    await agent.json(REGISTER, { Name, Check: { TTL: "5s" } });
    const path = encodeURIComponent(Name);
    expect(await agent.json("GET catalog/services")).toMatchObject({ [Name]: [] });
    expect(await agent.json("GET agent/services")).toMatchObject({ [Name]: { ID: Name, Service: Name } });
    expect(await agent.json(`GET catalog/service/${path}`)).toMatchObject([{ ServiceName: Name }]);
    expect(await agent.json(`GET health/service/${path}`)).toMatchObject([{ Service: { Service: Name } }]);
    expect(await agent.json(`GET health/checks/${path}`)).toMatchObject([{ ServiceName: Name }]);
    await agent.json(`PUT agent/service/deregister/${path}`);
    expect(agent.store.service(Name.toLowerCase())).toBeUndefined();
  },
);

test("names that differ in case are one service, whose instances keep their spelling", async () => {
  const agent = await Agent.open();
  for (const Name of ["Redis", "redis"]) await agent.json(REGISTER, { Name });
  expect(agent.store.service("redis")!.instances).toHaveLength(2);
  expect(await agent.json("GET catalog/services")).toMatchObject({ Redis: [], redis: [] });
  expect(await idsAt(agent, "REDIS")).toEqual(["Redis", "redis"]);
});

test("a service of dister with capitals is found and joined in any case, and ends a query that waits for it", async () => {
  const agent = await Agent.open();
  const waiting = agent.json("GET catalog/service/REDIS?index=1");
  await agent.waiting();
  await registerInDister(agent, "Redis", { id: "a" });
  expect(await waiting).toMatchObject([{ ServiceName: "Redis" }]);
  await agent.json(REGISTER, { Name: "redis", ID: "b" });
  expect(await idsAt(agent, "Redis")).toEqual(["a", "b"]);
});

test("`meta` has only the names of the caller, and all other fields of a registration have types", async () => {
  const agent = await Agent.open();
  const Service = {
    Service: "DB",
    Meta: { "consul.name": "mine" },
    Weights: { Passing: 3, Warning: 2 },
    EnableTagOverride: true,
    TaggedAddresses: { wan: { Address: "wan.invalid", Port: 1 } },
  };
  const Check = { CheckID: "up", ServiceID: "DB", Status: "warning" };
  await agent.json("PUT catalog/register", { Node: "n1", Address: "n1.invalid", Service, Check });
  const { meta, machine, consul } = agent.store.service("db")!.instances[0]!;
  expect([meta, machine]).toEqual([Service.Meta, "n1"]);
  expect(consul).toMatchObject({
    name: "DB",
    warningWeight: 2,
    usesNodeAddress: true,
    enableTagOverride: true,
    taggedAddresses: { wan: { host: "wan.invalid", port: 1 } },
    checks: [{ id: "up", status: "warning" }],
  });
});

test("another spelling gives no access to the service of another team", async () => {
  const agent = await Agent.open();
  await registerInDister(agent, "shop", { consul: { name: "bank" } });
  await addTokens(agent, ["bank", "BANK"]);
  await agent.json(`${REGISTER}?token=bank`, { Name: "Bank", ID: "own" });
  expect(await idsAt(agent, "BANK?token=BANK")).toEqual([]);
  expect((await agent.call("GET agent/health/service/name/BANK?token=BANK")).status).toBe(403);
  await agent.json(`${REGISTER}?token=BANK`, { Name: "BANK", ID: "other" });
  expect(await idsAt(agent, "Bank?token=bank")).toEqual(["own"]);
  expect(await agent.json("GET catalog/service/shop?token=root")).toMatchObject([{ ServiceName: "shop" }]);
});

test.each<[string, object]>([
  [REGISTER, { Name: "shop", ID: "bank" }],
  [REGISTER, { Name: "shop", Check: { CheckID: "service:bank", TTL: "5s" } }],
  ["PUT agent/check/register", { Name: "service:bank", ServiceID: "shop", TTL: "5s" }],
  ["PUT catalog/register", { Node: "n1", Service: { Service: "shop", ID: "bank" } }],
  ["PUT catalog/register", { Node: "n1", Check: { CheckID: "service:bank", ServiceID: "shop" } }],
])("%s with %j cannot take an ID of another team on the node", async (line, body) => {
  const agent = await Agent.open();
  await agent.json(REGISTER, { Name: "bank", Check: { TTL: "5s" } });
  await agent.json(REGISTER, { Name: "shop" });
  await addTokens(agent, ["shop"]);
  const { index } = agent.store.applied();
  expect(await agent.call(`${line}?token=shop`, body)).toMatchObject({
    status: 403,
    text: expect.stringContaining("this ID"),
  });
  expect(agent.store.applied().index).toBe(index);
});

test("the ID of a check moves to the instance that registers it last", async () => {
  const agent = await Agent.open();
  for (const Name of ["a", "b"]) await agent.json(REGISTER, { Name, Check: { CheckID: "alive", TTL: "5s" } });
  await agent.json("PUT agent/check/pass/alive");
  expect(await agent.json("GET health/checks/a")).toEqual([]);
  expect(await agent.json("GET health/checks/b")).toMatchObject([{ CheckID: "alive" }]);
});

test.each<[object, object]>([
  [
    { HTTP: "https://a.invalid/", Method: "POST", Body: "{}", TLSSkipVerify: true, Header: { Connection: ["close"] } },
    { method: "POST", body: "{}", verify: false, redirects: 10 },
  ],
  [{ HTTP: "http://a.invalid/", DisableRedirects: true }, expect.not.objectContaining({ redirects: 10 })],
  [
    { GRPC: "a.invalid:1", GRPCUseTLS: true, TLSSkipVerify: true },
    { tls: true, verify: false },
  ],
  [
    { TCP: "a.invalid:1", TCPUseTLS: true, TLSSkipVerify: true },
    { tls: true, verify: false },
  ],
])("the check %j is stored with all its settings", async (check, stored) => {
  const agent = await Agent.open();
  await agent.json(REGISTER, { Name: "web", Check: { ...check, Interval: "1s" } });
  expect(agent.store.service("web")!.instances[0]!.checks).toMatchObject([stored]);
});
