import { setImmediate as turn } from "node:timers/promises";
import { ManualClock } from "@dister/testing";
import { DisterError, type Member, NO_LOGGER, type PeerAddress, type PeerRpc, type Transport } from "@dister/types";
import { DEFAULT_PORTS } from "@dister/types/internal";
import { beforeEach, describe, expect, it } from "vitest";
import { nodeInfo } from "../../../test/node-info.ts";
import { peersOver } from "../../../test/peers-over.ts";
import { PeerDirectory } from "../discovery/peer-directory.ts";
import type { Self } from "../identity/self.ts";
import { MemberAddresses } from "./member-addresses.ts";

const SELF = "00000000000000AA";
const B = "00000000000000BB";
const C = "00000000000000CC";
const PORTS = DEFAULT_PORTS;

const memberAt = (id: string, host: string, ports = PORTS): Member => {
  return { id, name: "b", role: 0, voter: true, address: { host, ports } };
};

let clock: ManualClock;
let directory: PeerDirectory;
let addresses: MemberAddresses;
/** Node id that answers a hello at a host. */
let answering: Map<string, string>;
let hellos: string[];
/** Host of this node as seen by each peer. */
let seenBy: Map<string, string>;
let ownIp: string;
let machineAddresses: string[];

beforeEach(() => {
  clock = new ManualClock();
  answering = new Map();
  hellos = [];
  seenBy = new Map();
  ownIp = "";
  machineAddresses = [];
  const set = new Map<string, PeerAddress>();
  const transport = {
    setPeer: (id: string, address: PeerAddress) => void set.set(id, address),
    isUp: (id: string) => answering.get(set.get(id)?.host ?? "") === id,
  } satisfies Partial<Transport>;
  const rpc: PeerRpc = {
    serve: () => {},
    call: (to) => Promise.resolve(new TextEncoder().encode(JSON.stringify({ host: seenBy.get(to) ?? "" }))),
    hello: ({ host }) => {
      hellos.push(host);
      const id = answering.get(host);
      if (id === undefined) return Promise.reject(new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer: host }));
      return Promise.resolve(nodeInfo({ id, ip: host }));
    },
    ports: () => ({ raft: PORTS.raft, repl: PORTS.repl }),
  };
  const self = { id: SELF, info: () => nodeInfo({ id: SELF, ip: ownIp }) } as Self;
  directory = new PeerDirectory({
    self: SELF,
    transport: transport as Transport,
    others: { take: () => false },
    clock,
  });
  addresses = new MemberAddresses({
    self,
    directory,
    peers: peersOver(rpc),
    host: { addresses: () => machineAddresses },
    clock,
    logger: NO_LOGGER,
  });
});

/** The correction after the check has ended. */
async function settled(member: Member, ...others: Member[]): Promise<PeerAddress | null> {
  const membership = { members: [member, ...others] };
  addresses.correction(member, membership);
  for (let i = 0; i < 5; i++) await turn();
  return addresses.correction(member, membership);
}

const observeAt = (id: string, host: string): void =>
  directory.observe(nodeInfo({ id, ip: host }), { host, named: false });

