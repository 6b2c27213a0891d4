// What an agent that keeps running repeats and confirms, in a cluster that starts from a real copy of the state.

import { definitionOf, usability } from "@dister/model/services";
import type { Command, ServiceInstance } from "@dister/types";
import { expect, test } from "vitest";
import { Agent } from "./agent.ts";
import { CutAgent } from "./cut-agent.ts";

const REGISTER = "PUT agent/service/register";
const DB = { service: "db", id: "db@n1" };
const PRIMARY = { Name: "db", Port: 5432, Tags: ["primary"], Check: { TCP: "127.0.1.1:5432", Interval: "10s" } };
const REMOVAL: Command = { type: "instanceDelete", instances: [DB] };

const modeChange = (mode: "active" | "draining"): Command => ({ type: "instanceMode", changes: [{ ...DB, mode }] });

/** A server that knows the machine `n1`, and records its commands. */
async function openServer(): Promise<{ server: Agent; commands: Command[] }> {
  const server = await Agent.openUpgraded();
  const { store } = server;
  await server.join("n1", "127.0.1.1", "A".repeat(16));
  server.joinAgent = async () => store.machine("n1")!.agent!;
  const commands: Command[] = [];
  const write = server.write.bind(server);
  server.write = (command) => {
    commands.push(command);
    return write(command);
  };
  return { server, commands };
}

async function start() {
  const { server: first, commands } = await openServer();
  const { server: restored } = await openServer();
  const agent = await CutAgent.start(first);
  const backUp = async (): Promise<void> => {
    for (const command of commands) await restored.write(command);
    restored.store.renumber(1_000);
  };
  const restore = async (): Promise<ServiceInstance | undefined> => {
    agent.follow(restored);
    await agent.pass(1_000);
    await agent.heal();
    return restored.store.instance(DB);
  };
  /** Writes at another node, and lets a heartbeat tell the agent. */
  const writeAndTell = async (command: Command): Promise<void> => {
    await first.write(command);
    agent.instancesVersion += "changed";
    await agent.pass(1_000);
  };
  const check = (status: "passing" | "critical"): Promise<void> => {
    const { definedIndex, checkStates } = first.store.instance(DB)!;
    return writeAndTell({
      type: "serviceStatus",
      changes: [{ ...DB, check: checkStates[0]!.id, definedIndex, status }],
    });
  };
  expect(await agent.call(REGISTER, PRIMARY)).toMatchObject({ status: 200, text: "" });
  return { first, restored, agent, backUp, restore, writeAndTell, check };
}

test("a removal that is in the backup stays, although the agent has not heard of it", async () => {
  const { first, backUp, restore } = await start();
  await first.write(REMOVAL);
  await backUp();
  expect(await restore()).toBeUndefined();
});

test("a drain that is in the backup stays, although a program has ended an earlier maintenance", async () => {
  const { first, agent, backUp, restore } = await start();
  await agent.call("PUT agent/service/maintenance/db?enable=false");
  await first.write(modeChange("draining"));
  await backUp();
  expect((await restore())?.mode).toBe("draining");
});

test("a removal after the backup stays from a second after it", async () => {
  const { agent, backUp, restore, writeAndTell } = await start();
  await backUp();
  await agent.call(REGISTER, { ...PRIMARY, Port: 1 });
  await writeAndTell(REMOVAL);
  expect(await restore()).toBeUndefined();
});

test.each([
  ["false", "draining", "maintenance"],
  ["true", "active", "active"],
] as const)("after the backup, a program's enable=%s does not undo the later mode %s", async (enable, mode, final) => {
  const { agent, backUp, restore, writeAndTell } = await start();
  await backUp();
  await agent.call(`PUT agent/service/maintenance/db?enable=${enable}`);
  await writeAndTell(modeChange(mode));
  expect((await restore())?.mode).toBe(final);
});

test("after the backup, the end of a machine's maintenance does not undo its later drain", async () => {
  const { restored, agent, backUp, restore, writeAndTell } = await start();
  await backUp();
  await agent.call("PUT agent/maintenance?enable=false");
  await writeAndTell({ type: "machineMode", name: "n1", mode: "draining", reason: "a & b" });
  await restore();
  expect(restored.store.machine("n1")).toMatchObject({ mode: "draining", reason: "a & b" });
});

test("the agent's delivery ends only when a former primary has its new tags", async () => {
  const { restored, agent, backUp } = await start();
  await backUp();
  await agent.call(REGISTER, { ...PRIMARY, Tags: ["replica"] });
  agent.follow(restored);
  const tags = agent.delivery().then(() => restored.store.instance(DB)!.tags);
  await agent.pass(2_000);
  expect(await tags).toEqual(["replica"]);
});

test.each([
  ["passing", "lastResort"],
  ["critical", "none"],
] as const)("the usability of an instance that its agent has last seen %s is %s", async (status, expected) => {
  const { backUp, restore, check } = await start();
  await backUp();
  await check(status);
  expect(usability((await restore())!)).toBe(expected);
});

test.each([
  ["other tags", { tags: ["replica"] }],
  ["another port", { port: 1 }],
])("an agent confirms no instance that it has last seen with %s", async (_name, fields) => {
  const { first, backUp, restore, writeAndTell, check } = await start();
  await backUp();
  const instance = { ...definitionOf(first.store.instance(DB)!), ...fields };
  await writeAndTell({ type: "instanceSet", services: [{ name: "db", instances: [instance] }] });
  await check("passing");
  expect(usability((await restore())!)).toBe("none");
});

test.each<[string, object]>([
  ["whose service allows none", { lastResort: false, instances: [] }],
  ["whose tags a passing instance has", { instances: [{ id: "new", weight: 1, checks: [], tags: ["primary"] }] }],
])("a confirmation makes no last resort of an instance %s", async (_name, fields) => {
  const { restored, backUp, restore, check } = await start();
  await backUp();
  await check("passing");
  await restored.write({ type: "instanceSet", services: [{ name: "db", instances: [], ...fields }] });
  expect(usability((await restore())!)).toBe("none");
});

test("a service that was removed and then registered at another node stays", async () => {
  const { first, agent, backUp, restore, writeAndTell } = await start();
  const instances = [definitionOf(first.store.instance(DB)!)];
  await backUp();
  await agent.call("PUT agent/service/deregister/db");
  await writeAndTell({ type: "instanceSet", services: [{ name: "db", instances }] });
  expect(await restore()).toBeDefined();
});

test("the maintenance of a service of another node does not become its removal", async () => {
  const { first, restored, agent, backUp, restore } = await start();
  await first.json("PUT catalog/register", { Node: "other", Address: "127.0.1.1", Service: { Service: "near" } });
  await backUp();
  expect((await agent.call("PUT agent/service/maintenance/near?enable=false")).status).toBe(200);
  await agent.pass(12_000);
  await restore();
  expect(restored.store.service("near")).toBeDefined();
});
