import { until } from "@dister/testing/internal";
import { LIMITS, type Propagation, type SubscriberList } from "@dister/types/internal";
import { afterAll, describe, expect, it } from "vitest";
import { request } from "./memory-cluster.ts";
import { bearer, securedCluster } from "./secured-cluster.ts";
import { Connection } from "./socket-connection.ts";

const { cluster, nodes, client, asRoot, tokenWith } = await securedCluster();
afterAll(() => cluster.close());
const reader = await tokenWith(["service:read", "kv:read"]);

const list = async (query: string) => (await asRoot<SubscriberList>("GET", `/follower?${query}`)).body.data.subscribers;

async function setMode(name: string, mode: string, wait: number) {
  const path = `/service/mode?wait=${wait}&minWait=0`;
  return (await asRoot<{ logId: number; propagation: Propagation }>("POST", path, [{ name, id: "a", mode }])).body.data;
}

/** Each returns a function that sends a call and resolves with its data, and one that disconnects. */
const TRANSPORTS = {
  HTTP: async (url: string) => {
    const closed = new AbortController();
    const init = { headers: bearer(reader), signal: closed.signal };
    const send = (path: string): Promise<unknown> =>
      fetch(`${url}${path}`, init)
        .then(async (response) => ((await response.json()) as { data: unknown }).data)
        .catch(() => undefined);
    return { send, close: () => closed.abort() };
  },
  WebSocket: async (url: string) => {
    const socket = await Connection.open(url);
    socket.send({ id: 0, method: "AUTH", token: reader.secret });
    await socket.of(0);
    let lastId = 0;
    const send = async (path: string): Promise<unknown> => {
      const id = ++lastId;
      socket.send({ id, method: "GET", path });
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
    await asRoot("POST", "/service", [{ name, instances }]);
    const { send, close } = await open();
    const acknowledge = (more: string) => send(`/follower/acknowledge?service=${name}&name=shop&subscriber=1&${more}`);
    const requested = acknowledge("logid=1&wait=60000");
    await until(async () => (await list(`service=${name}`)).length === 1);
    const pending = [expect.stringMatching(/^shop at /)];
    const first = await setMode(name, "draining", 300);
    expect(first.propagation.pending).toEqual(expect.arrayContaining(pending));
    const { logId } = (await requested) as { logId: number };
    expect(logId).toBeLessThanOrEqual(first.logId);
    await acknowledge(`logid=${logId}&busy=a`);
    expect((await setMode(name, "draining", 300)).propagation.pending).toEqual(expect.arrayContaining(pending));
    void acknowledge(`logid=${logId}&wait=60000`);
    expect((await setMode(name, "draining", 30_000)).propagation).toEqual({ acknowledged: 4, pending: [] });
    close();
  });

  it.each(["", "&wait=60000"])("a named watch is listed until its caller disconnects (%s)", async (wait) => {
    const key = `${name}${wait.length}`;
    const { logId } = (await asRoot<{ logId: number }>("POST", "/kv", { [key]: "1" })).body.data;
    const { send, close } = await open();
    void send(`/watch?k=${key}&from=${logId}&name=shop${wait}`);
    await until(async () => (await list(`k=${key}`)).length === 1);
    expect(await list(`k=${key}`)).toMatchObject([{ name: "shop", token: "team", connected: true, behind: 0 }]);
    close();
    await until(async () => (await list(`k=${key}`)).length === 0);
  });
});

it("a watch of instances gets the log id of a change without events, which a drain can wait for", async () => {
  const service = (slowStartMs: number) => [
    { name: "quiet", slowStartMs, instances: [{ host: "a.invalid", port: 1, checks: [] }] },
  ];
  const from = (await asRoot<{ logId: number }>("POST", "/service", service(1_000))).body.data.logId;
  const changes = asRoot("GET", `/watch?service=quiet&from=${from}&wait=600000`);
  const { logId } = (await asRoot<{ logId: number }>("POST", "/service", service(2_000))).body.data;
  expect((await changes).body.data).toMatchObject({ logId });
});

it.each(["a b", "a\nb", "\u001b[2J", "\u202e", "x".repeat(129)])("the name %j is refused", async (name) => {
  for (const path of ["/watch?k=a&wait=0", "/follower/acknowledge?service=a&subscriber=1&logid=0"]) {
    const { body } = await request(
      nodes[0]!,
      "GET",
      `${path}&name=${encodeURIComponent(name)}`,
      undefined,
      bearer(reader),
    );
    expect(body.code).toBe("DISTER_ERR_INVALID");
  }
});

it("a drain waits for the former subscribers of a member that has restarted", { tags: "slow" }, async () => {
  await asRoot("POST", "/service", [
    { name: "late", instances: [{ id: "a", host: "a.invalid", port: 1, checks: [] }] },
  ]);
  const member = nodes.find((one) => one !== cluster.leader)!;
  await member.kill();
  const startMs = performance.now();
  await cluster.start(member.number, { minNode: 3, peers: [1, 2, 3] });
  expect((await setMode("late", "draining", 60_000)).propagation.pending).toEqual([]);
  expect(performance.now() - startMs).toBeGreaterThanOrEqual(LIMITS.subscriberAbsenceMsMax);
});
