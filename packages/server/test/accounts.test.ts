import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { until } from "@dister/testing/internal";
import { LIMITS } from "@dister/types";
import { type NodeResource, SOCKET_PROTOCOL } from "@dister/types/internal";
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from "vitest";
import { WebSocket } from "ws";
import { MemoryCluster, ready, request, type TestClient, type TestNode } from "./memory-cluster.ts";
import { bearer, securedCluster, type TestToken } from "./secured-cluster.ts";
import { type Sent, type Started, TRANSPORTS } from "./transports.ts";

const MIB = 1024 * 1024;
/** 86 connections and 171 lasting ones; 2 MiB for waits, requests, and replies. */
const HEAP_BYTES = 16 * MIB;
const LARGE = "v".repeat(400_000);

let scenario: Awaited<ReturnType<typeof securedCluster>>;
let shop: TestToken;
let bank: TestToken;
const closers: (() => void)[] = [];
const everyNode = () => [...scenario.nodes, scenario.client];
const usedAt = ({ node }: TestNode | TestClient, resource: NodeResource, caller: string): number =>
  node.accounts.budgets[resource].usedBy(caller);

beforeAll(async () => {
  scenario = await securedCluster({ heapBytes: HEAP_BYTES });
  shop = await scenario.tokenWith(["kv:read", "kv:write"], { name: "shop" });
  bank = await scenario.tokenWith(["kv:read", "kv:write"], { name: "bank" });
  for (const key of ["large", "large/a", "large/b"])
    await scenario.asRoot("POST", "/api/v1/batch/set-keys", { [key]: LARGE });
});
afterEach(async () => {
  for (const close of closers.splice(0)) close();
  const memory = ["waitBytes", "callBytes", "renewalBytes", "replyBytes"] as const;
  const isEmpty = ({ node }: TestNode | TestClient) => memory.every((one) => node.accounts.budgets[one].used === 0);
  await until(() => everyNode().every(isEmpty), "all that the callers held to end with them");
});
afterAll(() => scenario.cluster.close());

/** A connection that reads nothing. */
async function rawConnection({ url }: { url: string }, text: string): Promise<Socket> {
  const socket = connect(Number(new URL(url).port), "127.0.0.1").on("error", () => undefined);
  closers.push(() => socket.destroy());
  await once(socket, "connect");
  socket.write(text);
  return socket;
}

const head = (line: string, token: TestToken, more = ""): string =>
  `${line} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer ${token.secret}\r\n${more}\r\n`;

async function webSocket({ url }: { url: string }, token?: TestToken): Promise<WebSocket> {
  const socket = new WebSocket(`${url}/api/v1/ws`, [SOCKET_PROTOCOL], { headers: token ? bearer(token) : {} });
  closers.push(() => socket.terminate());
  await once(socket, "open");
  return socket.on("error", () => undefined);
}

async function expectServed(node: TestNode | TestClient, token: TestToken): Promise<void> {
  const created = await request<{ id: number }>(node, "POST", "/api/v1/leases", { ttlMs: 60_000 }, bearer(token));
  expect(
    (await request(node, "POST", `/api/v1/leases/${created.body.id}/renew`, undefined, bearer(token))).status,
  ).toBe(200);
  expect((await request(node, "GET", "/health/live")).status).toBe(200);
}

