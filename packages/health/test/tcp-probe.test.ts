import { getEventListeners } from "node:events";
import { connect } from "node:net";
import { ManualClock } from "@dister/testing";
import { isLocalAddress, until } from "@dister/testing/internal";
import { DisterError } from "@dister/types";
import { expect, test } from "vitest";
import { type NameLookup, tcpProbe } from "../src/index.ts";
import { deadPort, listen } from "./servers.ts";

const host = "127.0.0.1";
const timeoutMs = 30_000;
const CHECK_COUNT = 20;
const neverResolves: NameLookup = () => new Promise(() => {});

test("a tcp check succeeds if the target accepts the connection, and sends no data", async () => {
  const server = await listen(() => {});
  const result = await tcpProbe({ host, port: server.port, timeoutMs });
  expect(result).toMatchObject({ ok: true, output: "connected" });
  expect(result.latencyMs).toBeGreaterThanOrEqual(0);
  await until(() => server.sockets.every((socket) => socket.closed));
  expect(server.received()).toBe("");
});

test.runIf(process.platform === "linux").each([host, "db.example"])(
  "the program behind a port does not see the tcp checks of %s",
  async (name) => {
    const server = await listen(() => {});
    const lookup: NameLookup = async () => [{ address: host, family: 4 }];
    for (let count = 0; count < CHECK_COUNT; count++) {
      expect(await tcpProbe({ host: name, port: server.port, timeoutMs, lookup })).toMatchObject({ ok: true });
    }
    connect(server.port, host).end("last");
    await until(() => server.received() === "last");
    // The kernel completes a handshake if this process gets no CPU for 200 ms.
    expect(server.sockets.length).toBeLessThan(CHECK_COUNT / 4);
  },
);

test.runIf(await isLocalAddress("127.0.0.2"))(
  "a tcp check tries the next address of a name if one refuses, and reports the first failure",
  async () => {
    const lookup: NameLookup = async () => ["127.0.0.2", host].map((address) => ({ address, family: 4 }));
    const options = { host: "db.example", timeoutMs, lookup };
    expect(await tcpProbe({ ...options, port: (await listen(() => {})).port })).toMatchObject({ ok: true });
    expect(await tcpProbe({ ...options, port: await deadPort() })).toMatchObject({ failure: "refused" });
  },
);

test("a port without a listener is a failure, not an error", async () => {
  expect(await tcpProbe({ host, port: await deadPort(), timeoutMs })).toMatchObject({
    ok: false,
    output: "connect ECONNREFUSED",
  });
});

test("a tcp check of a killed target fails, and succeeds after a restart", async () => {
  const server = await listen(() => {});
  const probe = async () => (await tcpProbe({ host, port: server.port, timeoutMs })).ok;
  expect(await probe()).toBe(true);
  await server.close();
  expect(await probe()).toBe(false);
  await listen(() => {}, server.port);
  expect(await probe()).toBe(true);
});

test("a name that cannot be resolved is a failure with that reason", async () => {
  const lookup: NameLookup = () =>
    Promise.reject(Object.assign(new Error("secret.example"), { code: "ENOTFOUND", syscall: "getaddrinfo" }));
  const result = await tcpProbe({ host: "secret.example", port: 1, timeoutMs, lookup });
  expect(result).toMatchObject({ ok: false, output: "getaddrinfo ENOTFOUND" });
});

test("the timeout of a probe includes the lookup of the name", async () => {
  const clock = new ManualClock();
  const probing = tcpProbe({ host: "a.example", port: 1, timeoutMs: 200, clock, lookup: neverResolves });
  clock.advance(200);
  expect(await probing).toEqual({
    ok: false,
    answered: false,
    failure: "timeout",
    latencyMs: 200,
    output: "timed out after 200 ms",
  });
  expect(clock.pending).toBe(0);
});

test("an abort ends a probe immediately", async () => {
  const controller = new AbortController();
  const options = { host: "a.example", port: 1, timeoutMs, signal: controller.signal };
  const clock = new ManualClock();
  const probing = tcpProbe({ ...options, clock, lookup: neverResolves });
  controller.abort();
  expect(await probing).toMatchObject({ ok: false, output: "aborted" });
  expect(clock.pending).toBe(0);
  expect(await tcpProbe({ ...options, lookup: neverResolves })).toMatchObject({ ok: false, output: "aborted" });
});

test("a probe removes its listener from a shared signal", async () => {
  const server = await listen(() => {});
  const { signal } = new AbortController();
  await tcpProbe({ host, port: server.port, timeoutMs, signal });
  expect(getEventListeners(signal, "abort")).toHaveLength(0);
});

test("X9 a tcp check does not connect to a link-local address, neither directly nor by name", async () => {
  const refused = { ok: false, output: "address refused" };
  const lookup: NameLookup = async () => [
    { address: "169.254.169.254", family: 4 },
    { address: "::ffff:a9fe:a9fe", family: 6 },
  ];
  expect(await tcpProbe({ host: "169.254.169.254", port: 80, timeoutMs })).toMatchObject(refused);
  expect(await tcpProbe({ host: "::ffff:169.254.169.254", port: 80, timeoutMs })).toMatchObject(refused);
  expect(await tcpProbe({ host: "metadata.example", port: 80, timeoutMs, lookup })).toMatchObject(refused);
});

test("X9 a tcp check uses only the allowed addresses of a name", async () => {
  const server = await listen(() => {});
  const lookup: NameLookup = async () => [
    { address: "169.254.169.254", family: 4 },
    { address: host, family: 4 },
  ];
  const result = await tcpProbe({ host: "mixed.example", port: server.port, timeoutMs, lookup });
  expect(result).toMatchObject({ ok: true });
});

test("allow replaces the default filter and gets addresses, not names", async () => {
  const server = await listen(() => {});
  const addresses: string[] = [];
  const allow = (address: string): boolean => {
    addresses.push(address);
    return false;
  };
  const lookup: NameLookup = async () => [{ address: host, family: 4 }];
  const result = await tcpProbe({ host: "a.example", port: server.port, timeoutMs, allow, lookup });
  expect(result).toMatchObject({ ok: false, output: "address refused" });
  expect(addresses).toEqual([host]);
  expect(server.sockets).toHaveLength(0);
});

test.each([0, -1, 65_536, Number.NaN])("the port %s is a failure, not an error", async (port) => {
  expect((await tcpProbe({ host, port, timeoutMs: 1_000 })).ok).toBe(false);
});

test.each([0, -1, Number.NaN, 2 ** 31])("a timeout of %s ms is refused", async (timeoutMs) => {
  await expect(tcpProbe({ host, port: 1, timeoutMs })).rejects.toThrow(DisterError);
});
