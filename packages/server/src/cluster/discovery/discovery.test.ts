import { ManualClock } from "@dister/testing";
import { DisterError, NO_LOGGER, type PeerAddress, type PeerRpc, ROLE, type Transport } from "@dister/types";
import { beforeEach, describe, expect, it } from "vitest";
import { nodeInfo } from "../../../test/node-info.ts";
import { peersOver } from "../../../test/peers-over.ts";
import type { Self } from "../identity/self.ts";
import { Discovery, type DiscoveryParts } from "./discovery.ts";
import type { HelloAddress } from "./peer-address.ts";
import { PeerDirectory } from "./peer-directory.ts";

const SELF = "00000000000000AA";
const PORTS = { raft: 5_166, repl: 5_167, api: 5_168 };
const MISSING = {
  id: "00000000000000BB",
  name: "b",
  role: ROLE.server,
  voter: true,
  address: { host: "10.9.0.1", ports: PORTS },
};

let clock: ManualClock;
let directory: PeerDirectory;
let cluster: string;
/** Node id that answers at `host:raftPort`. */
let answering: Map<string, string>;
let asked: string[];
let names: Map<string, readonly string[]>;

beforeEach(() => {
  clock = new ManualClock();
  cluster = "";
  answering = new Map();
  asked = [];
  names = new Map();
});

function discover(
  options: { peers?: HelloAddress[]; scan?: boolean; hasCluster?: () => boolean },
  member?: DiscoveryParts["member"],
): Discovery {
  const set = new Map<string, PeerAddress>();
  const transport = {
    setPeer: (id: string, address: PeerAddress) => void set.set(id, address),
    isUp: (id: string) => answering.get(`${set.get(id)?.host}:${set.get(id)?.ports.raft}`) === id,
  } as Transport;
  const rpc: PeerRpc = {
    serve: () => {},
    call: () => Promise.reject(new Error("unexpected call")),
    hello: ({ host, raftPort }) => {
      asked.push(`${host}:${raftPort}`);
      const id = answering.get(`${host}:${raftPort}`);
      if (id === "refuses")
        return Promise.reject(new DisterError("DISTER_ERR_HANDSHAKE", { peer: host, reason: "no" }));
      if (id === undefined) return Promise.reject(new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer: host }));
      return Promise.resolve(nodeInfo({ id, ip: host, ports: PORTS }));
    },
    ports: () => ({ raft: PORTS.raft, repl: PORTS.repl }),
  };
  const self = {
    id: SELF,
    get cluster() {
      return cluster;
    },
    info: () => nodeInfo({ id: SELF, ports: PORTS }),
  } as Self;
  const network = {
    lookup: (name: string) => Promise.resolve(names.get(name) ?? []),
    interfaces: () => [{ address: "10.0.0.1", prefixLength: 28, internal: false }],
  };
  directory = new PeerDirectory({ self: SELF, transport, others: { take: () => false }, clock });
  const parts = {
    self,
    directory,
    peers: peersOver(rpc),
    network,
    clock,
    logger: NO_LOGGER,
    ...(member && { member }),
  };
  return new Discovery(parts, { peers: [], scan: false, ...options });
}

const wait = (forMs: number): Promise<void> => clock.pass(forMs, 20);

describe("Discovery", () => {
  it("the first search is complete after every address of every name was tried", async () => {
    names.set("nodes", ["10.1.0.1", "10.1.0.2"]);
    answering.set("10.1.0.2:4166", "B");
    const discovery = discover({ peers: [{ host: "nodes", raftPort: 4166 }] });
    expect(discovery.searching).toBe("searching for other servers");
    discovery.start();
    await wait(400);
    expect(discovery.searching).toBeNull();
    expect(new Set(asked)).toEqual(new Set(["10.1.0.1:4166", "10.1.0.2:4166"]));
    expect(directory.all().map(({ info }) => info.id)).toEqual(["B"]);
    discovery.stop();
    await wait(100);
    expect(clock.pending).toBe(0);
  });

  it("a node without peers and without a scan sends nothing", async () => {
    const discovery = discover({});
    discovery.start();
    await wait(10_000);
    expect(discovery.searching).toBeNull();
    expect(asked).toEqual([]);
    discovery.stop();
  });

  it("a scan contacts the neighbors at the configured Raft port and completes the first search", async () => {
    answering.set("10.0.0.9:5166", "B");
    const discovery = discover({ scan: true });
    discovery.start();
    expect(discovery.searching).toBe("searching for other servers");
    await wait(1_000);
    expect(discovery.searching).toBeNull();
    expect(asked).toHaveLength(13);
    expect(asked.every((address) => /^10\.0\.0\.\d+:5166$/.test(address))).toBe(true);
    expect(directory.all().map(({ info }) => info.id)).toEqual(["B"]);
    discovery.stop();
  });

  it("a scan of a client node ends when it has found its cluster", async () => {
    let found = false;
    const discovery = discover({ scan: true, hasCluster: () => found });
    discovery.start();
    await wait(100);
    found = true;
    await wait(200);
    const before = asked.length;
    await wait(200_000);
    expect([before < 13, asked.length]).toEqual([true, before]);
    discovery.stop();
  });

  it("a scan ends when the node becomes a follower that reaches all members", async () => {
    const discovery = discover({ scan: true });
    discovery.start();
    await wait(100);
    cluster = "C1";
    await wait(200);
    const before = asked.length;
    expect(before).toBeLessThan(13);
    await wait(200_000);
    expect(asked).toHaveLength(before);
    discovery.stop();
    const again = discover({ scan: true });
    again.start();
    await wait(10_000);
    expect(asked).toHaveLength(before);
    again.stop();
  });

  it.each([
    ["the leader", { isLeader: () => true, members: () => [] }],
    ["a member that misses another member", { isLeader: () => false, members: () => [MISSING] }],
  ])("%s goes on scanning, at five addresses a second with a minute between the rounds", async (_who, member) => {
    cluster = "C1";
    const discovery = discover({ scan: true }, member);
    discovery.start();
    await wait(200_000);
    expect(asked.filter((address) => address === "10.0.0.9:5166")).toHaveLength(4);
    discovery.stop();
  });

  it("a repeated search tries the names and addresses that had failed, without their backoff", async () => {
    const discovery = discover({
      peers: [
        { host: "nodes", raftPort: 4166 },
        { host: "10.1.0.3", raftPort: 4166 },
      ],
    });
    discovery.start();
    await wait(20_000);
    names.set("nodes", ["10.1.0.2"]);
    answering.set("10.1.0.2:4166", "B");
    answering.set("10.1.0.3:4166", "C");
    discovery.searchAgain();
    while (discovery.searching !== null) await wait(20);
    expect(
      directory
        .all()
        .map(({ info }) => info.id)
        .sort(),
    ).toEqual(["B", "C"]);
    discovery.stop();
  });

  it("a configured peer that refuses the handshake is reported until it accepts", async () => {
    answering.set("10.1.0.2:4166", "refuses");
    const discovery = discover({ peers: [{ host: "10.1.0.2", raftPort: 4166 }] });
    discovery.start();
    await wait(200);
    expect(discovery.refusal).toMatch(/^the handshake with 10.1.0.2:4166 fails .* the same Group, Secret/);
    answering.set("10.1.0.2:4166", "B");
    await wait(2_000);
    expect(discovery.refusal).toBeNull();
    discovery.stop();
  });
});
