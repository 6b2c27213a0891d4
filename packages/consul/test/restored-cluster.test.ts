// An agent that keeps running repeats its accepted requests at a cluster that was restored from a backup.

import { expect, test } from "vitest";
import { Agent } from "./agent.ts";
import { CutAgent } from "./cut-agent.ts";

const REGISTER = "PUT agent/service/register";
const WITH_TTL = { Name: "db", Check: { TTL: "30s" } };

/** @param inBackup - the services that were registered before the backup. */
async function start(...inBackup: object[]) {
  const [first, restored] = [await Agent.open(), await Agent.open()];
  const agent = await CutAgent.start(first);
  for (const service of inBackup) {
    await agent.call(REGISTER, service);
    await restored.call(REGISTER, Buffer.from(JSON.stringify(service)));
  }
  const restore = async (): Promise<Record<string, { Tags: string[] }>> => {
    agent.follow(restored);
    agent.delivered.length = 0;
    await agent.pass(1_000);
    await agent.heal();
    return restored.json("GET agent/services");
  };
  return { first, restored, agent, restore };
}

test("what was registered, changed, and removed after the backup is so again", async () => {
  const { agent, restored, restore } = await start({ Name: "gone" }, { Name: "db", Tags: ["primary"] });
  await agent.call("PUT agent/service/deregister/gone");
  await agent.call(REGISTER, { Name: "db", Tags: ["replica"] });
  await agent.call(REGISTER, { Name: "new" });
  await agent.call("PUT agent/check/register", { Name: "alive", ServiceID: "new", TTL: "1h" });
  await agent.call(REGISTER, { Name: "new" });
  const services = await restore();
  expect([Object.keys(services).sort(), services["db"]!.Tags]).toEqual([["db", "new"], ["replica"]]);
  expect(Object.keys(await restored.json("GET agent/checks"))).toEqual(["alive"]);
});

test("what was accepted during an earlier outage is repeated too, before what is still waiting", async () => {
  const { agent, restore } = await start();
  agent.link = "refusing";
  await agent.call(REGISTER, { Name: "a" });
  await agent.call(REGISTER, { Name: "b" });
  await agent.heal();
  agent.link = "refusing";
  await agent.call("PUT agent/service/deregister/b");
  expect(Object.keys(await restore())).toEqual(["a"]);
});

test.each([
  [5_000, 1],
  [35_000, 0],
])("a report from %d ms ago is repeated %d times", async (agoMs, count) => {
  const { agent, restore } = await start(WITH_TTL);
  await agent.call("PUT agent/check/pass/service:db");
  await agent.pass(agoMs);
  await restore();
  expect(agent.delivered.filter((line) => line.includes("/check/"))).toHaveLength(count);
});

test("a service that was removed at another node does not return", async () => {
  const { first, agent, restore } = await start();
  await agent.call(REGISTER, { Name: "a" });
  await first.write({ type: "serviceDelete", names: ["a"] });
  await agent.pass(12_000);
  expect(await restore()).toEqual({});
});

test("a registration that a program repeats is kept at most twice", async () => {
  const { agent, restore } = await start();
  for (let count = 0; count < 50; count++) await agent.call(REGISTER, { Name: "a" });
  await restore();
  expect(agent.delivered).toHaveLength(2);
});
