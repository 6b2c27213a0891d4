import { setImmediate as turn } from "node:timers/promises";
import { ManualClock } from "@dister/testing";
import { DisterError, type NodeInfo } from "@dister/types";
import { beforeEach, describe, expect, it } from "vitest";
import { HelloRound } from "./hello-round.ts";

let clock: ManualClock;
let asked: string[];
let answering: Map<string, string>;
let connected: Set<string>;
let round: HelloRound;

beforeEach(() => {
  clock = new ManualClock();
  asked = [];
  answering = new Map();
  connected = new Set();
  const hello = ({ host }: { host: string }): Promise<NodeInfo> => {
    asked.push(host);
    const id = answering.get(host);
    if (id === "itself") {
      const details = { peer: host, reason: "this is the node itself", itself: true };
      return Promise.reject(new DisterError("DISTER_ERR_HANDSHAKE", details));
    }
    if (id === undefined) return Promise.reject(new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer: host }));
    return Promise.resolve({ id } as NodeInfo);
  };
  round = new HelloRound({ clock, hello, isUp: (id) => connected.has(id) });
});

async function wait(forMs: number): Promise<void> {
  for (let ms = 0; ms < forMs; ms += 100) {
    round.run();
    await turn();
    clock.advance(100);
  }
}

const at = (host: string): { host: string; raftPort: number } => ({ host, raftPort: 4166 });
const timesAsked = (host: string): number => asked.filter((one) => one === host).length;

describe("HelloRound", () => {
  it("hellos stop while the node at an address is connected, and resume when it disconnects", async () => {
    answering.set("a", "A");
    round.setAddresses([at("a")]);
    await wait(100);
    connected.add("A");
    await wait(30_000);
    expect(timesAsked("a")).toBe(1);
    expect(round.isSettled(at("a"))).toBe(true);
    connected.delete("A");
    await wait(3_000);
    expect(timesAsked("a")).toBeGreaterThan(1);
  });

  it("hellos to an unreachable address slow down to one every two seconds", async () => {
    round.setAddresses([at("gone")]);
    await wait(60_000);
    expect(timesAsked("gone")).toBeGreaterThanOrEqual(28);
    expect(timesAsked("gone")).toBeLessThanOrEqual(36);
  });

  it("the node's own address gets no more hellos", async () => {
    answering.set("me", "itself");
    round.setAddresses([at("me"), at("other")]);
    await wait(600_000);
    expect(timesAsked("me")).toBe(1);
    expect(round.isSettled(at("me"))).toBe(true);
    expect(timesAsked("other")).toBeGreaterThan(100);
  });

  it("an address counts as tried after its first hello has succeeded or failed", async () => {
    answering.set("me", "itself").set("a", "A");
    const tried = (...hosts: string[]): boolean[] => hosts.map((host) => round.isTried(at(host)));
    round.setAddresses([at("me"), at("a"), at("gone")]);
    expect(tried("me", "a", "gone")).toEqual([false, false, false]);
    await wait(100);
    expect(tried("me", "a", "gone")).toEqual([true, true, true]);
    round.setAddresses([at("me"), at("new")]);
    expect(tried("me", "new")).toEqual([true, false]);
  });

  it("setting the same addresses again keeps their backoff", async () => {
    for (let i = 0; i < 100; i++) {
      round.setAddresses([at("gone")]);
      await wait(100);
    }
    expect(timesAsked("gone")).toBeLessThan(12);
  });
});
