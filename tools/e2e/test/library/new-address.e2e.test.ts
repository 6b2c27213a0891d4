import { connect } from "@dister/client";
import { startTestNode } from "@dister/daemon/testing";
import { expect, onTestFinished, test } from "vitest";

/** Addresses for documentation. Nothing connects to them, because the instances have no checks. */
const OLD = "192.0.2.1";
const NEW = "192.0.2.2";
const NAT = "192.0.2.3";
const ttlMs = 3_000;

/** Returns a client on a machine whose address the test can change. */
async function newMachine() {
  // The addresses are only texts, so the node must not try their ports.
  const node = await startTestNode({ Checks: { targets: ["127.0.0.0/8"] } });
  const machine = { address: OLD, errors: [] as string[] };
  const urls = "http://cluster.invalid";
  const client = connect({
    urls,
    fetch: (url, init) => fetch((url as string).replace(urls, node.url), init),
    onError: ({ message }) => machine.errors.push(message),
    platform: { localAddress: async () => machine.address, ownAddresses: () => ["127.0.0.1", machine.address] },
  });
  onTestFinished(() => client.close().then(() => node.stop()));
  const listed = async () =>
    (await client.services.get("web"))?.instances.map(({ id, host }) => `${id} ${host}`).sort();
  return { machine, client, listed };
}

test("instances follow their machine to a new address", async () => {
  const { machine, client, listed } = await newMachine();
  const plain = await client.register("web", { port: 80 }, { ttlMs });
  await client.register("web", { port: 81 }, { ttlMs, id: "named" });
  await expect.poll(listed).toEqual([`${OLD}:80 ${OLD}`, `named ${OLD}`]);
  machine.address = NEW;
  await expect.poll(listed).toEqual([`${NEW}:80 ${NEW}`, `named ${NEW}`]);
  expect(plain.instance).toEqual({ id: `${NEW}:80`, host: NEW, port: 80 });
});

test("instances that are tied to a lost address leave until it is back, but one behind NAT stays", async () => {
  const { machine, client, listed } = await newMachine();
  await client.register("web", { host: OLD, port: 80 }, { ttlMs, id: "bound" });
  await client.register("web", { port: 81 }, { ttlMs, id: "given", host: OLD });
  await client.register("web", { port: 82 }, { ttlMs, id: "local", host: "127.0.0.1", local: OLD });
  await client.register("web", { port: 83 }, { ttlMs, id: "nat", host: NAT });
  await expect.poll(listed).toHaveLength(4);
  machine.address = NEW;
  await expect.poll(listed).toEqual([`nat ${NAT}`]);
  await expect.poll(() => machine.errors.join()).toContain(`web is no longer registered at ${OLD}`);
  machine.address = OLD;
  await expect.poll(listed).toHaveLength(4);
});
