// The only server of a cluster, and its client node, get other addresses and ports. Each test continues from the one before.

import { globSync, renameSync } from "node:fs";
import { parseJoinToken } from "@dister/certificates";
import { until } from "@dister/testing/internal";
import { afterAll, beforeAll, expect, test } from "vitest";
import { freeBase } from "./free-base.ts";
import { Site, type TestMachine } from "./machines.ts";

/** An address from a range for documentation, which no machine has. */
const LOST = "192.0.2.77";
const site = new Site();
afterAll(() => site.close());
const one = site.add("one");
const web = site.add("web");

async function expectSetUp(machine: TestMachine, ...command: string[]): Promise<string> {
  const { code, out, err } = await machine.setUp(...command);
  expect(code, err).toBe(0);
  expect((await site.admin(machine, "kv", "get", "one")).out).toBe("1\n");
  return out;
}

beforeAll(async () => {
  await one.setUp("init", "--group", "shop");
  await site.expectWorking(one);
  await expectSetUp(web, "join", await site.invite(one, "--role", "client"));
});

test("a server that has lost its address says so, and init moves it with its certificate and its invitations", async () => {
  await one.stop();
  one.configure({ Ip: LOST, Listen: LOST });
  const { err } = await site.dister(["init", "--dir", one.dir]);
  expect(err).toMatch(/has not started: cannot listen on 192.0.2.77.*repeat dister init or dister join with --address/);
  expect(err).not.toContain("leave");
  one.configure({ Api: { host: LOST, loopback: false } });
  one.address = site.add("unused").address;
  const token = /dister_join_\S+/.exec(await expectSetUp(one, "init"))![0];
  expect(parseJoinToken(token).servers).toEqual([`${one.address}:${new URL(one.url).port}`]);
  await until(() => one.certificate.checkIP(one.address));
});

test("a client node finds the moved server through a new invitation, and keeps its own token", async () => {
  const token = web.read("node.token");
  await expectSetUp(web, "join", await site.invite(one, "--role", "client"));
  expect(web.read("node.token")).toBe(token);
});

test("a repeated command moves a running node to other ports", async () => {
  for (const [machine, command] of [
    [web, "join"],
    [one, "init"],
  ] as const) {
    const port = await freeBase(new URL(machine.url).hostname);
    await expectSetUp(machine, ...(command === "join" ? [command, ""] : [command]), "--base-port", String(port));
    expect(new URL(machine.url).port).toBe(String(port + 2));
  }
});

test.each([
  ["--group", "default.group.dister", "has a node with Group"],
  ["--address", LOST, "is not an address of this machine"],
])("a repeated init refuses %s %s, and leaves the node running", async (option, value, message) => {
  expect((await one.setUp("init", option, value)).err).toContain(message);
  await site.expectWorking(one);
});

test("leave --force keeps the data of the only server, and says how to bring it back", async () => {
  expect((await site.dister(["leave", "--dir", one.dir])).err).toContain("add --force");
  const { out } = await site.dister(["leave", "--dir", one.dir, "--force"]);
  const [, patterns = "", suffix = ""] = /contain secrets: (.*)\n.* remove (\S+) from those names/.exec(out) ?? [];
  expect(one.has("data/dister.db")).toBe(false);
  for (const path of globSync(patterns.split(" "))) renameSync(path, path.replace(suffix, ""));
  await expectSetUp(one, "join", "");
});
