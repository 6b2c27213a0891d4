import { ManualClock } from "@dister/testing";
import type { Member, NodeInfo, PeerAddress, Transport } from "@dister/types";
import { DEFAULT_PORTS } from "@dister/types/internal";
import { beforeEach, describe, expect, it } from "vitest";
import { nodeInfo } from "../../../test/node-info.ts";
import { PeerDirectory } from "./peer-directory.ts";

const SELF = "00000000000000AA";
const B = "00000000000000BB";
const PORTS = DEFAULT_PORTS;
const infoOf = (ip: string, more: Partial<NodeInfo> = {}): NodeInfo => nodeInfo({ ip, ...more });

let clock: ManualClock;
let directory: PeerDirectory;
/** Hosts at which a connection can be made. */
let reachable: Set<string>;
let set: Map<string, PeerAddress>;
let moves: string[];

beforeEach(() => {
  clock = new ManualClock();
  reachable = new Set();
  set = new Map();
  moves = [];
  const transport: Transport = {
    bind: () => {},
    setPeer: (id, address) => {
      if (set.get(id)?.host !== address.host) moves.push(address.host);
      set.set(id, address);
    },
    removePeer: (id) => void set.delete(id),
    isUp: (id) => reachable.has(set.get(id)?.host ?? ""),
    send: () => {},
    sendSnapshot: () => Promise.reject(new Error("none here")),
    close: () => Promise.resolve(),
  };
  directory = new PeerDirectory({ self: SELF, transport, others: { take: () => false }, clock });
});

function wait(forMs: number): void {
  for (let ms = 0; ms < forMs; ms += 100) {
    clock.advance(100);
    directory.refresh();
  }
}

describe("PeerDirectory", () => {
  it("the configured address of a node is tried first, then the observed one", () => {
    directory.observe(infoOf("10.0.0.2"), { host: "192.168.0.2", named: true });
    expect(set.get(B)?.host).toBe("10.0.0.2");
    reachable.add("192.168.0.2");
    wait(2_000);
    expect(directory.isUp(B)).toBe(true);
    expect(directory.get(B)).toMatchObject({ named: "10.0.0.2", address: { host: "192.168.0.2" } });
  });

  it("an observed address does not count as a configured one", () => {
    directory.observe(infoOf("192.168.0.2"), { host: "192.168.0.2", named: false });
    expect(directory.get(B)).toMatchObject({ named: "", info: { ip: "192.168.0.2" } });
  });

  it("a working connection never moves to another observed address", () => {
    reachable.add("10.0.0.2").add("192.168.0.2");
    directory.observe(infoOf("10.0.0.2"), { host: "10.0.0.2", named: false });
    for (let i = 0; i < 50; i++) {
      directory.observe(infoOf("192.168.0.2"), { host: "192.168.0.2", named: false });
      directory.observeIndirectly(infoOf("172.16.0.2"));
      wait(1_000);
    }
    expect(moves).toEqual(["10.0.0.2"]);
  });

  it("new ports of a node are used only after its connection breaks", () => {
    reachable.add("10.0.0.2");
    directory.observe(infoOf("10.0.0.2"), { host: "10.0.0.2", named: false });
    const ports = { raft: 5166, repl: 5167, api: 5168 };
    directory.observe(infoOf("10.0.0.2", { ports }), { host: "10.0.0.2", named: false });
    wait(1_000);
    expect(set.get(B)?.ports).toEqual(PORTS);
    reachable.clear();
    wait(100);
    expect(set.get(B)?.ports).toEqual(ports);
  });

  it("a node with a new address is found after its old connection breaks", () => {
    reachable.add("10.0.0.2");
    directory.observe(infoOf("10.0.0.2"), { host: "10.0.0.2", named: false });
    // It reports the new address while the old connection still looks alive.
    directory.observe(infoOf("10.0.0.9"), { host: "10.0.0.9", named: false });
    expect(set.get(B)?.host).toBe("10.0.0.2");
    reachable = new Set(["10.0.0.9"]);
    wait(1_200);
    expect(directory.get(B)?.address.host).toBe("10.0.0.9");
  });

  it("the address in the log is tried for an unknown member, but ports from the node itself are preferred", () => {
    const member: Member = { id: B, name: "b", role: 0, voter: true, address: { host: "10.0.0.2", ports: PORTS } };
    directory.addMember(member);
    expect(set.get(B)).toEqual(member.address);
    expect(directory.get(B)).toBeUndefined();
    const ports = { raft: 5166, repl: 5167, api: 5168 };
    directory.observe(infoOf("10.0.0.2", { ports }), { host: "10.0.0.2", named: false });
    directory.addMember(member);
    expect(set.get(B)?.ports).toEqual(ports);
  });

  it("information from other nodes only adds an address to try", () => {
    directory.observe(infoOf("10.0.0.2", { name: "now" }), { host: "10.0.0.2", named: true });
    directory.observeIndirectly(infoOf("10.0.0.7", { name: "once" }));
    expect(directory.get(B)).toMatchObject({ info: { name: "now" }, named: "10.0.0.2", address: { host: "10.0.0.2" } });
    reachable.add("10.0.0.7");
    wait(2_000);
    expect(directory.isUp(B)).toBe(true);
  });

  it("the directory contains neither this node nor a node without an address", () => {
    directory.observe({ ...infoOf("10.0.0.1"), id: SELF }, { host: "10.0.0.1", named: true });
    directory.observeIndirectly({ ...infoOf("10.0.0.1"), id: SELF });
    directory.observeIndirectly(infoOf(""));
    expect(set.size).toBe(0);
    expect(directory.all()).toEqual([]);
  });

  it("a node that has been gone for ten minutes is forgotten unless it is a member or still reported", () => {
    const member: Member = { id: B, name: "b", role: 0, voter: true, address: { host: "10.0.0.2", ports: PORTS } };
    directory.addMember(member);
    const gone = "00000000000000CC";
    const reported = "00000000000000DD";
    directory.observeIndirectly({ ...infoOf("10.0.0.3"), id: gone });
    for (let minute = 0; minute < 15; minute++) {
      directory.observeIndirectly({ ...infoOf("10.0.0.4"), id: reported });
      wait(60_000);
    }
    expect([...set.keys()].sort()).toEqual([B, reported]);
  });

  it("a forgotten node loses all its addresses", () => {
    directory.observe(infoOf("10.0.0.2"), { host: "10.0.0.3", named: true });
    directory.forget(B);
    wait(5_000);
    expect(set.size).toBe(0);
  });
});
