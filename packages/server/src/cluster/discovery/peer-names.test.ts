import { setImmediate as turn } from "node:timers/promises";
import { ManualClock } from "@dister/testing";
import { type Logger, NO_LOGGER } from "@dister/types";
import { beforeEach, describe, expect, it } from "vitest";
import type { HelloAddress } from "./peer-address.ts";
import { PeerNames } from "./peer-names.ts";

let clock: ManualClock;
let dns: Map<string, readonly string[] | "hangs">;
let lookups: string[];
let warnings: string[];

beforeEach(() => {
  clock = new ManualClock();
  dns = new Map();
  lookups = [];
  warnings = [];
});

function namesOf(...peers: HelloAddress[]): PeerNames {
  const logger: Logger = { ...NO_LOGGER, warn: (_message, fields) => warnings.push(String(fields?.["name"])) };
  const lookup = (name: string): Promise<readonly string[]> => {
    lookups.push(name);
    const found = dns.get(name);
    if (found === "hangs") return new Promise(() => {});
    return found === undefined ? Promise.reject(new Error("ENOTFOUND")) : Promise.resolve(found);
  };
  return new PeerNames({ network: { lookup }, clock, logger }, peers);
}

const peer = (host: string, raftPort = 4166): HelloAddress => ({ host, raftPort });

async function wait(names: PeerNames, forMs: number, isSettled = false): Promise<void> {
  for (let ms = 0; ms < forMs; ms += 100) {
    names.refresh(() => isSettled);
    await turn();
    clock.advance(100);
  }
}

describe("PeerNames", () => {
  it("configured addresses of both families need no lookup", async () => {
    const names = namesOf(peer("10.0.0.1"), peer("fe80::1%eth0", 5_000), peer("::1"));
    expect(names.lookedUp).toBe(true);
    await wait(names, 5_000);
    expect(names.addresses()).toEqual([peer("10.0.0.1"), peer("fe80::1%eth0", 5_000), peer("::1")]);
    expect(lookups).toEqual([]);
  });

  it("a name resolves to all its distinct addresses with the configured port", async () => {
    dns.set("nodes", ["10.0.0.2", "10.0.0.1", "2001:db8::1"]);
    const names = namesOf(peer("nodes", 5_000), peer("10.0.0.1", 5_000));
    expect(names.lookedUp).toBe(false);
    await wait(names, 100);
    expect(names.lookedUp).toBe(true);
    expect(names.addresses()).toEqual([peer("10.0.0.1", 5_000), peer("10.0.0.2", 5_000), peer("2001:db8::1", 5_000)]);
  });

  it("addresses follow DNS changes and remain while lookups fail", async () => {
    dns.set("nodes", ["10.0.0.1"]);
    const names = namesOf(peer("nodes"));
    await wait(names, 60_000);
    dns.set("nodes", ["10.0.0.9"]);
    await wait(names, 31_000);
    expect(names.addresses()).toEqual([peer("10.0.0.9")]);
    dns.delete("nodes");
    await wait(names, 60_000);
    expect(names.addresses()).toEqual([peer("10.0.0.9")]);
  });

  it("lookups slow down while nothing changes and stop for settled addresses", async () => {
    dns.set("nodes", ["10.0.0.1"]);
    const names = namesOf(peer("nodes"));
    await wait(names, 300_000);
    expect(lookups.length).toBeGreaterThan(8);
    expect(lookups.length).toBeLessThan(20);
    const before = lookups.length;
    await wait(names, 300_000, true);
    expect(lookups.length - before).toBe(0);
  });

  it("a failed lookup is logged once until the name resolves again", async () => {
    const names = namesOf(peer("db9"), peer("10.0.0.1"));
    await wait(names, 120_000);
    expect(warnings).toEqual(["db9"]);
    expect(names.addresses()).toEqual([peer("10.0.0.1")]);
    dns.set("db9", ["10.0.0.9"]);
    await wait(names, 31_000);
    expect(names.addresses()).toContainEqual(peer("10.0.0.9"));
    dns.set("db9", []);
    await wait(names, 61_000);
    expect(warnings).toHaveLength(2);
  });

  it("a hanging lookup does not delay other names", async () => {
    dns.set("slow", "hangs");
    dns.set("fast", ["10.0.0.1"]);
    const names = namesOf(peer("slow"), peer("fast"));
    await wait(names, 60_000);
    expect(names.addresses()).toEqual([peer("10.0.0.1")]);
    expect(names.lookedUp).toBe(false);
    expect(lookups.filter((name) => name === "slow")).toHaveLength(1);
  });

  it("the number of addresses per name is limited", async () => {
    dns.set(
      "many",
      Array.from({ length: 5_000 }, (_, i) => `10.0.${i >> 8}.${i & 255}`),
    );
    const names = namesOf(peer("many"));
    await wait(names, 100);
    expect(names.addresses()).toHaveLength(64);
  });
});
