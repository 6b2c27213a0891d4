// Zones with real daemons: metadata, the status, and the drain of a zone. Each test continues from the one before.

import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect } from "@dister/client";
import { afterAll, beforeAll, expect, test } from "vitest";
import { freeBase } from "./free-base.ts";
import { Site } from "./machines.ts";

const site = new Site();
afterAll(() => site.close());
const one = site.add("one");
const two = site.add("two");
const web1 = site.add("web1");
const directory = join(site.directory, "services");
let consulUrl: string;

const admin = (...argv: string[]) => site.admin(one, ...argv);
const shown = (argv: string[], pattern: RegExp) =>
  expect.poll(async () => (await admin(...argv)).out, { timeout: 30_000 }).toMatch(pattern);

function writeFile(zone: string): void {
  writeFileSync(
    join(directory, "web.json"),
    JSON.stringify({ node_meta: { zone }, service: { name: "web", port: 80 } }),
  );
}

async function consul<Reply>(path: string): Promise<Reply> {
  const reply = await fetch(`${consulUrl}/v1/${path}`, { headers: { "x-consul-token": one.read("root.token") } });
  return (await reply.json()) as Reply;
}

const nodesAt = async (path: string) => (await consul<{ Node: string }[]>(path)).map(({ Node }) => Node);

beforeAll(async () => {
  expect(await one.setUp("init", "--meta", "zone=a,rack=1")).toMatchObject({ code: 0 });
  expect(await two.setUp("join", await site.invite(one), "--meta", "zone=b")).toMatchObject({ code: 0 });
  const token = await site.invite(one, "web1", "--role", "client", "--service", "web");
  expect(await web1.setUp("join", token)).toMatchObject({ code: 0 });
  await web1.stop("SIGTERM");
  mkdirSync(directory);
  writeFile("b");
  const port = await freeBase("127.0.0.1");
  consulUrl = `http://127.0.0.1:${port}`;
  web1.configure({
    Agent: { directory, tokenFile: join(web1.dir, "node.token") },
    Consul: { host: "127.0.0.1", port },
  });
  expect(await web1.start()).toMatchObject({ code: 0 });
});

test("init, join, and Consul's files give machines and their instances a zone", async () => {
  await shown(["node", "ls", "--machines"], /^one +\S+ +a +server.*\ntwo +\S+ +b +server.*\nweb1 +\S+ +b +client/m);
  await shown(["status"], /^Instances in use +a +b\nweb +- +1\/1$/m);
});

test("init refuses a zone with which the node would not start", async () => {
  const { code, err } = await one.setUp("init", "--meta", "zone=two words");
  expect([code === 0, err]).toEqual([false, expect.stringContaining("nothing was changed")]);
});

test("Consul's API shows the metadata, filters by it, and sorts by machine and zone", async () => {
  expect(await consul("agent/self")).toMatchObject({ Meta: { zone: "b" } });
  expect(await nodesAt("catalog/nodes?node-meta=rack:1")).toEqual(["one"]);
  expect(await nodesAt("catalog/nodes?near=_agent")).toEqual(["web1", "two", "one"]);
  expect(await nodesAt("catalog/nodes?near=two")).toEqual(["two", "web1", "one"]);
  expect(await consul("catalog/service/web")).toMatchObject([{ NodeMeta: { zone: "b" } }]);
});

test("the drain of a zone refuses to take the last instance of a service, and resume ends it", async () => {
  expect((await admin("node", "drain", "--zone", "b")).err).toContain("no instance in use of web");
  const added = await admin("service", "add", "web", "127.0.0.77:81", "--check", "none", "--meta", "zone=a");
  expect(added.code, added.err).toBe(0);
  await shown(["status"], /^web +1\/1 +1\/1$/m);
  expect(await nodesAt("catalog/service/web?near=_agent")).toEqual(["web1", expect.any(String)]);
  await using caller = connect({ urls: web1.url, caFile: web1.env.DISTER_CA_FILE, token: one.read("root.token") });
  const balancer = await caller.balancer("web");
  const chosenZones = async () =>
    new Set(await Promise.all([1, 2, 3, 4].map(() => balancer.use(async ({ zone }) => zone))));
  await expect.poll(chosenZones).toEqual(new Set(["a", "b"]));
  const drained = await admin("node", "drain", "--zone", "b", "--reason", "new switch", "--min-wait", "0s");
  expect(drained.out, drained.err).toMatch(/^the zone b is draining \(acknowledged by (\d+) of \1 /);
  expect(await chosenZones()).toEqual(new Set(["a"]));
  await shown(["status"], /^b +draining \(new switch\) +2 .*^web +1\/1 +0\/1$/ms);
  expect((await admin("node", "resume", "web1")).out).toContain("web1 stays drained with its zone");
  expect((await admin("node", "resume", "--zone", "b")).out).toContain("the zone b is back in service");
  await shown(["status"], /^web +1\/1 +1\/1$/m);
});

test.each(["drain", "resume"])("node %s with a misspelled zone says where the zones are listed", async (command) => {
  const { code, err } = await admin("node", command, "--zone", "B");
  expect([code, err]).toEqual([4, expect.stringMatching(/no machine is in the zone B.*dister node ls --machines/)]);
});

test("a new zone in a file or from a repeated join takes effect without a new registration", async () => {
  writeFile("a");
  web1.signal("SIGHUP");
  await shown(["status"], /^web +2\/2 +-$/m);
  expect(await two.setUp("join", "", "--meta", "zone=c")).toMatchObject({ code: 0 });
  await shown(["status"], /^Instances in use +a +c$/m);
});

test("a node with PreferZone whose files name no zone does not start, and says why", async () => {
  await web1.stop("SIGTERM");
  writeFileSync(join(directory, "web.json"), JSON.stringify({ service: { name: "web", port: 80 } }));
  web1.configure({ PreferZone: true });
  expect((await web1.start()).code).not.toBe(0);
  expect(web1.read("disterd.log")).toContain("PreferZone is set, but this machine has no zone");
});
