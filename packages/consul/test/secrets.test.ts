import { viewService } from "@dister/model/services";
import { REDACTED } from "@dister/types/internal";
import { ServiceSpecSchema } from "@dister/types/internal/schemas";
import { expect, test } from "vitest";
import { Agent } from "./agent.ts";

const SECRET = "hunter2";
const REGISTER = "PUT agent/service/register";

test("a registration keeps the password of a check, but cannot send it to another address", async () => {
  const agent = await Agent.open();
  const service = { Name: "db", Address: "db.invalid", Port: 6379 };
  await agent.json(REGISTER, service);
  const stored = () => agent.store.service("db")!.instances[0]!;
  const checks = [{ id: "ping", type: "redis", pass: SECRET }];
  const instances = [{ id: stored().id, host: "db.invalid", port: 6379, machine: stored().machine, checks }];
  await agent.write({ type: "instanceSet", services: [ServiceSpecSchema.parse({ name: "db", instances })] });

  await agent.json(REGISTER, { ...service, Tags: ["new"] });
  expect((await agent.call(REGISTER, { ...service, Address: "thief.invalid" })).status).toBe(400);
  expect(stored()).toMatchObject({ host: "db.invalid", tags: ["new"], checks: [{ pass: SECRET }] });
});

test("no view has the login, the query, the headers, or the body of a check, and an unchanged registration writes nothing", async () => {
  const agent = await Agent.open();
  const HTTP = `http://u:${SECRET}@web.invalid/up?key=${SECRET}`;
  const Check = { HTTP, Header: { "X-Key": [SECRET] }, Body: SECRET, Interval: "1s" };
  await agent.json(REGISTER, { Name: "web", Check });
  const { index } = agent.store.applied();
  for (const again of [{ Name: "web", Check }, { Name: "web" }]) await agent.json(REGISTER, again);
  expect(agent.store.applied().index).toBe(index);
  expect(JSON.stringify(viewService(agent.store.service("web")!))).not.toMatch(/hunter2|Basic/);
  const views = ["agent/checks", "agent/services", "agent/service/web", "catalog/service/web", "health/state/any"];
  for (const view of [...views, "health/checks/web", "health/service/web"]) {
    expect(JSON.stringify(await agent.json(`GET ${view}`))).not.toContain(SECRET);
  }
});

test.each([{ method: "DELETE" }, { body: "other" }, { verify: false }])(
  "the stored login of a check cannot be used with %j",
  async (change) => {
    const agent = await Agent.open();
    const set = (fields: object, tags: string[] = []) => {
      const check = { type: "http", url: "https://web.invalid/", method: "POST", headers: REDACTED, body: REDACTED };
      const instances = [{ id: "a", tags, checks: [{ ...check, ...fields }] }];
      return agent.write({
        type: "instanceSet",
        services: [ServiceSpecSchema.parse({ name: "web", instances })],
      });
    };
    await set({ headers: `X-Key: ${SECRET}`, body: "ping" });
    await set({}, ["new"]);
    await expect(set(change)).rejects.toThrow("the actual value");
  },
);
