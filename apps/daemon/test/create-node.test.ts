import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "@dister/testing/internal";
import { type Logger, NO_LOGGER } from "@dister/types";
import { afterEach, expect, it } from "vitest";
import { type CreateNodeOptions, createNode, type RunningNode } from "../src/index.ts";
import { api } from "./daemons.ts";

const Ports = { raft: 0, repl: 0, api: 0 };
const directory = mkdtempSync(join(tmpdir(), "dister-embedded-"));
const nodes: RunningNode[] = [];

afterEach(async () => {
  for (const node of nodes.splice(0).reverse()) await node.stop();
  rmSync(directory, { recursive: true, force: true });
});

async function start(Name: string, options: CreateNodeOptions = {}): Promise<RunningNode> {
  nodes.push(await createNode({ Name, SavePath: join(directory, Name), Ports, ...options }));
  return nodes.at(-1)!;
}

async function memberPorts({ url }: RunningNode): Promise<unknown[]> {
  const { data } = await api(url, "GET", "/api/v1/cluster/status");
  const { members } = (data as { raft: { membership: { members: { address: { ports: unknown } }[] } } }).raft
    .membership;
  return members.map(({ address }) => address.ports);
}

it("a node without peers serves its first request, on the ports that the system has assigned", async () => {
  const node = await start("alone", { Checks: { dampingMs: 0 } });
  expect(node.node.notReady).toBeUndefined();
  expect(await api(node.url, "POST", "/api/v1/batch/set-keys", { a: "1" })).toMatchObject({ status: 200 });
  expect(node.url).toBe(`http://127.0.0.1:${node.ports.api}`);
  expect(Object.values(node.ports)).not.toContain(0);
  expect(await memberPorts(node)).toEqual([node.ports]);
});

it("a node with ports of 0 has its data after a restart, and records its new ports", async () => {
  const first = await start("alone");
  await api(first.url, "POST", "/api/v1/batch/set-keys", { a: "1" });
  await first.stop();
  const second = await start("alone");
  expect(second.node.notReady).toBeUndefined();
  expect(await api(second.url, "GET", "/api/v1/values/a")).toMatchObject({ data: "1" });
  await expect.poll(() => memberPorts(second)).toEqual([second.ports]);
});

it.each(["server", "monitor", "client"] as const)(
  "a %s with ports of 0 joins a node with ports of 0",
  { tags: "slow" },
  async (Role) => {
    const first = await start("first");
    const second = await start("second", { Role, Peers: [`127.0.0.1:${first.ports.raft}`] });
    await until(async () => (await api(second.url, "POST", "/api/v1/batch/set-keys", { a: "1" })).status === 200);
    expect(second.url).toBe(`http://127.0.0.1:${second.ports.api}`);
    expect(await memberPorts(first)).toHaveLength(Role === "client" ? 1 : 2);
    if (Role !== "client") expect(await memberPorts(first)).toContainEqual(second.ports);
  },
);

it("a node with a MinNode of its own waits for the others", async () => {
  const node = await start("waiting", { MinNode: 2 });
  expect(await api(node.url, "GET", "/api/v1/keys")).toMatchObject({ code: "DISTER_ERR_NOT_FORMED" });
});

it("a node with a wrong Group says so, and joins with the same id after the correction", { tags: "slow" }, async () => {
  const Secret = "a secret that is long enough for a test";
  const first = await start("first", { Group: "shop", Secret });
  const options = { Secret, MinNode: 1, Peers: [`127.0.0.1:${first.ports.raft}`] };
  const mistaken = await start("second", { ...options, Group: "shpo" });
  await expect.poll(() => mistaken.node.notReady).toMatch(/the handshake .* fails .* the same Group/);
  await mistaken.stop();
  const corrected = await start("second", { ...options, Group: "shop" });
  await until(() => corrected.node.notReady === undefined);
  expect(corrected.id).toBe(mistaken.id);
  await corrected.stop();
  await expect(start("second", { ...options, Group: "shpo" })).rejects.toThrow("it belongs to the group shop");
});

it("a full state is a problem in the status, and is logged once", async () => {
  const errors: string[] = [];
  const logger: Logger = { ...NO_LOGGER, error: (message) => errors.push(message) };
  const { url } = await start("full", { State: { bytesMax: 1_048_576 }, logger });
  const statuses = [];
  for (const key of "abcde")
    statuses.push((await api(url, "POST", "/api/v1/batch/set-keys", { [key]: "x".repeat(400_000) })).status);
  expect(statuses.slice(-2)).toEqual([507, 507]);
  expect((await api(url, "GET", "/api/v1/cluster/status")).data).toMatchObject({
    nodeProblems: [{ type: "stateFull" }],
  });
  const expected = ["the state is full: delete keys, or raise State.bytesMax"];
  // A busy machine can stall the disk.
  expect(errors.filter((message) => message !== "log write stalled")).toEqual(expected);
  await api(url, "POST", "/api/v1/batch/delete-keys", ["a", "b", "c"]);
  expect((await api(url, "GET", "/api/v1/cluster/status")).data).toMatchObject({ nodeProblems: [] });
});

it("an unknown option is refused", async () => {
  // @ts-expect-error The keys of the configuration are options themselves.
  await expect(createNode({ config: {} })).rejects.toThrow(
    'got the field "config", expected only the fields Group, Name',
  );
});
