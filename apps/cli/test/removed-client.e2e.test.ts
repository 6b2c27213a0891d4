// A client node loses its access with its removal, although its certificate stays valid.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { publicKeyOf } from "@dister/certificates";
import { issueCredentials } from "@dister/certificates/signing";
import { REMOVED_REASON } from "@dister/types/internal";
import { afterAll, beforeAll, expect, test } from "vitest";
import { Site, type TestMachine } from "./machines.ts";

const site = new Site();
const server = site.add("server");
afterAll(() => site.close());
beforeAll(async () => {
  await done(server.setUp("init"));
  await done(site.admin(server, "role", "set", "anonymous", "kv:read"));
  await done(site.admin(server, "kv", "set", "color", "blue"));
});

async function done(running: ReturnType<Site["admin"]>): Promise<void> {
  const { code, err } = await running;
  expect(code, err).toBe(0);
}

async function joined(directory: string, name = directory): Promise<TestMachine> {
  const machine = site.add(directory);
  await done(machine.setUp("join", await site.invite(server, "--role", "client"), "--name", name));
  return machine;
}

/** Returns the status of a read without a token that only a server can answer. */
async function statusOfRead({ url }: TestMachine): Promise<number> {
  return (await fetch(`${url}/api/v1/locks/any`)).status;
}

async function expectLockedOut(machine: TestMachine): Promise<void> {
  expect(await statusOfRead(machine)).toBe(503);
  await expect.poll(async () => (await fetch(`${machine.url}/health/ready`)).text()).toContain(REMOVED_REASON);
}

async function restartRemoved(machine: TestMachine): Promise<void> {
  await machine.stop();
  expect((await machine.start()).err).toContain("was removed from its cluster");
}

test("a removed client node gets nothing, on its open connection and after restarts, and can leave", async () => {
  const [gone, other] = [await joined("gone"), await joined("other")];
  expect(await statusOfRead(gone)).toBe(200);
  // The reply to the removal still arrives through the removed node.
  await done(site.admin(gone, "node", "rm", "gone"));
  await expectLockedOut(gone);

  await server.stop("SIGTERM");
  await done(server.start());
  await restartRemoved(gone);
  await expectLockedOut(gone);
  await expect.poll(() => statusOfRead(other)).toBe(200);
  await done(site.dister(["leave", "--dir", gone.dir, "--yes"]));
});

test("a certificate of 0.6.0 works until the removal, and not again when another machine takes the name", async () => {
  const old = await joined("old");
  await old.stop();
  const signer = { group: JSON.parse(server.read("dister.json")).Group, secrets: [server.read("secret")] };
  const { cert } = await issueCredentials(
    JSON.parse(server.read("data/certificates/authority.json")),
    { ...signer, wallMs: Date.now() },
    { name: "old", client: true, hosts: [], publicKey: publicKeyOf(old.read("data/certificates/node-key.pem")) },
  );
  writeFileSync(join(old.dir, "data/certificates/node.pem"), cert);
  await done(old.start());
  expect(await statusOfRead(old)).toBe(200);

  await done(site.admin(server, "node", "rm", "old"));
  expect(await statusOfRead(await joined("successor", "old"))).toBe(200);
  await restartRemoved(old);
  await expectLockedOut(old);
});

test("a restore keeps a removed node out, and a node that has joined since the backup connected", async () => {
  const before = await joined("before");
  await done(site.admin(server, "node", "rm", "before"));
  const backup = join(site.directory, "backup");
  await done(site.admin(server, "snapshot", "save", backup));
  const since = await joined("since");

  await server.stop("SIGTERM");
  const config = ["--cfg", join(server.dir, "dister.json")];
  await done(site.dister(["node", "reset", "--yes", ...config]));
  await done(site.dister(["snapshot", "restore", backup, ...config]));
  await done(server.start());
  await expect.poll(() => statusOfRead(since)).toBe(200);
  await restartRemoved(before);
  await expectLockedOut(before);
});
