import { Socket } from "node:net";
import { ManualClock } from "@dister/testing";
import { expect, test } from "vitest";
import { IdlePool } from "./idle-pool.ts";

/** Returns a pool with one connection for each of the ports. */
function poolOf(...ports: number[]) {
  const clock = new ManualClock();
  const pool = new IdlePool(clock);
  const sockets = ports.map((port) => {
    const socket = new Socket();
    pool.put(port, socket);
    return socket;
  });
  const take = (port: number): number => sockets.indexOf(pool.take(port)!);
  return { clock, pool, sockets, take, destroyed: () => sockets.map((socket) => socket.destroyed) };
}

test("the latest open connection to a port is taken first, and each only once", () => {
  const { sockets, take } = poolOf(1, 1, 1, 2);
  sockets[2]!.destroy();
  expect([take(1), take(1), take(1)]).toEqual([1, 0, -1]);
});

test("a connection is closed after a second in the pool", () => {
  const { clock, take, destroyed } = poolOf(1, 2);
  clock.advance(999);
  take(1);
  expect(destroyed()).toEqual([false, false]);
  clock.advance(1);
  expect([destroyed(), clock.pending]).toEqual([[false, true], 0]);
});

test.for(["data", "end"])("the event %s closes a connection only while it is in the pool", (event) => {
  const { sockets, take, destroyed } = poolOf(1, 2);
  take(1);
  for (const socket of sockets) socket.emit(event);
  expect(destroyed()).toEqual([false, true]);
});

test("the connections to one port, or to all, can be closed", () => {
  const { clock, pool, destroyed } = poolOf(1, 1, 2);
  pool.close(1);
  expect(destroyed()).toEqual([true, true, false]);
  pool.close();
  expect([destroyed(), clock.pending]).toEqual([[true, true, true], 0]);
});
