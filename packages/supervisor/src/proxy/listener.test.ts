import { once } from "node:events";
import { createServer } from "node:net";
import { ManualClock } from "@dister/testing";
import { isLocalAddress, isOpen, reservePort, until } from "@dister/testing/internal";
import { describe, expect, onTestFinished, test } from "vitest";
import { Listener } from "./listener.ts";

const [FIRST, SECOND] = ["127.0.0.1", "127.0.0.2"];
/** No machine has this address, which is reserved for documentation. */
const MISSING = "192.0.2.1";

async function setUp(...hosts: string[]) {
  const reserved = await reservePort();
  const { port } = reserved;
  const clock = new ManualClock();
  const logged: string[] = [];
  const listener = new Listener(clock, { hosts, port, log: (line) => logged.push(line) }, (socket) => socket.destroy());
  onTestFinished(() => listener.set("closed").then(() => reserved.release()));
  const occupy = async (host: string) => {
    const server = createServer().listen(port, host);
    onTestFinished(() => void server.close());
    await once(server, "listening");
    return server;
  };
  const openAt = () => Promise.all([FIRST, SECOND].map((host) => isOpen(port, host)));
  return { listener, clock, logged, port, occupy, openAt };
}

describe.runIf(await isLocalAddress("127.0.0.2"))("the port of the proxy", () => {
  test("opens and closes at all addresses, and skips a further one that the machine lacks", async () => {
    const { listener, openAt, logged } = await setUp(FIRST, MISSING, SECOND);
    await listener.listen();
    await listener.set("open");
    expect([await openAt(), logged]).toEqual([[true, true], []]);
    await listener.set("closed");
    expect(await openAt()).toEqual([false, false]);
  });

  test("needs its first address", async () => {
    const { listener } = await setUp(MISSING, FIRST);
    await expect(listener.listen()).rejects.toMatchObject({ code: "EADDRNOTAVAIL" });
  });

  test("stays closed everywhere if a further address is in use", async () => {
    const { listener, occupy, port } = await setUp(FIRST, SECOND);
    await occupy(SECOND);
    await expect(listener.listen()).rejects.toMatchObject({ code: "EADDRINUSE" });
    expect([await isOpen(port), listener.port]).toEqual([false, undefined]);
  });

  test("is tried again each second while it is taken, and each outage is logged once", async () => {
    const { listener, occupy, clock, logged } = await setUp(FIRST);
    for (let outage = 0; outage < 2; outage++) {
      const other = await occupy(FIRST);
      await listener.set("open");
      await listener.set("open");
      expect(clock.pending).toBe(1);
      other.close();
      clock.advance(1_000);
      await until(() => logged.length > 1);
      expect(logged.splice(0)).toEqual([expect.stringContaining("EADDRINUSE"), expect.stringContaining("open again")]);
      await listener.set("closed");
    }
    await listener.set("open");
    expect(logged).toEqual([]);
  });

  test("moves to another address, but does not open for that", async () => {
    const { listener, openAt } = await setUp(FIRST);
    await listener.listen();
    await listener.move([SECOND]);
    expect(await openAt()).toEqual([false, true]);
    await listener.set("closed");
    await listener.move([FIRST]);
    expect(await openAt()).toEqual([false, false]);
  });

  test("follows only the last of several wishes", async () => {
    const { listener, occupy, logged } = await setUp(FIRST);
    await occupy(FIRST);
    await Promise.all([listener.set("open"), listener.set("closed")]);
    expect(logged).toEqual([]);
  });
});