describe.each([
  ["a server", () => scenario.nodes[0]!],
  ["a client node", () => scenario.client],
] as const)("at %s", (_kind, nodeOf) => {
  it.each(Object.entries(TRANSPORTS))(
    "watches over %s leave room for calls and for others",
    { tags: "slow" },
    async (_name, send) => {
      const node = nodeOf();
      const start = async (sent: Sent): Promise<Started> => {
        const started = await send(node.url, sent);
        closers.push(() => started.leave());
        return started;
      };
      const watch = async ({ secret }: TestToken) =>
        (await start({ operation: "watch.follow", query: { key: "quiet" }, secret })).received;
      let last = await watch(shop);
      while (last.status === 200) last = await watch(shop);
      expect(last).toMatchObject({ status: 429, code: "DISTER_ERR_ACCOUNT" });
      const own = await start({ operation: "kv.setMany", body: { own: "1" }, secret: shop.secret });
      expect((await own.received).status).toBe(200);
      await expectServed(node, shop);
      expect((await watch(bank)).status).toBe(200);
    },
  );

  it("long values on a WebSocket count as their size, and not as the values that would fit into it", async () => {
    const socket = await webSocket(nodeOf(), shop);
    const statuses: number[] = [];
    socket.on("message", (frame: Buffer) => {
      for (const line of frame.toString().split("\n")) statuses.push((JSON.parse(line) as { status: number }).status);
    });
    const write = (id: number) => JSON.stringify({ id, op: "kv.setMany", body: { long: "v".repeat(16_000) } });
    socket.send(JSON.stringify({ id: 0, op: "token.self" }));
    await until(() => statuses.length === 1, "the caller to be known");
    socket.send([1, 2, 3, 4, 5, 6].map(write).join("\n"));
    await until(() => statuses.length === 7, "all replies");
    expect(new Set(statuses)).toEqual(new Set([200]));
  });

  it("bodies that do not arrive leave room for renewals and for others", async () => {
    const node = nodeOf();
    const { id } = (await request<{ id: number }>(node, "POST", "/api/v1/leases", { ttlMs: 60_000 }, bearer(shop)))
      .body;
    await rawConnection(node, head("PUT /api/v1/keys/slow", shop, "Content-Length: 300000\r\n"));
    await until(() => usedAt(node, "callBytes", "shop") > MIB);
    const { body } = await request(node, "GET", "/api/v1/values/large", undefined, bearer(shop));
    expect(body).toMatchObject({ details: { caller: "shop", resource: "callBytes", allowed: MIB } });
    expect((await request(node, "POST", `/api/v1/leases/${id}/renew`, undefined, bearer(shop))).status).toBe(200);
    await expectServed(node, bank);
  });

  it.each([
    ["HTTP", (node) => rawConnection(node, head("GET /api/v1/keys?prefix=large/", shop).repeat(8))],
    ["events", (node) => rawConnection(node, head("GET /api/v1/watch?prefix=large", shop))],
    [
      "a WebSocket",
      async (node) => {
        const socket = await webSocket(node, shop);
        socket.pause();
        for (let id = 0; id < 30; id++) socket.send(JSON.stringify({ id, op: "kv.value", query: { key: "large" } }));
      },
    ],
  ] satisfies [string, (node: { url: string }) => Promise<unknown>][])(
    "replies that are not read over %s stay within their account",
    async (_name, open) => {
      const node = nodeOf();
      const limited = (): number =>
        everyNode().reduce((sum, one) => sum + one.node.accounts.budgets.replyBytes.counts.refused, 0);
      const before = limited();
      await until(async () => {
        await Promise.all([open(node), open(node), open(node), open(node)]);
        return limited() > before;
      });
      expect(usedAt(node, "replyBytes", "shop")).toBeLessThanOrEqual(2 * MIB);
      const { status, body } = await request(node, "GET", "/api/v1/values/large", undefined, bearer(bank));
      expect([status, body === LARGE]).toEqual([200, true]);
    },
  );

  it("a raw value that is not read stays in its account", async () => {
    const node = nodeOf();
    await scenario.asRoot("POST", "/api/v1/batch/set-keys", { raw: "v".repeat(MIB) });
    // The first replies fill the buffers of the system.
    await rawConnection(node, head("GET /api/v1/values/raw", shop).repeat(10));
    await until(() => usedAt(node, "replyBytes", "shop") > MIB);
  });

  it("sockets without a token displace each other, not those with one", async () => {
    const node = nodeOf();
    const known = await webSocket(node, bank);
    const call = async (id: number) => {
      known.send(JSON.stringify({ id, op: "token.self" }));
      return JSON.parse(String((await once(known, "message"))[0])).status;
    };
    expect(await call(1)).toBe(200);
    const { connections } = node.node.accounts.budgets;
    const before = connections.counts.displaced;
    for (let count = 0; count < 2 * connections.total; count++) await webSocket(node);
    expect(connections.counts.displaced - before).toBeGreaterThanOrEqual(connections.total);
    expect(await call(2)).toBe(200);
    await expectServed(node, bank);
  });

  it("invented tokens get no accounts", async () => {
    const node = nodeOf();
    const invented = { id: "", secret: `${shop.secret.slice(0, -4)}AAAA` };
    const socket = await rawConnection(node, head("PUT /api/v1/keys/slow", invented, "Content-Length: 300000\r\n"));
    expect(String((await once(socket, "data"))[0])).toMatch(/^HTTP\/1\.1 401 /);
  });
});

