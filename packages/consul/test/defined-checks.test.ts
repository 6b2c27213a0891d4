import { commandStateVersion } from "@dister/store/internal";
import { ServiceSpecSchema } from "@dister/types/internal/schemas";
import { expect, test } from "vitest";
import { Agent } from "./agent.ts";

const REGISTER = "PUT catalog/register";
const TIMES = { Interval: "1m0s", Timeout: "0s", DeregisterCriticalServiceAfter: "0s" };
/** As Terraform sends it, with a method also for TCP. */
const TCP = { TCP: "db.invalid:5432", Method: "GET", TLSSkipVerify: true, ...TIMES, Interval: "500ms", Timeout: "1s" };
const HTTP = { HTTP: "http://db.invalid/up?deep", Header: { "X-A": ["1", "2, 3"] }, ...TIMES };

function registration(definitions: Record<string, object>) {
  const Checks = Object.entries(definitions).map(([CheckID, Definition]) => ({ CheckID, ServiceID: "db", Definition }));
  return { Node: "db1", Address: "db.invalid", Service: { Service: "db", Port: 5432 }, Checks };
}

async function definitionsAt(agent: Agent): Promise<object> {
  const checks: { CheckID: string; Definition?: object }[] = await agent.json("GET health/checks/db");
  return Object.fromEntries(checks.map(({ CheckID, Definition }) => [CheckID, Definition]));
}

test("a check with a Definition runs, reads back as written, and is not written twice", async () => {
  const agent = await Agent.openUpgraded();
  const definitions = { "the port": { ...TCP, DeregisterCriticalServiceAfter: "30s" }, page: HTTP };
  await agent.json(REGISTER, registration(definitions));
  expect(agent.store.service("db")!.instances[0]).toMatchObject({
    forgetMs: 60_000,
    checks: [
      { type: "tcp", port: 5432, intervalMs: 1_000 },
      { type: "http", url: HTTP.HTTP },
    ],
  });
  expect(await definitionsAt(agent)).toEqual(definitions);
  const { index } = agent.store.applied();
  await agent.json(REGISTER, registration(definitions));
  expect(agent.store.applied().index).toBe(index);
});

test.each([
  { ...HTTP, HTTP: "https://u:p%40ss@db.invalid/up?a=1", TLSServerName: "db", Method: "POST", Body: "ping" },
  { ...HTTP, Header: { Authorization: ["Basic dTpw"], Host: ["db"] }, DisableRedirects: true, TLSSkipVerify: true },
  { ...TIMES, TCP: "[2001:db8::1]:5432", TCPUseTLS: true, Timeout: "1.5s" },
  { ...TIMES, GRPC: "db.invalid:5432/orders", GRPCUseTLS: true, DeregisterCriticalServiceAfter: "1h30m0s" },
])("the Definition %j is derived from its check", async (definition) => {
  const agent = await Agent.openUpgraded();
  await agent.json(REGISTER, registration({ a: definition }));
  expect(await definitionsAt(agent)).toEqual({ a: definition });
});

test("a change of only a secret raises the index of the answers that show it", async () => {
  const agent = await Agent.openUpgraded();
  await agent.json(REGISTER, registration({ a: HTTP }));
  const { index } = await agent.call("GET health/state/any");
  await agent.json(REGISTER, registration({ a: { ...HTTP, HTTP: `${HTTP.HTTP}er` } }));
  expect((await agent.call("GET health/state/any")).index).toBeGreaterThan(index);
});

test("a Definition stays with its check, and goes when the check is replaced or removed", async () => {
  const agent = await Agent.openUpgraded();
  await agent.json(REGISTER, registration({ a: TCP, b: HTTP }));
  await agent.json(REGISTER, registration({ a: HTTP }));
  expect(await definitionsAt(agent)).toEqual({ a: HTTP, b: HTTP });
  await agent.json("PUT catalog/deregister", { Node: "db1", CheckID: "b" });
  await agent.json(REGISTER, registration({ a: { Interval: "0s", Timeout: "0s" } }));
  expect(agent.store.service("db")!.instances[0]).toMatchObject({ checks: [], consul: { checks: [{ id: "a" }] } });
  expect(agent.store.service("db")!.instances[0]!.consul).not.toHaveProperty("definitions");
  await agent.json(REGISTER, registration({ a: TCP }));
  expect(await definitionsAt(agent)).toEqual({ a: TCP });
});

test.each([
  [{ UDP: "db.invalid:53", Interval: "1s" }, "Definition.UDP"],
  [{ ...TCP, Args: ["true"] }, "Definition.Args"],
  [{ TCP: "db.invalid:5432" }, "Definition.Interval"],
  [{ ...HTTP, Header: { connection: ["close"] } }, "Definition.Header"],
  [{ ...TCP, TCP: ":5432" }, "Definition.TCP"],
  [{ ...TCP, TCP: "db.invalid:05432" }, "Definition.TCP"],
  [{ ...TIMES, GRPC: ":5432/orders" }, "Definition.GRPC"],
  [{ ...HTTP, HTTP: "http://u:p@db.invalid" }, "Definition.HTTP"],
  [{ ...HTTP, HTTP: "http://u:%70@db.invalid/" }, "Definition.HTTP"],
  [{ ...HTTP, HTTP: "http://u:p@DB.invalid:80/" }, "Definition.HTTP"],
])("the Definition %j is refused by the name of its field", async (definition, field) => {
  const agent = await Agent.openUpgraded();
  const reply = await agent.call(REGISTER, registration({ a: definition }));
  expect(reply).toMatchObject({ status: 400, text: expect.stringContaining(field) });
});

test("a check with a Definition waits for state version 6", () => {
  const instances = [{ id: "a", checks: [], consul: { definitions: [{ id: "a" }] } }];
  const services = [ServiceSpecSchema.parse({ name: "db", instances })];
  for (const type of ["instanceSet", "serviceSet"] as const) expect(commandStateVersion({ type, services })).toBe(6);
});
