import { once } from "node:events";
import { createServer } from "node:net";
import { hasProc, reservePort } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { accepts, isOpenToAll, readListeners } from "./listeners.ts";

test.runIf(hasProc()).for([
  { host: "127.0.0.1", openToAll: [false] },
  { host: "0.0.0.0", openToAll: [true] },
  { host: undefined, openToAll: [true] },
  { host: "::ffff:127.0.0.1", openToAll: [false] },
  { host: "::1", openToAll: [] },
  { host: "127.0.0.2", openToAll: [] },
])("a listener at $host is found only if 127.0.0.1 reaches it", async ({ host, openToAll }) => {
  const reserved = await reservePort();
  const server = createServer().listen({ port: reserved.port, host });
  onTestFinished(() => void server.close(() => reserved.release()));
  await once(server, "listening");
  const expected = openToAll.map((isOpenToAll) => ({ uid: process.geteuid!(), isOpenToAll }));
  const found = async () =>
    (await readListeners())
      .filter((one) => accepts(one, reserved.port))
      .map((one) => ({ uid: one.uid, isOpenToAll: isOpenToAll(one) }));
  // The table in /proc is not read atomically, so it can miss a socket while others open and close.
  await expect.poll(found).toEqual(expected);
});
