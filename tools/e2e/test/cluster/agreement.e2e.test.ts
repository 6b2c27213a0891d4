// The table of a service, balancing, the client's balancer, and DNS agree on which instances get requests.
import { Resolver } from "node:dns/promises";
import { chmodSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { startTestNode, type TestNode } from "@dister/daemon/testing";
import { reservePort } from "@dister/testing/internal";
import { afterAll, beforeAll, expect, test } from "vitest";
import { directoryWith, startLine } from "../input/stage.ts";

let node: TestNode;
const resolver = new Resolver();
beforeAll(async () => {
  const reserved = await reservePort();
  node = await startTestNode({ Dns: { port: reserved.port, plainWeights: true } });
  resolver.setServers([`127.0.0.1:${reserved.port}`]);
});
afterAll(() => node.stop());

const dister = (words: string) => startLine(`dister ${words}`, { env: { DISTER_URL: node.url } }).ended;

interface Case {
  /** In the order of registration. The host is 127.0.0.2 unless it is given. */
  readonly instances: readonly { id: string; host?: string; port: number; weight?: number; tags?: string[] }[];
  readonly drained?: string;
  /** For each tag, and for none: the instances that get requests. */
  readonly eligible: Readonly<Record<string, readonly string[]>>;
}

const CASES: Readonly<Record<string, Case>> = {
  "two-roles-at-one-address": {
    instances: [
      { id: "rw", port: 1, tags: ["primary"] },
      { id: "ro", port: 1, tags: ["replica"], weight: 7 },
    ],
    eligible: { "": ["ro"], primary: ["rw"], replica: ["ro"] },
  },
  "weight-zero-at-the-address-of-another": {
    instances: [
      { id: "before", port: 1, weight: 0 },
      { id: "used", port: 1 },
      { id: "after", port: 1, weight: 0 },
    ],
    eligible: { "": ["used"] },
  },
  "drained-at-the-address-of-another": {
    instances: [
      { id: "old", port: 1, weight: 3 },
      { id: "new", port: 1 },
    ],
    drained: "new",
    eligible: { "": ["old"] },
  },
  "two-ports-of-one-host": {
    instances: [
      { id: "a", port: 1, tags: ["x"] },
      { id: "b", port: 2 },
    ],
    eligible: { "": ["a", "b"], x: ["a"] },
  },
  "a-name-beside-an-address": {
    instances: [
      { id: "address", port: 1 },
      { id: "name", host: "localhost", port: 2, tags: ["named"] },
    ],
    eligible: { "": ["address", "name"], named: ["name"] },
  },
};

test.each(Object.entries(CASES))("all answers agree for the service %s", async (name, { drained, ...one }) => {
  const instances = one.instances.map((given) => ({ host: "127.0.0.2", weight: 100, checks: [], ...given }));
  for (const instance of instances) await node.client.services.register({ name, instances: [instance] });
  if (drained !== undefined) await dister(`service drain ${name} ${drained}`);
  const table = await dister(`service get ${name} --table`);
  expect(table.stdout).toContain(`${one.eligible[""]!.length} of ${instances.length} eligible`);

  for (const [tag, ids] of Object.entries(one.eligible)) {
    const tags = tag === "" ? [] : [tag];
    const atNode = await node.client.balanceMany(name, 10, { tags });
    expect(atNode.map(({ id }) => id).sort()).toEqual(ids);
    using balancer = await node.client.balancer(name, { tags });
    expect(balancer.instances.map(({ id }) => id).sort()).toEqual(ids);

    const expected = instances.filter(({ id }) => ids.includes(id));
    const domain = [...tags, name, "service.dister"].join(".");
    const records = await resolver.resolveSrv(domain);
    expect(records.map(({ port, weight }) => [port, weight])).toEqual(
      expected.map(({ port, weight }) => [port, weight]),
    );
    const addresses = expected.map(({ host }) => (host === "localhost" ? "127.0.0.1" : host));
    expect(new Set(await resolver.resolve4(domain))).toEqual(new Set(addresses));
  }
});

test("a preference finds the older of two roles at one address", async () => {
  const name = "preferred";
  for (const [id, port] of [
    ["other", 2],
    ["rw", 1],
    ["ro", 1],
  ] as const) {
    const instance = { id, host: "127.0.0.2", port, tags: [id], checks: [] };
    await node.client.services.register({ name, instances: [instance] });
  }
  expect(await node.client.balance(name, { policy: "first", prefer: ["rw"] })).toMatchObject({ id: "rw" });
});

test("instances that a script rejects get no requests, even if they are the majority", async () => {
  const directory = directoryWith({ check: '#!/bin/sh\nif [ -e "$0.$1" ]; then echo 0; else echo 1; fi\n' });
  const script = join(directory, "check");
  chmodSync(script, 0o755);
  await using own = await startTestNode({ Checks: { custom: [script] } });
  const instances = ["a", "b", "c"].map((id) => ({
    id,
    checks: [{ type: "custom" as const, script: `${script} ${id}`, intervalMs: 200, timeoutMs: 20_000 }],
  }));
  await own.client.services.replace({ name: "judged", instances });
  const chosen = async () => (await own.client.balanceMany("judged", 3)).map(({ id }) => id).sort();
  await expect.poll(chosen).toEqual(["a", "b", "c"]);
  for (const id of ["a", "b"]) writeFileSync(`${script}.${id}`, "");
  const states = async () => (await own.client.services.get("judged"))?.instances.map(({ state }) => state);
  await expect.poll(states).toEqual(["critical", "critical", "passing"]);
  expect(await chosen()).toEqual(["c"]);
});
