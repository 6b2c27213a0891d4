import { connect, createServer, type Server, type Socket } from "node:net";
import { until } from "@dister/testing/internal";
import { LIMITS } from "@dister/types";
import { afterEach, expect, test, vi } from "vitest";
import { encodeFrame, FRAME_KIND, type Frame } from "../codec/frame.ts";
import { Connection } from "./connection.ts";

const cleanups: (() => unknown)[] = [];
afterEach(() => {
  vi.restoreAllMocks();
  for (const cleanup of cleanups.splice(0).reverse()) cleanup();
});

/** Both ends of one TCP connection. */
async function sockets(): Promise<[Socket, Socket]> {
  const server: Server = createServer();
  const accepted = new Promise<Socket>((resolve) => server.once("connection", resolve));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const address = server.address();
  const one = connect(typeof address === "object" && address !== null ? address.port : 0, "127.0.0.1");
  const other = await accepted;
  cleanups.push(() => {
    one.destroy();
    other.destroy();
    server.close();
  });
  return [one, other];
}

const frame = (bytes: number): Uint8Array => encodeFrame({ kind: FRAME_KIND.msg }, new Uint8Array(bytes));

test("a connection sends the frames of one event loop turn in one write, in order", async () => {
  const [one, other] = await sockets();
  const write = vi.spyOn(one, "write");
  const sender = new Connection(one);
  const receiver = new Connection(other);
  receiver.allowLargeFrames();
  const sizes: number[] = [];
  receiver.listen(({ body }) => sizes.push(body.length));
  for (let size = 0; size < 100; size++) expect(sender.trySend(frame(size))).toBe(true);
  expect(write).not.toHaveBeenCalled();
  await until(() => sizes.length === 100, "all arrive");
  expect(write).toHaveBeenCalledTimes(1);
  expect(sizes).toEqual(Array.from({ length: 100 }, (_, at) => at));
});

test("a connection sends large frames together without copying them", async () => {
  const [one, other] = await sockets();
  const cork = vi.spyOn(one, "cork");
  const uncork = vi.spyOn(one, "uncork");
  const sender = new Connection(one);
  const receiver = new Connection(other);
  receiver.allowLargeFrames();
  let bytes = 0;
  receiver.listen(({ body }) => {
    bytes += body.length;
  });
  for (let round = 0; round < 10; round++) sender.send(frame(50_000));
  await until(() => bytes === 500_000, "all arrive");
  expect([cork.mock.calls.length, uncork.mock.calls.length]).toEqual([1, 1]);
});

test("a connection handles a backlog in many turns of the event loop, completely and in order", async () => {
  const [one, other] = await sockets();
  const sizes = Array.from({ length: 1_000 }, (_, at) => 1_000 + at);
  // As if the kernel had all of them already.
  for (const size of sizes) other.push(frame(size));
  one.end();
  const receiver = new Connection(other);
  const received: number[] = [];
  let bytes = 0;
  let mostBytes = 0;
  receiver.listen(({ body }) => {
    received.push(body.length);
    if (bytes === 0) {
      setImmediate(() => {
        bytes = 0;
      });
    }
    bytes += body.length;
    mostBytes = Math.max(mostBytes, bytes);
  });
  await until(() => receiver.closed !== undefined, "the end arrives");
  expect(received).toEqual(sizes);
  expect(mostBytes).toBeLessThan(64 * 1024);
});

test("X2: a connection drops frames beyond the limit of its send queue, so its memory is bounded", async () => {
  const [one, other] = await sockets();
  other.pause();
  const sender = new Connection(one);
  const mebibyte = frame(1024 * 1024);
  let taken = 0;
  while (sender.trySend(mebibyte)) taken++;
  expect(taken).toBe(Math.floor(LIMITS.sendQueueBytesMax / mebibyte.length));
  expect(sender.queuedBytes).toBeLessThanOrEqual(LIMITS.sendQueueBytesMax);
  // A frame that must not be lost uses the reserve, and closes the connection when that is used up.
  sender.send(mebibyte);
  expect(sender.closed).toBeUndefined();
  for (let count = 0; count < 4; count++) sender.send(mebibyte);
  expect(sender.closed).toContain("the send queue is full");
});

test("a connection without a reader slows down the sender", async () => {
  const [one, other] = await sockets();
  const sender = new Connection(one);
  const receiver = new Connection(other);
  receiver.allowLargeFrames();
  const first = receiver.read();
  let written = 0;
  const piece = frame(256 * 1024);
  const writing = (async () => {
    for (; written < 2_000; written++) await sender.write(piece);
  })().catch(() => {});
  expect((await first).body.length).toBe(256 * 1024);
  await until(() => other.isPaused() && one.writableNeedDrain, "the sender waits");
  expect(written).toBeLessThan(1_000);
  sender.close("done");
  await writing;
});

test("a closed connection rejects its reader, calls its listeners once, and refuses frames", async () => {
  const [one, other] = await sockets();
  const connection = new Connection(one);
  const reasons: string[] = [];
  connection.onClose((reason) => reasons.push(reason));
  const reading = connection.read();
  other.destroy();
  await expect(reading).rejects.toMatchObject({ code: "DISTER_ERR_PEER_UNREACHABLE" });
  connection.onClose((reason) => reasons.push(reason));
  expect(reasons).toEqual(["the peer closed the connection", "the peer closed the connection"]);
  expect(connection.trySend(frame(1))).toBe(false);
  await expect(connection.read()).rejects.toMatchObject({ code: "DISTER_ERR_PEER_UNREACHABLE" });
  await expect(connection.write(frame(1))).rejects.toMatchObject({ code: "DISTER_ERR_PEER_UNREACHABLE" });
});

test("X1: invalid bytes close a connection, after the valid frames before them", async () => {
  const [one, other] = await sockets();
  const connection = new Connection(one);
  const frames: Frame[] = [];
  connection.listen((got) => frames.push(got));
  other.write(Buffer.concat([frame(1), Buffer.from("this is no frame at all")]));
  await until(() => connection.closed !== undefined, "closed");
  expect(frames.length).toBe(1);
  expect(connection.closed).toContain("bad frame");
});

test("finish sends the queue and then closes the connection", async () => {
  const [one, other] = await sockets();
  const sender = new Connection(one);
  const receiver = new Connection(other);
  sender.send(frame(3));
  sender.finish("that is all");
  expect((await receiver.read()).body.length).toBe(3);
  await expect(receiver.read()).rejects.toThrow("closed");
  await until(() => sender.closed === "that is all", "closed");
});

test("an outgoing connection turns keep-alive on", async () => {
  const [, accepted] = await sockets();
  const socket = connect(accepted.localPort!, "127.0.0.1");
  const setKeepAlive = vi.spyOn(socket, "setKeepAlive");
  const connection = new Connection(socket);
  cleanups.push(() => connection.close("the test has ended"));
  await until(() => !socket.connecting);
  expect(setKeepAlive).toHaveBeenCalledWith(true, expect.any(Number));
});