describe("MemberAddresses", () => {
  it("a member with the Ip of another live member keeps its address, but two members can swap addresses", async () => {
    answering.set("10.0.0.2", B);
    directory.observe(nodeInfo({ id: B, ip: "10.0.0.2" }));
    ownIp = "10.0.0.2";
    expect(await settled(memberAt(SELF, "10.0.0.1"), memberAt(B, "10.0.0.2"))).toBeNull();
    directory.observe(nodeInfo({ id: B, ip: "10.0.0.1" }));
    expect(await settled(memberAt(SELF, "10.0.0.1"), memberAt(B, "10.0.0.2"))).toMatchObject({ host: "10.0.0.2" });
  });

  it("the address of a disconnected member stays, wherever the member was observed", async () => {
    observeAt(B, "10.0.0.9");
    expect(await settled(memberAt(B, "10.0.0.2"))).toBeNull();
    expect(hellos).toEqual([]);
  });

  it("a working address stays even if another one is in use, so that different leaders do not alternate", async () => {
    answering.set("10.0.0.2", B).set("192.168.0.2", B);
    observeAt(B, "192.168.0.2");
    const member = memberAt(B, "10.0.0.2");
    for (let i = 0; i < 100; i++) {
      expect(await settled(member)).toBeNull();
      clock.advance(10_000);
    }
    expect(hellos.length).toBeLessThanOrEqual(1_000 / 60 + 1);
  });

  it("the address changes if the member is connected elsewhere and does not answer there", async () => {
    answering.set("10.0.0.9", B);
    observeAt(B, "10.0.0.9");
    const right = { host: "10.0.0.9", ports: PORTS };
    expect(await settled(memberAt(B, "10.0.0.2"))).toEqual(right);
    expect(await settled(memberAt(B, "10.0.0.9"))).toBeNull();
    answering.set("10.0.0.3", C);
    expect(await settled(memberAt(B, "10.0.0.3"))).toEqual(right);
  });

  it("a configured address is used without a check and stays wherever the member is reached", async () => {
    answering.set("192.168.0.2", B);
    directory.observe(nodeInfo({ id: B, ip: "node-b" }), { host: "192.168.0.2", named: true });
    clock.advance(2_000);
    directory.refresh();
    expect(directory.get(B)?.address.host).toBe("192.168.0.2");
    expect(await settled(memberAt(B, "10.0.0.2"))).toEqual({ host: "node-b", ports: PORTS });
    expect(await settled(memberAt(B, "node-b"))).toBeNull();
    expect(hellos).toEqual([]);
  });

  it("the ports that a member reports replace those in the log", async () => {
    answering.set("10.0.0.2", B);
    observeAt(B, "10.0.0.2");
    const old = { raft: 1, repl: 2, api: 3 };
    expect(await settled(memberAt(B, "10.0.0.2", old))).toEqual({ host: "10.0.0.2", ports: PORTS });
  });
});

describe("MemberAddresses of the leader itself", () => {
  it("the configured address of the leader is used", async () => {
    ownIp = "10.0.0.1";
    expect(await settled(memberAt(SELF, "127.0.0.1"))).toEqual({ host: "10.0.0.1", ports: PORTS });
    expect(await settled(memberAt(SELF, "10.0.0.1"))).toBeNull();
  });

  it("without a configured address, the one that most peers use replaces an unreachable one", async () => {
    for (const [id, host] of [
      [B, "10.0.0.2"],
      [C, "10.0.0.3"],
    ] as const) {
      answering.set(host, id);
      observeAt(id, host);
      seenBy.set(id, "10.0.0.1");
    }
    expect(await settled(memberAt(SELF, "127.0.0.1"))).toEqual({ host: "10.0.0.1", ports: PORTS });
  });

  it("the address of the leader stays while one peer uses it or no peer answers", async () => {
    const member = memberAt(SELF, "127.0.0.1");
    expect(await settled(member)).toBeNull();
    answering.set("10.0.0.2", B).set("10.0.0.3", C);
    observeAt(B, "10.0.0.2");
    observeAt(C, "10.0.0.3");
    seenBy.set(B, "10.0.0.1").set(C, "127.0.0.1");
    clock.advance(61_000);
    expect(await settled(member)).toBeNull();
  });
});

describe("the only address of the leader's machine", () => {
  beforeEach(() => {
    machineAddresses = ["10.0.0.1"];
  });

  it("is that of a single member, unless the machine gets a second one", async () => {
    for (const host of ["127.0.0.1", "10.0.0.7"])
      expect(await settled(memberAt(SELF, host))).toMatchObject({ host: "10.0.0.1" });
    machineAddresses.unshift("172.17.0.1");
    for (const host of ["127.0.0.1", "10.0.0.1"]) expect(await settled(memberAt(SELF, host))).toBeNull();
  });

  it.each([SELF, B])("replaces loopback for good, although member %s is reached there", async (id) => {
    answering.set("127.0.0.1", B);
    observeAt(B, "127.0.0.1");
    seenBy.set(B, "127.0.0.1");
    const other = memberAt(C, "10.0.0.3");
    expect(await settled(memberAt(id, "127.0.0.1"), other)).toMatchObject({ host: "10.0.0.1" });
    expect(await settled(memberAt(id, "10.0.0.1"), other)).toBeNull();
  });

  it("replaces neither the address of a NAT nor that of another machine", async () => {
    answering.set("10.0.0.2", B);
    observeAt(B, "10.0.0.2");
    seenBy.set(B, "192.0.2.1");
    const [own, other] = [memberAt(SELF, "192.0.2.1"), memberAt(B, "127.0.0.1")];
    expect(await settled(own, other)).toBeNull();
    expect(addresses.correction(other, { members: [own, other] })).toBeNull();
    expect(await settled(other, own)).toMatchObject({ host: "10.0.0.2" });
  });
});
