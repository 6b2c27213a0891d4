import { setImmediate as turn } from "node:timers/promises";
import { SteadyClock, until } from "@dister/testing/internal";
import { LIMITS, NO_LOGGER, type NodeInfo, ROLE } from "@dister/types";
import { systemRng } from "@dister/types/system";
import { expect, onTestFinished, test } from "vitest";
import { encodeCall } from "../src/codec/call-codec.ts";
import { encodeFrame, FRAME_KIND } from "../src/codec/frame.ts";
import { type Purpose, Secret } from "../src/codec/preface.ts";
import type { Connection } from "../src/connection/connection.ts";
import { dial } from "../src/connection/dial.ts";
import type { TcpPeers, TcpPeersOptions } from "../src/index.ts";
import { A, B, C, infoOf, open } from "./lab.ts";

const NONE = Buffer.alloc(0);

async function server(id: string, options: Partial<TcpPeersOptions> = {}): Promise<TcpPeers> {
  const peers = await open(id, { secret: "s", clientSecret: "c", ...options });
  onTestFinished(() => peers.close());
  return peers;
}

/** Connects to the server B with the client secret. */
async function connectAs(info: Partial<NodeInfo>, to: TcpPeers, purpose: Purpose): Promise<Connection> {
  const port = purpose === "raft" || purpose === "hello" ? to.ports().raft : to.ports().repl;
  const { connection, done } = dial(
    { host: "127.0.0.1", port, purpose, expected: B },
    {
      clock: new SteadyClock(),
      rng: systemRng,
      logger: NO_LOGGER,
      group: "g",
      tls: undefined,
      secrets: { server: [], client: [new Secret("c")] },
      self: () => infoOf(C, { role: ROLE.client, ...info }),
    },
  );
  onTestFinished(() => connection.close("the test is over"));
  await done;
  return connection;
}

const addressOf = (peers: TcpPeers) => ({ host: "127.0.0.1", ports: { ...peers.ports(), api: 0 } });

async function pinged(connection: Connection): Promise<void> {
  connection.send(encodeFrame({ kind: FRAME_KIND.ping }, NONE));
  expect((await connection.read()).kind).toBe(FRAME_KIND.pong);
}

test("a client node with the id of a member causes no event, and leaves the member's calls open", async () => {
  const events: string[] = [];
  const member = await server(A);
  const target = await server(B, { onInfo: ({ role }) => role === ROLE.client && events.push("info") });
  const record = (event: string) => () => void events.push(event);
  target.bind({
    message: record("message"),
    peerUp: () => {},
    peerDown: record("down"),
    peerProgress: record("progress"),
    snapshot: () => Promise.reject(new Error("unexpected")),
  });
  const started = Promise.withResolvers<void>();
  const answer = Promise.withResolvers<Uint8Array>();
  target.serve("slow", () => {
    started.resolve();
    return answer.promise;
  });
  member.setPeer(B, addressOf(target));
  target.setPeer(A, addressOf(member));
  await until(() => target.isUp(A) && target.connections() === 4, "connected");
  const call = member.call(B, "slow", NONE, { timeoutMs: 10_000 });
  await started.promise;

  await expect(connectAs({ id: A }, target, "snapshot").then(pinged)).rejects.toThrow();
  for (const purpose of ["hello", "raft", "repl"] as const) {
    const connection = await connectAs({ id: A }, target, purpose);
    if (purpose === "repl") await pinged(connection);
    connection.close("done");
  }
  await until(() => target.connections() === 4, "the connections of the client node are closed");
  answer.resolve(Uint8Array.of(1));
  expect(await call).toEqual(Buffer.of(1));
  expect(events).toEqual([]);
});

test("a client node replaces no connection of another one, and cannot choose its address", async () => {
  const target = await server(B);
  target.serve("address", async ({ ip }) => Buffer.from(ip));
  const first = await connectAs({ ip: "127.9.9.9" }, target, "repl");
  await pinged(await connectAs({}, target, "repl"));
  first.send(encodeCall(1, "address", NONE));
  expect(Buffer.from((await first.read()).body).toString()).toBe("127.0.0.1");
});

test("client nodes fill only their own room on a port", async () => {
  const target = await server(B, { connectionsMax: 2, clientsMax: 3 });
  for (const id of [A, C, C]) await pinged(await connectAs({ id }, target, "repl"));
  await expect(connectAs({}, target, "repl")).rejects.toThrow("limit of 3 client nodes");
  const member = await server(A);
  target.serve("echo", async (_from, body) => body);
  member.setPeer(B, addressOf(target));
  await until(() => member.isUp(B), "the member is connected");
  expect(await member.call(B, "echo", NONE, { timeoutMs: 10_000 })).toEqual(NONE);
});

const LARGE = new Uint8Array(LIMITS.frameBytesMax - 1_024);

test.each<[string, () => Uint8Array]>([
  ["incomplete frames", () => encodeCall(1, "never", LARGE).subarray(0, -1)],
  ["running calls", () => encodeCall(1, "never", LARGE)],
  ["unread replies", () => encodeCall(1, "large", NONE)],
])(
  "the memory of client nodes is limited, and a modest one stays connected: %s",
  { tags: "slow" },
  async (_name, frameOf) => {
    const target = await server(B);
    target.serve("never", () => new Promise(() => {}));
    target.serve("large", async () => LARGE);
    const modest = await connectAs({}, target, "repl");
    const fitting = Math.floor(LIMITS.clientNodesBytesMax / LARGE.length);
    const greedy = await Promise.all(Array.from({ length: fitting + 2 }, () => connectAs({}, target, "repl")));
    const frame = frameOf();
    for (const connection of greedy) connection.send(frame);
    await until(() => target.connections() <= 1 + fitting, "the largest connections are closed");
    await pinged(modest);
  },
);

test("the calls of a client node run in slices, all of them and in order", async () => {
  const target = await server(B);
  const seen: number[] = [];
  target.serve("count", async (_from, body) => {
    seen.push(body[0]!);
    return NONE;
  });
  const connection = await connectAs({}, target, "repl");
  const sent = Array.from({ length: 5_000 }, (_, at) => at % 256);
  for (const [at, byte] of sent.entries()) connection.send(encodeCall(at + 1, "count", Uint8Array.of(byte)));
  let most = 0;
  while (seen.length < sent.length) {
    const before = seen.length;
    await turn();
    most = Math.max(most, seen.length - before);
  }
  expect(seen).toEqual(sent);
  expect(most).toBeLessThanOrEqual(256);
});
