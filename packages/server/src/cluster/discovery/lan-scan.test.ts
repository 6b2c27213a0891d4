import { ManualClock } from "@dister/testing";
import { type Logger, NO_LOGGER } from "@dister/types";
import { beforeEach, describe, expect, it } from "vitest";
import type { InterfaceAddress } from "./host-network.ts";
import { LanScan } from "./lan-scan.ts";

let clock: ManualClock;
let interfaces: InterfaceAddress[];
let messages: string[];
let asked: { host: string; atMs: number }[];
let connected: Set<string>;
/** Actual duration of an attempt without an answer. */
let attemptMs: (timeoutMs: number) => number;
let hasCluster: boolean;
let scan: LanScan;

beforeEach(() => {
  clock = new ManualClock();
  interfaces = [{ address: "10.0.0.1", prefixLength: 24, internal: false }];
  hasCluster = true;
  messages = [];
  asked = [];
  connected = new Set();
  attemptMs = (timeoutMs) => timeoutMs;
  const log = (message: string, fields?: object): void => {
    messages.push(fields === undefined ? message : `${message} ${JSON.stringify(fields)}`);
  };
  const logger: Logger = { ...NO_LOGGER, info: log, warn: log };
  scan = new LanScan({
    network: { interfaces: () => interfaces },
    clock,
    logger,
    // There is no node: the attempt runs into its time limit.
    hello: (host, timeoutMs) => {
      asked.push({ host, atMs: clock.nowMs() });
      return new Promise((_resolve, reject) => {
        clock.setTimer(attemptMs(timeoutMs), () => {
          reject(new Error("no answer"));
        });
      });
    },
    hasCluster: () => hasCluster,
    isConnected: (host) => connected.has(host),
  });
});

const wait = (forMs: number): Promise<void> => clock.pass(forMs, 20);

describe("LanScan", () => {
  it("the first round contacts every address once within seconds", async () => {
    scan.start();
    await wait(4_000);
    expect(scan.progress).toBe("scanning");
    await wait(4_000);
    expect(scan.progress).toBe("done");
    expect(asked).toHaveLength(253);
    expect(new Set(asked.map(({ host }) => host)).size).toBe(253);
    expect(messages).toEqual(['scanning the local network {"networks":"10.0.0.0/24"}']);
  });

  it("a node without a cluster repeats the fast round, after a rest that doubles up to a minute", async () => {
    hasCluster = false;
    scan.start();
    await wait(250_000);
    const times = asked.filter(({ host }) => host === "10.0.0.200").map(({ atMs }) => atMs);
    const roundSeconds = 6;
    const rests = times.slice(1).map((atMs, round) => Math.round((atMs - times[round]!) / 1_000) - roundSeconds);
    expect(rests).toEqual([1, 2, 4, 8, 16, 32, 60, 60]);
  });

  it("a scan has at most 64 concurrent attempts", async () => {
    attemptMs = () => 60_000;
    scan.start();
    await wait(30_000);
    expect(asked).toHaveLength(64);
  });

  it("later rounds start after a minute and contact five addresses per second", async () => {
    scan.start();
    await wait(8_000);
    await wait(54_000);
    expect(asked).toHaveLength(253);
    const startMs = clock.nowMs();
    await wait(30_000);
    const later = asked.filter(({ atMs }) => atMs > startMs);
    expect(later.length).toBeGreaterThan(80);
    expect(later.length).toBeLessThanOrEqual(151);
  });

  it("a stopped scan contacts no more addresses", async () => {
    scan.start();
    await wait(1_000);
    const before = asked.length;
    scan.stop();
    await wait(200_000);
    expect(asked).toHaveLength(before);
    expect(clock.pending).toBe(0);
  });

  it("a scan skips connected nodes", async () => {
    connected.add("10.0.0.7");
    scan.start();
    await wait(8_000);
    expect(asked.map(({ host }) => host)).not.toContain("10.0.0.7");
  });

  it("a machine without an address has not finished its scan, and scans fast as soon as it gets one", async () => {
    interfaces = [{ address: "127.0.0.1", prefixLength: 8, internal: true }];
    scan.start();
    await wait(4_000);
    expect(scan.progress).toBe("no network");
    expect(messages).toEqual(["no private IPv4 network to scan: list other nodes in Peers"]);
    interfaces = [{ address: "10.0.0.1", prefixLength: 24, internal: false }];
    expect(scan.progress).toBe("scanning");
    await wait(8_000);
    expect([scan.progress, asked.length]).toEqual(["done", 253]);
  });

  it("a round in the network of containers does not count for a network that comes later", async () => {
    const containers = { address: "172.17.0.1", prefixLength: 30, internal: false };
    interfaces = [containers];
    scan.start();
    await wait(4_000);
    interfaces = [containers, { address: "10.0.0.1", prefixLength: 30, internal: false }];
    expect(scan.progress).toBe("scanning");
    await wait(4_000);
    expect(asked.map(({ host }) => host)).toEqual(["172.17.0.2", "10.0.0.2"]);
  });

  it("a scan that is stopped and started keeps its rest", async () => {
    scan.start();
    await wait(8_000);
    scan.stop();
    scan.start();
    await wait(50_000);
    expect(asked).toHaveLength(253);
  });

  it("a scan covers at most sixteen networks and logs that it skips others", async () => {
    interfaces = Array.from({ length: 20 }, (_, i) => ({ address: `10.0.${i}.1`, prefixLength: 30, internal: false }));
    scan.start();
    await wait(3_000);
    expect(asked).toHaveLength(16);
    expect(messages.at(-1)).toBe(
      'too many networks to scan, skipping some: list nodes there in Peers {"found":20,"allowed":16}',
    );
  });
});
