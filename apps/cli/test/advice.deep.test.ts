// Follows advice in a cluster from `dister init` and `dister join`.

import { cpSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually, until } from "@dister/testing/internal";
import { afterEach, beforeEach, expect, test } from "vitest";
import { freeBase } from "./free-base.ts";
import { Site, type TestMachine } from "./machines.ts";

let site: Site;
let one: TestMachine;
let two: TestMachine;

beforeEach(async () => {
  site = new Site();
  one = site.add("one");
  two = site.add("two");
  await done(one.setUp("init"));
  await site.expectWorking(one);
});
afterEach(() => site.close());

async function done(command: ReturnType<Site["dister"]>): Promise<string> {
  const { code, out, err } = await command;
  expect(code, out + err).toBe(0);
  return out;
}

const invite = (role: string) => site.invite(one, "--role", role);
const leave = ({ dir }: TestMachine, ...flags: string[]) => site.dister(["leave", "--dir", dir, ...flags]);
const offline = ({ dir }: TestMachine, ...argv: string[]) => site.dister([...argv, "--cfg", join(dir, "dister.json")]);

async function expectToJoin(machine: TestMachine, token: string, ...options: string[]): Promise<void> {
  await done(machine.setUp("join", token, ...options));
  expect(await done(site.admin(machine, "kv", "get", "one"))).toBe("1\n");
}

test("a join succeeds after each of its refusals was followed", async () => {
  const refusal = async (...command: string[]) => (await two.setUp("join", ...command)).err;
  const revoked = JSON.parse(await done(site.admin(one, "invite", "--json"))).data;
  await done(site.admin(one, "token", "rm", revoked.id));
  expect(await refusal(revoked.token)).toContain("get a new one with dister invite");
  const token = await invite("monitor");
  expect(await refusal(token.slice(0, -4))).toContain("Copy all of it");
  expect(await refusal(token, "--name", "one")).toContain("choose another name");
  expect(await refusal(token, "--address", one.address, "--base-port", new URL(one.url).port)).toContain(
    "choose --base-port",
  );
  const named = await site.invite(one, "two", "--role", "monitor");
  expect(await refusal(token)).toContain("use the line of dister invite two");
  mkdirSync(join(two.dir, "data/dister.db"));
  const [, reset = ""] = /move it aside with dister (.*)/.exec(await refusal(named)) ?? [];
  await done(site.dister([...reset.split(" "), "--yes"]));

  const obstacle = join(two.dir, "client-secret");
  mkdirSync(obstacle);
  await refusal(named);
  rmSync(obstacle, { recursive: true });
  expect(await refusal(named, "--name", "other")).toContain("as the monitor two: repeat that command");
  await expectToJoin(two, named);
});

test("a join that was interrupted over an hour ago succeeds after dister node rm, with a new token", async () => {
  const obstacle = join(two.dir, "client-secret");
  mkdirSync(obstacle, { recursive: true });
  const token = await invite("client");
  await two.setUp("join", token);
  rmSync(obstacle, { recursive: true });
  const later = join(site.directory, "later.cjs");
  writeFileSync(later, "const { now } = Date; Date.now = () => now() + 3_660_000;");
  site.env["NODE_OPTIONS"] = `--require=${later}`;
  await one.stop();
  await done(one.start());
  expect((await two.setUp("join", token)).err).toContain("run dister node rm two, and use a new token");
  // TLS uses the real clock.
  site.env["NODE_OPTIONS"] = "";
  await one.stop();
  await done(one.start());
  await done(site.admin(one, "node", "rm", "two"));
  await expectToJoin(two, await invite("client"));
});

test.each(["server", "client"])("a removed %s joins again after dister leave", async (role) => {
  await expectToJoin(two, await invite(role));
  await eventually(() => done(site.admin(one, "node", "rm", "two")));
  await expect.poll(async () => (await two.start()).err).toMatch(/was removed from its cluster\n.*dister leave/);
  await done(leave(two));
  await expectToJoin(two, await invite(role));
});

