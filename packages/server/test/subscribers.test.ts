import { until } from "@dister/testing/internal";
import { LIMITS } from "@dister/types";
import type { Propagation, SubscriberList } from "@dister/types/internal";
import { afterAll, describe, expect, it } from "vitest";
import { request } from "./memory-cluster.ts";
import { bearer, securedCluster } from "./secured-cluster.ts";
import { Connection } from "./socket-connection.ts";

const { cluster, nodes, client, asRoot, tokenWith } = await securedCluster();
afterAll(() => cluster.close());
const reader = await tokenWith(["service:read", "kv:read"]);

const list = async (query: string) =>
  (await asRoot<SubscriberList>("GET", `/api/v1/subscribers?${query}`)).body.subscribers;

async function setMode(name: string, mode: string, wait: number) {
  const path = `/api/v1/services/${name}/instances/a/mode?waitMs=${wait}&minWaitMs=0`;
  return (await asRoot<{ logId: number; propagation: Propagation }>("PUT", path, { mode })).body;
}

/** Each returns a function that sends a call and resolves with its data, and one that disconnects. */
const TRANSPORTS = {
  HTTP: async (url: string) => {
    const closed = new AbortController();
    const init = { headers: bearer(reader), signal: closed.signal };
    const send = (method: string, path: string): Promise<unknown> =>
      fetch(`${url}${path}`, { ...init, method })
        .then((response) => response.json())
        .catch(() => undefined);
    return { send, close: () => closed.abort() };
  },
  WebSocket: async (url: string) => {
    const socket = await Connection.open(url);
    socket.send({ id: 0, method: "AUTH", token: reader.secret });
    await socket.of(0);
    let lastId = 0;
    const send = async (method: string, path: string): Promise<unknown> => {
      const id = ++lastId;
      socket.send({ id, method, path });
      const reply = () => socket.messages.find((message) => message.id === id);
      await until(() => reply() !== undefined || socket.closed !== undefined);
      return reply()?.["data"];
    };
    return { send, close: () => socket.close() };
  },
};

const CASES = Object.entries(TRANSPORTS).flatMap(([transport, open]) => [
  { transport: `${transport}-member`, open: () => open(nodes[1]!.url) },
  { transport: `${transport}-client-node`, open: () => open(client.url) },
]);

describe.each(CASES)("over $transport", ({ transport: name, open }) => {
  it("a drain and its repetition wait for a caller until it has acknowledged", async () => {
    const instances = [{ id: "a", host: "a.invalid", port: 1, checks: [] }];
    await asRoot("POST", "/api/v1/batch/set-services?replace=true", [{ name, instances }]);
    const { send, close } = await open();
    const acknowledge = (more: string) =>
      send("POST", `/api/v1/subscribers/acknowledge?service=${name}&name=shop&subscriber=1&${more}`);
    const requested = acknowledge("logId=1&waitMs=60000");
    await until(async () => (await list(`service=${name}`)).length === 1);
    const pending = [expect.stringMatching(/^shop at /)];
    const first = await setMode(name, "draining", 300);
    expect(first.propagation.pending).toEqual(expect.arrayContaining(pending));
    const { logId } = (await requested) as { logId: number };
    expect(logId).toBeLessThanOrEqual(first.logId);
    await acknowledge(`logId=${logId}&busy=a`);
    expect((await setMode(name, "draining", 300)).propagation.pending).toEqual(expect.arrayContaining(pending));
    void acknowledge(`logId=${logId}&waitMs=60000`);
    // A client node keeps the service in its cache for an outage, and so acknowledges too.
    const acknowledged = name.endsWith("client-node") ? 5 : 4;
    expect((await setMode(name, "draining", 30_000)).propagation).toEqual({ acknowledged, pending: [] });
    close();
  });

  it.each(["/api/v1/watch", "/api/v1/watch/changes"])(
    "a named watch is listed until its caller disconnects (%s)",
    async (path) => {
      const key = `${name}${path.length}`;
      const { logId } = (await asRoot<{ logId: number }>("POST", "/api/v1/batch/set-keys", { [key]: "1" })).body;
      const { send, close } = await open();
      void send("GET", `${path}?key=${key}&from=${logId}&name=shop`);
      await until(async () => (await list(`key=${key}`)).length === 1);
      expect(await list(`key=${key}`)).toMatchObject([{ name: "shop", token: "team", connected: true, behind: 0 }]);
      close();
      await until(async () => (await list(`key=${key}`)).length === 0);
    },
  );
});

it("a watch of instances gets the log id of a change without events, which a drain can wait for", async () => {
  const service = (slowStartMs: number) => [
    { name: "quiet", slowStartMs, instances: [{ host: "a.invalid", port: 1, checks: [] }] },
  ];
  const from = (await asRoot<{ logId: number }>("POST", "/api/v1/batch/set-services?replace=true", service(1_000))).body
    .logId;
  const changes = asRoot("GET", `/api/v1/watch/changes?service=quiet&from=${from}&waitMs=600000`);
  const { logId } = (await asRoot<{ logId: number }>("POST", "/api/v1/batch/set-services?replace=true", service(2_000)))
    .body;
  expect((await changes).body).toMatchObject({ logId });
});

it.each(["a b", "a\nb", "\u001b[2J", "\u202e", "x".repeat(129)])("the name %j is refused", async (name) => {
  for (const [method, path] of [
    ["GET", "/api/v1/watch/state?key=a"],
    ["POST", "/api/v1/subscribers/acknowledge?service=a&subscriber=1&logId=0"],
  ] as const) {
    const { body } = await request(
      nodes[0]!,
      method,
      `${path}&name=${encodeURIComponent(name)}`,
      undefined,
      bearer(reader),
    );
    expect(body.code).toBe("DISTER_ERR_INVALID");
  }
});

it("a drain waits for the former subscribers of a member that has restarted", { tags: "slow" }, async () => {
  await asRoot("POST", "/api/v1/batch/set-services?replace=true", [
    { name: "late", instances: [{ id: "a", host: "a.invalid", port: 1, checks: [] }] },
  ]);
  const member = nodes.find((one) => one !== cluster.leader)!;
  await member.kill();
  const startMs = performance.now();
  await cluster.start(member.number, { minNode: 3, peers: [1, 2, 3] });
  expect((await setMode("late", "draining", 60_000)).propagation.pending).toEqual([]);
  expect(performance.now() - startMs).toBeGreaterThanOrEqual(LIMITS.subscriberAbsenceMsMax);
});
