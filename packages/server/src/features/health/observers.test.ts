import { memberIdByName } from "@dister/store/internal";
import { SeededRng } from "@dister/testing";
import { ROLE } from "@dister/types";
import { membershipOf } from "@dister/types/internal";
import { describe, expect, it } from "vitest";
import { type ObserverPool, observersOf, poolOf } from "./observers.ts";

const IDS = ["A1", "B2", "C3", "D4", "E5", "F6", "G7"];
const keys = Array.from({ length: 500 }, (_, n) => `shop/10.0.${n >> 8}.${n & 255}:80`);
const instanceOf = (key: string, type: "tcp" | "ttl" = "tcp") => ({ key, type, instance: {} });
/** Observers if all members are on one machine. */
const of = (one: Parameters<typeof observersOf>[0], pool: Omit<ObserverPool, "machines">) =>
  observersOf(one, { ...pool, machines: null });

describe("observersOf", () => {
  it("a single observer is the leader, and there is none without a leader", () => {
    expect(of(instanceOf("a/b"), { members: IDS, leader: "C3", observers: 1 })).toEqual(["C3"]);
    expect(of(instanceOf("a/b"), { members: IDS, leader: null, observers: 1 })).toEqual([]);
  });

  it("the observers do not depend on the order of the members or on the leader", () => {
    const rng = new SeededRng(3);
    for (const key of keys) {
      const wanted = of(instanceOf(key), { members: IDS, leader: "A1", observers: 3 });
      const shuffled = IDS.map((id) => [rng.next(), id] as const).sort(([a], [b]) => a - b);
      const members = shuffled.map(([, id]) => id);
      expect(of(instanceOf(key), { members, leader: null, observers: 3 })).toEqual(wanted);
      expect(new Set(wanted).size).toBe(3);
    }
  });

  it("all members are observers if there are fewer than configured", () => {
    const observers = of(instanceOf("a/b"), { members: ["A1", "B2"], leader: "A1", observers: 5 });
    expect(observers.sort()).toEqual(["A1", "B2"]);
    expect(of(instanceOf("a/b"), { members: [], leader: null, observers: 5 })).toEqual([]);
  });

  it("a ttl instance has no observers", () => {
    expect(of(instanceOf("a/b", "ttl"), { members: IDS, leader: "G7", observers: 3 })).toEqual([]);
    expect(of(instanceOf("a/b", "ttl"), { members: IDS, leader: null, observers: 3 })).toEqual([]);
  });

  it("the removal of a member replaces only that observer, and the load is even", () => {
    const load = new Map(IDS.map((id) => [id, 0]));
    for (const key of keys) {
      const before = of(instanceOf(key), { members: IDS, leader: "A1", observers: 3 });
      for (const id of before) load.set(id, load.get(id)! + 1);
      const after = of(instanceOf(key), { members: IDS.filter((id) => id !== "D4"), leader: "A1", observers: 3 });
      const left = before.filter((id) => id !== "D4");
      expect(after.filter((id) => before.includes(id))).toEqual(left);
      expect(after).toHaveLength(3);
    }
    const fair = (keys.length * 3) / IDS.length;
    for (const count of load.values()) expect(Math.abs(count - fair)).toBeLessThan(fair * 0.3);
  });
});

describe("observersOf for a loopback address", () => {
  const membership = (hosts: Record<string, string>) =>
    membershipOf(
      Object.entries(hosts).map(([id, host]) => ({
        id,
        name: id,
        role: ROLE.server,
        voter: id !== "C3",
        address: { host, ports: { raft: 1, repl: 2, api: 3 } },
      })),
    );
  const at = (member: string, type: "tcp" | "ttl" = "tcp") => ({ key: "a/b", type, instance: { member } });

  it("the member at which a loopback address was registered checks it, for any leader and number of observers", () => {
    for (const observers of [1, 3]) {
      for (const leader of ["A1", "B2", null]) {
        const pool = poolOf(membership({ A1: "10.0.0.1", B2: "10.0.0.2", C3: "10.0.0.3" }), leader, observers);
        expect(observersOf(at("B2"), pool)).toEqual(["B2"]);
        // A member without a vote can check its own machine, too.
        expect(observersOf(at("C3"), pool)).toEqual(["C3"]);
        expect(observersOf(at("D4"), pool)).toEqual([]);
        // A restore names the member in this way, because its id changes.
        expect(observersOf(at(memberIdByName("B2")), pool)).toEqual(["B2"]);
      }
    }
  });

  it("a loopback address is checked like any other if all members are on one machine", () => {
    const members = membership({ A1: "127.0.0.1", B2: "127.0.0.1", C3: "127.0.0.1" });
    expect(observersOf(at("B2"), poolOf(members, "A1", 1))).toEqual(["A1"]);
    expect(observersOf(at("D4"), poolOf(members, "A1", 1))).toEqual(["A1"]);
    expect(observersOf(at("B2"), poolOf(members, "A1", 3)).sort()).toEqual(["A1", "B2"]);
  });
});