test("a removed node without a valid certificate joins again after dister leave --force", async () => {
  await expectToJoin(two, await invite("client"));
  await two.stop();
  await done(site.admin(one, "node", "rm", "two"));
  rmSync(join(two.dir, "data/certificates/node.pem"));
  expect((await two.start()).err).toContain("Run dister leave --force, and join again");
  await done(leave(two, "--force"));
  await expectToJoin(two, await invite("client"));
});

test("a member that was removed by force joins under its name again after dister node rm", async () => {
  await expectToJoin(two, await invite("monitor"));
  await two.stop();
  expect((await leave(two)).err).toContain("add --force");
  expect(await done(leave(two, "--force"))).toContain("dister node rm two");
  const token = await invite("monitor");
  expect((await two.setUp("join", token)).err).toContain("first run dister node rm two");
  await done(site.admin(one, "node", "rm", "two"));
  await expectToJoin(two, token);
});

test("a member becomes a client node through dister leave", async () => {
  await expectToJoin(two, await invite("monitor"));
  const token = await invite("client");
  expect((await two.setUp("join", token)).err).toContain("first run dister leave");
  await two.stop();
  two.configure({ Role: "client" });
  expect((await two.setUp("join", "")).err).toContain("A client node needs only one of them");
  two.configure({ SecretFile: "" });
  expect((await two.setUp("join", "")).err).toContain("set Role back, start the node, run dister leave");
  two.configure({ Role: "monitor", SecretFile: join(two.dir, "secret") });
  await done(two.start());
  await done(leave(two));
  await expectToJoin(two, token);
});

test("an invited member with a damaged identity keeps its token through a reset", async () => {
  await expectToJoin(two, await invite("server"));
  await expectToJoin(site.add("three"), await invite("server"));
  await until(async () => (await site.voters(one)) === 3);
  await two.stop();
  writeFileSync(join(two.dir, "data/dister.db/identity.json"), "{");
  expect((await two.start()).err).toContain("`dister node reset`");
  expect((await offline(two, "node", "reset", "--yes")).err).toContain("the node joins it again");
  await expectToJoin(two, "");
  await eventually(() => done(site.admin(one, "status")));
});

test("the last server leaves after another was added, and a third server ends the warning about two", async () => {
  expect((await leave(one)).err).toContain("First add a server");
  expect((await two.setUp("join", await invite("server"))).err).toContain("Add a third server");
  await expectToJoin(site.add("three"), await invite("server"));
  await until(async () => (await site.voters(one)) === 3);
  expect((await site.admin(one, "status")).out).not.toContain("Add a third server");
  await done(leave(one));
  await expect.poll(async () => (await site.admin(two, "kv", "get", "one")).out).toBe("1\n");
});

test("a lost root token is replaced with dister token reset", async () => {
  const path = join(one.dir, "root.token");
  renameSync(path, `${path}.lost`);
  expect((await one.start()).err).toContain("dister token reset");
  expect((await site.dister(["token", "bootstrap"], one.env)).err).toContain("run dister token reset");
  expect((await offline(one, "token", "reset")).err).toContain("stop the node first");
  await one.stop();
  writeFileSync(path, await done(offline(one, "token", "reset")), { mode: 0o600 });
  await expectToJoin(one, "");
});

test("a server that cannot decrypt its CA starts with the former Secret added", async () => {
  const secret = one.read("secret");
  await one.stop();
  rmSync(join(one.dir, "data/certificates/node.pem"));
  writeFileSync(join(one.dir, "secret"), "another long secret");
  expect((await one.start()).err).toContain("name that file as FormerSecretFile");
  writeFileSync(join(one.dir, "former"), secret, { mode: 0o600 });
  one.configure({ FormerSecretFile: join(one.dir, "former") });
  await expectToJoin(one, "");
});

