import { once } from "node:events";
import { createServer } from "node:net";
import { reservePort } from "@dister/testing/system";
import { expect, onTestFinished, test } from "vitest";
import { claimPort, listenersAt } from "./ports.ts";

/** Beside those of the programs that other tests start. */
const PORTS = { first: 28_100, count: 3 };

test("a port is chosen once while its program starts, and not while another program listens on it", async () => {
  const listening = createServer().listen(PORTS.first, "127.0.0.1");
  onTestFinished(() => void listening.close());
  await once(listening, "listening");
  const [one, other] = [await claimPort(PORTS), await claimPort(PORTS)];
  expect(new Set([one.port, other.port])).toEqual(new Set([28_101, 28_102]));
  await expect(claimPort(PORTS)).rejects.toThrow("no port from 28100 to 28102 is free");

  one.release();
  const again = await claimPort(PORTS);
  expect(again.port).toBe(one.port);
  for (const claimed of [again, other]) claimed.release();
});

test.runIf(process.platform === "linux").for([
  { host: "127.0.0.1", openToAll: [false] },
  { host: "0.0.0.0", openToAll: [true] },
  { host: undefined, openToAll: [true] },
  { host: "127.0.0.2", openToAll: [] },
])("a listener at $host is found only if 127.0.0.1 reaches it", async ({ host, openToAll }) => {
  const reserved = await reservePort();
  const server = createServer().listen({ port: reserved.port, host });
  onTestFinished(() => void server.close(() => reserved.release()));
  await once(server, "listening");
  const expected = openToAll.map((isOpenToAll) => ({ uid: process.geteuid!(), isOpenToAll }));
  // The table in /proc is not read atomically, so it can miss a socket while others open and close.
  await expect.poll(() => listenersAt(reserved.port)).toEqual(expected);
});