describe("a WebSocket", () => {
  it("without a token is closed after a few seconds, one with a token is not", { tags: "slow" }, async () => {
    const known = await webSocket(scenario.nodes[0]!, bank);
    const [code] = await once(await webSocket(scenario.nodes[0]!), "close");
    expect([code, known.readyState]).toEqual([1008, WebSocket.OPEN]);
  });

  it("with an incomplete message holds it in its account", async () => {
    const sockets = [await webSocket(scenario.nodes[0]!), await webSocket(scenario.nodes[0]!)];
    sockets[0]!.send("x".repeat(200_000), { fin: false });
    await until(() => usedAt(scenario.nodes[0]!, "callBytes", "(unknown)") >= 200_000);
    sockets[1]!.send("x".repeat(200_000), { fin: false });
    expect((await once(sockets[0]!, "close"))[0]).toBe(1006);
  });

  it("is closed after a flood of pings", async () => {
    const upgrade = `Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: ${"A".repeat(22)}==\r\n`;
    const socket = await rawConnection(scenario.nodes[0]!, head("GET /api/v1/ws", bank, upgrade));
    await once(socket, "data");
    const emptyPing = Buffer.from([0x89, 0x80, 0, 0, 0, 0]);
    socket.resume().write(Buffer.concat(Array.from({ length: 1_000 }, () => emptyPing)));
    await until(() => socket.destroyed);
  });
});

it("a WebSocket is not read beyond a window of unanswered calls", { tags: "slow" }, async () => {
  const cluster = new MemoryCluster();
  try {
    const node = await cluster.start(1, { minNode: 1, holdMs: 600_000 });
    await ready(node);
    const { body: root } = await request<TestToken>(node, "POST", "/api/v1/tokens/bootstrap");
    const socket = await webSocket(node, root);
    const statuses: number[] = [];
    socket.on("message", (frame: Buffer) =>
      statuses.push(
        ...String(frame)
          .split("\n")
          .map((line) => JSON.parse(line).status),
      ),
    );
    // Each write stays open until the test lets it continue.
    const released = Promise.withResolvers<void>();
    const apply = node.state.apply.bind(node.state);
    vi.spyOn(node.state, "apply").mockImplementation((entries) => released.promise.then(() => apply(entries)));
    const write = (id: number) => JSON.stringify({ id, op: "kv.setMany", body: { k: "" } });
    socket.send(Array.from({ length: 2 * LIMITS.socketCallsMax }, (_, id) => write(id)).join("\n"));
    const openCount = async () => Number(/^dister_requests_open (\d+)/m.exec(await node.node.metrics.text())![1]);
    await until(async () => (await openCount()) >= LIMITS.socketCallsMax);
    // A socket that was only waiting for its turn would start another call meanwhile.
    for (let turn = 0; turn < 2; turn++) await node.node.components.scheduler.next();
    const mostOpen = await openCount();
    released.resolve();
    expect(mostOpen).toBe(LIMITS.socketCallsMax);
    await until(() => statuses.length === 2 * LIMITS.socketCallsMax);
    expect(new Set(statuses)).toEqual(new Set([200]));
  } finally {
    await cluster.close();
  }
});

it("the status and the metrics show who uses what", async () => {
  const node = scenario.nodes[0]!;
  await rawConnection(node, head("GET /api/v1/watch?key=quiet", shop));
  await until(() => usedAt(node, "waitBytes", "shop") > 0);
  const { body } = await request<{ callers: object[] }>(
    node,
    "GET",
    "/api/v1/cluster/status",
    undefined,
    bearer(scenario.root),
  );
  expect(body.callers).toContainEqual({
    caller: "shop",
    resource: "waitBytes",
    used: expect.any(Number),
    allowed: MIB,
  });
  expect(await node.node.metrics.text()).toContain(`dister_account_allowed{caller="shop",resource="waitBytes"} ${MIB}`);
});
