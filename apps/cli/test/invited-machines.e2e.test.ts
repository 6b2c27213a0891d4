// The life of invited machines, with real daemons: join, service files, drain, and leave. Each test continues from the one before.

import { existsSync, mkdirSync, readdirSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { eventually, until } from "@dister/testing/internal";
import { RIGHTS } from "@dister/types/internal";
import { afterAll, beforeAll, expect, test } from "vitest";
import { run } from "../src/run.ts";
import { Capture } from "./capture.ts";
import { freeBase } from "./free-base.ts";
import { Site, type TestMachine } from "./machines.ts";

const site = new Site();
afterAll(() => site.close());
const one = site.add("one");
const two = site.add("two");
const web1 = site.add("web1");
const web2 = site.add("web2");
const consulUrls = new Map<TestMachine, string>();

const admin = (...argv: string[]) => site.admin(one, ...argv);
const data = async (...argv: string[]) => JSON.parse((await admin(...argv, "--json")).out).data;
const leave = ({ dir }: TestMachine, ...flags: string[]) => site.dister(["leave", "--dir", dir, ...flags]);
const listed = (pattern: RegExp) => expect.poll(async () => (await admin("node", "ls")).out).toMatch(pattern);

async function joinAs(machine: TestMachine, ...invite: string[]): Promise<void> {
  const { code, err } = await machine.setUp("join", await site.invite(one, ...invite));
  expect(code, err).toBe(0);
}

async function restartWith(machine: TestMachine, settings: object): Promise<void> {
  const config = { ...JSON.parse(machine.read("dister.json")), ...settings };
  const token = await site.invite(one, "--role", config.Role);
  await machine.stop("SIGTERM");
  writeFileSync(join(machine.dir, "dister.json"), JSON.stringify(config));
  expect(await machine.setUp("join", token, "--name", config.Name)).toMatchObject({ code: 0 });
}

async function expectToLeave(machine: TestMachine): Promise<void> {
  const { out, err } = await leave(machine);
  expect(out, err).toContain("has left its cluster");
}

/** Opens the Consul API, and adds service files with a script, a check of loopback, and a check of the machine. */
async function addServiceFiles(machine: TestMachine): Promise<void> {
  const directory = join(machine.dir, "services");
  const port = await freeBase("127.0.0.1");
  const script = { args: ["/bin/sh", "-c", "true"], interval: "1s" };
  const checks = [script, { tcp: `127.0.0.1:${port}`, interval: "1s" }, { ttl: "1h", status: "passing" }];
  mkdirSync(directory);
  writeFileSync(
    join(directory, "web.json"),
    JSON.stringify({ service: { name: "web", port: 80, checks }, check: { name: "disk", ...script } }),
  );
  writeFileSync(join(directory, "other.json"), JSON.stringify({ service: { name: "web-admin", port: 81 } }));
  const Agent = { directory, tokenFile: join(machine.dir, "node.token") };
  await restartWith(machine, { Agent, Consul: { host: "127.0.0.1", port } });
  consulUrls.set(machine, `http://127.0.0.1:${port}`);
  const pass = () => send(machine, machine.read("node.token"), "PUT /v1/agent/check/pass/service:web:3");
  await eventually(async () => expect(await pass()).toMatchObject({ status: 200 }));
}

async function send(at: TestMachine, token: string, route: string, body?: unknown) {
  const [method, path] = route.split(" ") as [string, string];
  const reply = await fetch(`${path.startsWith("/v1") ? consulUrls.get(at) : at.url}${path}`, {
    method,
    headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
    body: body === undefined ? null : JSON.stringify(body),
  });
  return { status: reply.status, text: await reply.text() };
}

async function asRoot(route: string, body?: unknown) {
  const { status, text } = await send(web2, one.read("root.token"), route, body);
  expect(status, text).toBe(200);
  return JSON.parse(text);
}

beforeAll(async () => {
  expect(await one.setUp("init")).toMatchObject({ code: 0 });
  for (const machine of [web1, web2]) {
    await joinAs(machine, machine.name, "--role", "client", "--service", "web");
    await addServiceFiles(machine);
  }
});

test("service files work for exactly the services of the invitation, without a change of a role", async () => {
  await listed(/^web1 .* client +alive +active +consul.checks 1\/1, web 1\/1\nweb2 .* web 1\/1$/m);
  await expect.poll(() => web1.read("disterd.log")).toMatch(/web-admin.*dister invite --service/);
});

test("a name in use is refused by invite and by join, and so is another name than the invited one", async () => {
  await asRoot("PUT /v1/catalog/register", { Node: "DB1", Address: "db.invalid", Service: { Service: "db" } });
  const stranger = site.add("stranger");
  const open = await site.invite(one, "--role", "monitor");
  for (const name of ["one", "web1", "db1"]) {
    expect((await admin("invite", name)).err).toContain(`has the name ${name}`);
    expect((await stranger.setUp("join", open, "--name", name)).err).toContain(`has the name ${name}`);
  }
  expect((await stranger.setUp("join", await site.invite(one, "db2"))).err).toContain("is for the name db2");
  await asRoot("POST /api/v1/batch/set-services", [
    { name: "old", instances: [{ host: "db.invalid", checks: [], machine: "db3" }] },
  ]);
  for (const name of ["db2", "db3"]) {
    expect((await stranger.setUp("join", open, "--name", name)).err).toContain(`refers to the node ${name}`);
  }
});

test("the token of a node changes nothing of others, on any path, even if its role has all rights", async () => {
  expect(await admin("role", "set", "node", ...RIGHTS)).toMatchObject({ code: 0 });
  const instances: { id: string; agent: string }[] = (await asRoot("GET /api/v1/services/web")).instances;
  const [own, other] = ["web@web1", "web@web2"].map((id) => instances.find((each) => each.id === id)!.agent);
  const { id: lease } = (await asRoot("GET /api/v1/leases")).items.find(
    ({ owner }: { owner: string }) => owner === "node:web2",
  );
  const web = (instance: object, settings = {}) => [
    { name: "web", ...settings, instances: [{ id: "new", host: "new.invalid", checks: [], agent: own, ...instance }] },
  ];
  const theirs = { name: "web", id: "web@web2" };
  const report = { check: "service:web:3", status: "critical" };
  const attacks: [route: string, body?: unknown][] = [
    ["POST /api/v1/batch/set-services?replace=true", web({})],
    ["DELETE /api/v1/services/web"],
    ["DELETE /api/v1/services/consul.checks"],
    ["POST /api/v1/batch/set-services", web({ id: "web@web2" })],
    ["POST /api/v1/batch/set-services", web({ id: "web@future" })],
    ["POST /api/v1/batch/set-services", web({ id: "db.invalid" }, { name: "old" })],
    ["POST /api/v1/batch/set-services", web({ agent: other })],
    ["POST /api/v1/batch/set-services", web({ agent: undefined })],
    ["POST /api/v1/batch/set-services", web({ machine: "web2" })],
    ["POST /api/v1/batch/set-services", web({ lease })],
    ["POST /api/v1/batch/set-services", web({ id: "one" }, { name: "consul.checks" })],
    ["POST /api/v1/batch/set-services", web({}, { slowStartMs: 60_000 })],
    ["POST /api/v1/batch/delete-instances", [theirs]],
    ["DELETE /api/v1/services/web/instances/web@web2"],
    ["PUT /api/v1/services/web/instances/web@web2", { host: "new.invalid", checks: [], agent: own }],
    ["PUT /api/v1/services/web", { slowStartMs: 60_000 }],
    ["PUT /api/v1/services/web/instances/web@web2/mode", { mode: "draining" }],
    ["POST /api/v1/services/web/instances/web@web2/report", report],
    ["POST /api/v1/services/web/instances/-/report?id=web@web1&id=web@web2", report],
    ["POST /service", [{ name: "web", node: web({})[0]!.instances }]],
    ["DELETE /service", ["web"]],
    ["DELETE /node", ["web2"]],
    [`POST /api/v1/leases/${lease}/renew`],
    [`DELETE /api/v1/leases/${lease}`],
    ["PUT /api/v1/machines/web2/mode", { mode: "draining" }],
    ["DELETE /api/v1/members/web2"],
    ["DELETE /api/v1/owners/node:web2"],
    ["POST /api/v1/tokens", { name: "free", rules: ["service:write"] }],
    ["PUT /v1/agent/service/register", { Name: "web", ID: "new" }],
    ["PUT /v1/agent/service/deregister/web"],
    ["PUT /v1/agent/service/maintenance/web?enable=true"],
    ["PUT /v1/agent/maintenance?enable=true"],
    ["PUT /v1/agent/check/register", { Name: "new", TTL: "1h" }],
    ["PUT /v1/agent/check/register", { Name: "new", TTL: "1h", ServiceID: "web" }],
    ["PUT /v1/agent/check/deregister/disk"],
    ["PUT /v1/agent/check/fail/service:web:3"],
    ["PUT /v1/agent/check/update/service:web:3", { Status: "critical" }],
    ["PUT /v1/catalog/register", { Node: "new", Address: "new.invalid" }],
    ["PUT /v1/catalog/register", { Node: "db1", Address: "new.invalid" }],
    ["PUT /v1/catalog/register", { Node: "web2", NodeMeta: { a: "b" } }],
    ["PUT /v1/catalog/register", { Node: "web2", Service: { Service: "web" } }],
    ["PUT /v1/catalog/deregister", { Node: "web2", ServiceID: "web" }],
    ["PUT /v1/catalog/deregister", { Node: "web2", CheckID: "disk" }],
    ["PUT /v1/catalog/deregister", { Node: "web2" }],
    ["PUT /v1/catalog/deregister", { Node: "db1" }],
  ];
  const token = web1.read("node.token");
  for (const [route, body] of attacks) {
    const { status, text } = await send(web2, token, route, body);
    expect.soft(status, `${route} ${JSON.stringify(body)}: ${text}`).toBe(403);
  }
  const allowed: typeof attacks = [
    ["POST /api/v1/batch/set-services", web({})],
    ["PUT /api/v1/services/web/instances/new/mode", { mode: "draining" }],
    ["POST /api/v1/batch/delete-instances", [{ name: "web", id: "new" }]],
    ["POST /api/v1/services/web/instances/web@web1/report", { ...report, status: "passing" }],
    ["POST /api/v1/batch/set-services?replace=true", web({}, { name: "mine", slowStartMs: 60_000 })],
    ["DELETE /api/v1/services/mine"],
    ["PUT /v1/agent/service/register", { Name: "web", ID: "new" }],
    ["PUT /v1/agent/service/deregister/new"],
  ];
  for (const [route, body] of allowed)
    expect
      .soft(await send(web1, token, route, body), route)
      .toMatchObject({ status: route.endsWith("/report") ? 204 : 200 });
  await admin("role", "set", "node", "service:read");
});

test("a reusable invitation gives each machine a name of its own and no fixed address, until it is revoked", async () => {
  expect((await admin("invite", "--reusable", "--role", "server")).err).toContain("client for a reusable invitation");
  const { id, token, expires } = await data("invite", "pool-", "--reusable", "--service", "web");
  expect(expires).toBeNull();
  expect((await admin("token", "ls")).out).toMatch(/reusable for pool-\*.*service web/);
  const pool = [site.add("a"), site.add("b")] as const;
  for (const machine of [...pool, pool[0]]) {
    expect((await machine.joinUnnamed(token)).out).toMatch(/^pool-[\da-f]{8} has joined as a client/);
    expect(JSON.parse(machine.read("dister.json"))).not.toHaveProperty("Ip");
  }
  const late = site.add("late");
  expect((await late.setUp("join", token)).err).toContain("names that start with pool-");
  await admin("token", "rm", id);
  expect((await late.joinUnnamed(token)).err).toContain("was revoked");
  expect(await send(pool[0], pool[0].read("node.token"), "GET /api/v1/tokens/self")).toMatchObject({ status: 200 });

  expect(await admin("node", "rm", JSON.parse(pool[1].read("dister.json")).Name)).toMatchObject({ code: 0 });
  for (const machine of pool) {
    const { url } = machine;
    await expectToLeave(machine);
    expect(existsSync(machine.dir)).toBe(false);
    await expect(fetch(`${url}/health/ready`)).rejects.toThrow();
  }
  expect((await admin("node", "ls")).out).not.toContain("pool-");
});

test("node drain asks on a terminal before it takes the last instance, and only warns a script", async () => {
  expect(await admin("node", "drain", "web1", "--reason", "kernel")).toMatchObject({ code: 0, err: "" });
  await listed(/^web1 .* draining \(kernel\) .*web 0\/1$/m);
  const io = new Capture({ ...one.env, DISTER_TOKEN: one.read("root.token") });
  io.stdin = Object.assign(Readable.from([Buffer.from("n\n")]), { isTTY: true });
  expect(await run(["node", "drain", "web2"], io)).toBe(1);
  expect(io.err).toContain("web2 runs the last instance in use of web.");
  expect((await admin("status")).out).toContain("1 machine draining: web1\n");
  expect(await admin("node", "drain", "web2")).toMatchObject({
    code: 0,
    err: expect.stringContaining("last instance"),
  });
  for (const name of ["web1", "web2"]) expect((await admin("node", "resume", name)).out).toContain("acknowledged by");
  await listed(/^web1 .* active .*web 1\/1$/m);
});

test("a monitor that edits its configuration gets neither a vote nor another name, and can leave", async () => {
  const monitor = site.add("monitor");
  await joinAs(monitor, "--role", "monitor");
  await restartWith(monitor, { Role: "server", Name: "promoted" });
  await until(() => one.read("disterd.log").includes("keeps the name and role of its invitation"));
  await site.expectWorking(monitor);
  expect(await data("node", "ls")).toContainEqual(
    expect.objectContaining({ name: "monitor", role: "monitor", voter: false }),
  );
  await expectToLeave(monitor);
  expect(await data("node", "ls")).toHaveLength(1);
});

test("a client node that is down leaves only with --force, and an interrupted leave can be repeated", async () => {
  await web2.stop();
  expect((await leave(web2)).err).toContain("no file was deleted");
  expect((await leave(web2, "--force")).out).toContain("dister node rm web2");
  expect(readdirSync(web2.dir)).toEqual(["services"]);
  await admin("node", "rm", "web2");

  // What an attempt leaves behind that ends after it has stopped the node.
  expect(await send(web1, web1.read("node.token"), "POST /api/v1/machines/leave", {})).toMatchObject({ status: 204 });
  renameSync(join(web1.dir, "node.token"), join(web1.dir, "node.token.revoked"));
  await web1.stop();
  expect((await leave(web1)).out).toBe("web1 has left its cluster\n");
  expect(await leave(web1)).toMatchObject({ code: 0, out: expect.stringContaining("there is no node here") });
  expect((await admin("node", "ls")).out).not.toContain("web");
});

test("the token of an application cannot end the lease of a member's agent, which has no owner", async () => {
  await joinAs(two, "two", "--service", "web");
  await addServiceFiles(two);
  const leases: { id: number; owner?: string }[] = JSON.parse(
    (await send(one, one.read("root.token"), "GET /api/v1/leases")).text,
  ).items;
  const { secret } = await data("token", "create", "app", "kv:write app/");
  expect(await send(one, secret, `DELETE /api/v1/leases/${leases.find(({ owner }) => !owner)!.id}`)).toMatchObject({
    status: 403,
  });
});

test("a server leaves and joins again, as a follower and as the leader, unless the cluster needs it", async () => {
  const three = site.add("three");
  await joinAs(three);
  await until(async () => (await site.voters(one)) === 3);
  await three.stop();
  await expect.poll(async () => (await site.admin(two, "node", "ls")).out).toMatch(/^three .* away/m);
  expect((await leave(two)).err).toContain(
    "only 1 of the 2 remaining voters would be reachable, and a majority needs 2",
  );
  expect((await admin("node", "ls")).out).not.toContain("draining");
  await three.start();
  await eventually(() => expectToLeave(two));
  await joinAs(two, "two");
  await until(async () => (await site.voters(one)) === 3);

  // Without its token, a member is still a voter, so it must keep its data.
  const { id } = (await data("token", "ls")).find(({ name }: { name: string }) => name === "node:three");
  await admin("token", "rm", id);
  expect((await leave(three)).err).toContain("Run dister node rm three");
  await admin("node", "rm", "three");
  await eventually(() => expectToLeave(three));

  await admin("leader", "transfer", "one");
  await listed(/^one .* leader/m);
  await expectToLeave(one);
  expect(readdirSync(one.dir)).toEqual(["root.token"]);
  await site.expectWorking(two);
  expect((await site.admin(two, "node", "ls")).out).not.toMatch(/^one /m);
  expect((await leave(two)).err).toContain("the last voter cannot be removed");
});