test("the copy of a client node joins under another name after dister leave --force", async () => {
  await expectToJoin(two, await invite("client"));
  await expect.poll(() => done(site.admin(one, "node", "ls"))).toMatch(/^two .* alive/m);
  const copy = site.add("copy");
  cpSync(two.dir, copy.dir, { recursive: true });
  const raft = await freeBase("127.0.0.1");
  const config = JSON.parse(two.read("dister.json").replaceAll(two.dir, copy.dir));
  copy.configure({ ...config, Ports: { raft, repl: raft + 1, api: raft + 2 } });
  await copy.setUp("join", "", "--name", "two");
  expect((await leave(copy)).err).toContain("Run dister leave --force, and join under another name");
  await done(leave(copy, "--force"));
  await expectToJoin(copy, await invite("client"));
  await expectToJoin(two, "");
});

test("a node gets the right for a service through a new invitation", async () => {
  const directory = join(site.directory, "services");
  mkdirSync(directory);
  writeFileSync(join(directory, "web.json"), JSON.stringify({ service: { name: "web" } }));
  const joinWithFiles = async (...options: string[]): Promise<void> => {
    await expectToJoin(two, await site.invite(one, "--role", "client", ...options));
    await two.stop();
    two.configure({ Agent: { directory, tokenFile: join(two.dir, "node.token") } });
    await done(two.start());
  };
  await joinWithFiles();
  await expect.poll(() => two.read("disterd.log")).toContain("run dister leave, and join with a new invitation");
  await done(leave(two));
  await joinWithFiles("--service", "web");
  await expect.poll(() => done(site.admin(one, "service", "ls"))).toContain("web");
});

test("a restored server needs the secret of its backup, and init ends once it has that", async () => {
  const backup = join(site.directory, "last.backup");
  await done(site.admin(one, "snapshot", "save", backup));
  await one.stop();
  await done(two.setUp("init"));
  await two.stop();
  await done(offline(two, "node", "reset", "--yes"));
  await done(offline(two, "snapshot", "restore", backup));
  writeFileSync(join(two.dir, "root.token"), one.read("root.token"));
  expect((await two.setUp("init")).err).toContain("name that file as FormerSecretFile in dister.json");
  await two.stop();
  two.configure({ FormerSecretFile: join(one.dir, "secret") });
  await done(two.setUp("init"));
  await expectToJoin(two, "");
});

test.each(["monitor", "client"])("an invited %s with another Name is told to set it back", async (role) => {
  await expectToJoin(two, await invite(role));
  // For a client node, the advice needs the record of its machine, which the agent creates shortly after the join.
  const identity = join(two.dir, "data/dister.db/identity.json");
  if (role === "client") await expect.poll(() => JSON.parse(readFileSync(identity, "utf8")).agentName).toBe("two");
  await two.stop();
  two.configure({ Name: "other" });
  await two.setUp("join", "", "--name", "other");
  await expect.poll(async () => (await site.admin(two, "status")).out).toContain("set Name to two again");
  await two.stop();
  two.configure({ Name: "two" });
  await expectToJoin(two, "");
  await eventually(() => done(site.admin(two, "status")));
});

test("an invited client node moves to another lineage with dister leave --force and a new invitation", async () => {
  await expectToJoin(two, await invite("client"));
  await expect.poll(() => two.read("data/dister.db/identity.json")).toContain("followed");
  await one.stop();
  await done(offline(one, "node", "reset", "--yes"));
  one.configure({ MinNode: 1 });
  expect((await one.start()).err).toContain("run dister token reset");
  await one.stop();
  writeFileSync(join(one.dir, "root.token"), await done(offline(one, "token", "reset")));
  await done(one.start());
  await site.expectWorking(one);
  await expect
    .poll(async () => (await fetch(`${two.url}/health/ready`)).text())
    .toContain("An invited node needs `dister leave --force` and a new invitation");
  await done(leave(two, "--force"));
  await expectToJoin(two, await invite("client"));
});
