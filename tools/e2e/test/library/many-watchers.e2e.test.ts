import { on, once } from "node:events";
import { connect, type WatchEvent } from "@dister/client";
import { sampleOf, until } from "@dister/testing/internal";
import { LIMITS } from "@dister/types";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { WebSocket } from "ws";
import {
  MemoryCluster,
  ready,
  request,
  type TestClient,
  type TestNode,
} from "../../../../packages/server/test/memory-cluster.ts";

let cluster: MemoryCluster;
let member: TestNode;
let clientNode: TestClient;
beforeAll(async () => {
  cluster = new MemoryCluster();
  [member] = (await cluster.bootstrap(1)) as [TestNode];
  clientNode = await cluster.startClient(9, { peers: [1] });
  await ready(clientNode);
});
afterAll(() => cluster.close());

type Events = AsyncGenerator<WatchEvent, void>;

/** Ways to follow a prefix. Each reads from its connection only as fast as its consumer takes the events. */
const SUBSCRIBERS: Record<string, (url: string, prefix: string) => Events> = {
  async *"server-sent events"(url, prefix) {
    const response = await fetch(`${url}/api/v1/watch?prefix=${prefix}`);
    let text = "";
    for await (const chunk of response.body!.pipeThrough(new TextDecoderStream())) {
      const events = (text + chunk).split("\n\n");
      text = events.pop()!;
      for (const event of events) yield JSON.parse(event.slice(event.indexOf("{")));
    }
  },
  async *"a WebSocket"(url, prefix) {
    const socket = new WebSocket(`${url}/api/v1/ws`);
    onTestFinished(() => socket.terminate());
    await once(socket, "open");
    socket.send(JSON.stringify({ id: 1, op: "watch.follow", query: { prefix } }));
    for await (const [frame] of on(socket, "message", { highWaterMark: 1 })) yield* JSON.parse(String(frame)).events;
  },
  "the library over HTTP": (url, prefix) => connect({ urls: [url], transport: "http" }).watch({ prefix }),
  "the library over a WebSocket"(url, prefix) {
    const client = connect({ urls: [url] });
    onTestFinished(() => client.close());
    return client.watch({ prefix });
  },
};

const WATCHERS = 20;
const LARGE_CHARS = 500_000;
let prefixCount = 0;

async function put(key: string, value: string): Promise<number> {
  const response = await fetch(`${member.url}/api/v1/keys/${key}`, { method: "PUT", body: value });
  return ((await response.json()) as { logId: number }).logId;
}

/** Waits until a node has a number of open requests besides this one. */
function untilOpen(url: string, count: number): Promise<unknown> {
  const line = `\ndister_requests_open ${count + 1}\n`;
  return until(async () => (await (await fetch(`${url}/metrics`)).text()).includes(line), `${count} open requests`);
}

/** Returns the next events up to one that matches, without those of progress before it. */
async function takeUntil(events: Events, isLast: (event: WatchEvent) => boolean): Promise<WatchEvent[]> {
  for (const taken: WatchEvent[] = []; ;) {
    const event = (await events.next()).value!;
    if (isLast(event) || event.type === "compacted") return [...taken, event];
    if (event.type !== "progress") taken.push(event);
  }
}

/** Writes a large value, and returns how often the nodes have encoded it until all its readers have it. */
async function encodingsOf(key: string, readers: readonly Promise<unknown>[]): Promise<number> {
  const value = "~".repeat(LARGE_CHARS);
  const encode = JSON.stringify;
  let encodedChars = 0;
  const stringify = vi.spyOn(JSON, "stringify").mockImplementation((...args) => {
    const text = encode(...args);
    // The store encodes recent changes for each checkpoint, which can be written at any time.
    if (text?.includes("~~") && !new Error().stack!.includes("/packages/store/")) encodedChars += text.length;
    return text;
  });
  onTestFinished(() => stringify.mockRestore());
  await put(key, value);
  const received = await Promise.all(readers);
  expect(received.filter((one) => encode(one).includes(value))).toHaveLength(readers.length);
  return Math.round(encodedChars / LARGE_CHARS);
}

describe.each([
  ["a member", () => member.url, 1],
  ["a client node", () => clientNode.url, 2],
] as const)("at %s", (_node, url, nodeCount) => {
  it.each(Object.entries(SUBSCRIBERS))(
    "an event is encoded once on each node for all watchers by %s",
    async (_name, open) => {
      const prefix = `${++prefixCount}/`;
      const watchers = Array.from({ length: WATCHERS }, () => open(url(), prefix));
      await Promise.all(watchers.map((events) => takeUntil(events, ({ type }) => type === "progress")));
      // After a first change, all wait at the same position.
      await put(`${prefix}first`, "");
      await Promise.all(watchers.map((events) => takeUntil(events, ({ type }) => type === "put")));
      await untilOpen(url(), WATCHERS);
      await untilOpen(member.url, nodeCount === 1 ? WATCHERS : 1);
      const readers = watchers.map((events) => takeUntil(events, ({ type }) => type === "put"));
      expect(await encodingsOf(`${prefix}large`, readers)).toBe(nodeCount);
      await Promise.all(watchers.map((events) => events.return()));
    },
  );

  it.each([
    "/api/v1/values/-?key=KEY",
    "/api/v1/keys/-?key=KEY",
    "/api/v1/keys?prefix=KEY",
    "/api/v1/values/KEY?",
    "/api/v1/keys/KEY?",
  ])("a value is not encoded for each long poll of %s", async (path) => {
    const key = `${++prefixCount}-polled`;
    const poll = `${path.replace("KEY", key)}&from=${await put(key, "")}`;
    const readers = Array.from({ length: WATCHERS }, async () => (await request({ url: url() }, "GET", poll)).body);
    await untilOpen(url(), WATCHERS);
    // A client node sends a request for the first, and then one for all others.
    expect(await encodingsOf(key, readers)).toBeLessThanOrEqual(nodeCount === 1 ? 1 : 4);
  });

  // This test is the last, because it can take as long as a node keeps an idle connection. A request that reuses one may then be reset.
  it.each(sampleOf(Object.entries(SUBSCRIBERS), 1, nodeCount))(
    "other keys do not overtake a slow watcher by %s",
    async (_name, open) => {
      const prefix = `${++prefixCount}/`;
      const writeOthers = async (): Promise<void> => {
        const pairs = Object.fromEntries(Array.from({ length: 500 }, (_, at) => [`other/${at}`, ""]));
        for (let count = 0; count <= LIMITS.changesRetainedMax; count += 500)
          await request(member, "POST", "/api/v1/batch/set-keys", pairs);
      };
      // More than the buffers of a connection hold.
      const keys = Array.from({ length: 30 }, (_, at) => `${prefix}${at + 10}`);
      let logId = 0;
      for (const key of keys) logId = await put(key, "v".repeat(LARGE_CHARS));
      const events = open(url(), prefix);
      await events.next();
      await put(keys.at(-1)!, "during the state");
      await writeOthers();
      const state = await takeUntil(events, ({ type }) => type === "progress");
      expect(state.map((event) => [event.type, event.logId, "version" in event && event.version])).toEqual([
        ...keys.slice(1).map(() => ["put", logId, 1]),
        ["progress", logId, false],
      ]);
      await writeOthers();
      await put(keys[0]!, "later");
      const changes = await takeUntil(events, (event) => event.type === "put" && event.value === "later");
      expect(changes).toMatchObject([{ value: "during the state" }, { value: "later" }]);
      expect(changes[0]).not.toHaveProperty("previous");
      await events.return();
    },
  );
});
