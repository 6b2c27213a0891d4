import { ServiceConfigSchema } from "@dister/types/schemas";
import { expect, test } from "vitest";
import { Agent } from "./agent.ts";

const SECRET = "hunter2";
const REGISTER = "PUT agent/service/register";

test("a registration keeps the password of a check, but cannot send it to another address", async () => {
  const agent = await Agent.open();
  const service = { Name: "db", Address: "db.invalid", Port: 6379 };
  await agent.json(REGISTER, service);
  const stored = () => agent.store.service("db")!.node[0]!;
  const checks = [{ id: "ping", type: "redis", pass: SECRET }];
  const node = [{ id: stored().id, host: "db.invalid", port: 6379, meta: stored().meta, checks }];
  await agent.write({ type: "instanceSet", services: [ServiceConfigSchema.parse({ name: "db", node })] });

  await agent.json(REGISTER, { ...service, Tags: ["new"] });
  expect((await agent.call(REGISTER, { ...service, Address: "thief.invalid" })).status).toBe(400);
  expect(stored()).toMatchObject({ host: "db.invalid", tags: ["new"], checks: [{ pass: SECRET }] });
});

test("no view has the query or the headers of a check, and an unchanged registration writes nothing", async () => {
  const agent = await Agent.open();
  const Check = { HTTP: `http://web.invalid/up?key=${SECRET}`, Header: { "X-Key": [SECRET] }, Interval: "1s" };
  await agent.json(REGISTER, { Name: "web", Check });
  const { index } = agent.store.applied();
  for (const again of [{ Name: "web", Check }, { Name: "web" }]) await agent.json(REGISTER, again);
  expect(agent.store.applied().index).toBe(index);
  const views = ["agent/checks", "agent/services", "agent/service/web", "catalog/service/web", "health/state/any"];
  for (const view of [...views, "health/checks/web", "health/service/web"]) {
    expect(JSON.stringify(await agent.json(`GET ${view}`))).not.toContain(SECRET);
  }
});
