import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type DiskLog, NodeFileSystem, openLog } from "@dister/log";
import { RaftNode } from "@dister/raft/internal";
import { encodeCommand, openStore, type Store, stateHash } from "@dister/store";
import { reservePorts, until } from "@dister/testing/internal";
import { type CommandOutcome, type Membership, NO_LOGGER, type NodeInfo } from "@dister/types";
import { membershipOf } from "@dister/types/internal";
import { systemClock as clock, systemRng as rng } from "@dister/types/system";
import { TcpPeers } from "@dister/wire";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

/** The components of a node below its API, with small log files, so that the log is compacted often. */
interface Part {
  readonly id: string;
  readonly peers: TcpPeers;
  readonly log: DiskLog;
  readonly store: Store;
  readonly raft: RaftNode<CommandOutcome>;
  /** The errors with which the node has stopped itself. */
  readonly fatal: readonly unknown[];
  close(): Promise<void>;
}

const ids = ["00000000000000A1", "00000000000000B2", "00000000000000C3"];
const cluster = "00000000000000CC";
let directory: string;
let ports: number[];
const running = new Map<string, Part>();

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), "dister-snapshot-"));
  ports = await reservePorts(6);
});
afterEach(async () => {
  await Promise.all([...running.values()].map((part) => part.close()));
  rmSync(directory, { recursive: true, force: true });
});

function portsOf(id: string) {
  const at = ids.indexOf(id);
  return { raft: ports[2 * at]!, repl: ports[2 * at + 1]!, api: 1 };
}

function membership(): Membership {
  const member = (id: string) => {
    return { id, name: id, role: 0 as const, voter: true, address: { host: "127.0.0.1", ports: portsOf(id) } };
  };
  return membershipOf(ids.map(member));
}

async function start(id: string): Promise<Part> {
  const info: NodeInfo = {
    name: id,
    group: "g",
    id,
    ip: "127.0.0.1",
    status: 1,
    role: 0,
    raft: 0,
    logid: 0,
    serviceid: 0,
    version: "0",
    ports: portsOf(id),
    cluster,
    stateVersion: 1,
    boot: id,
  };
  const options = { host: "127.0.0.1", ports: portsOf(id), group: "g", self: () => info };
  const peers = await TcpPeers.listen({ ...options, clock, rng, logger: NO_LOGGER });
  const log = await openLog({
    directory: join(directory, id),
    identity: { group: "g", nodeId: id, clusterId: cluster },
    entriesPerFile: 50,
    preallocateBytes: 64 * 1024,
    fileSystem: new NodeFileSystem(),
    logger: NO_LOGGER,
  });
  const store = await openStore({ path: join(directory, `${id}.db`), logger: NO_LOGGER });
  const fatal: unknown[] = [];
  const raft = await RaftNode.start<CommandOutcome>(
    { log, stateMachine: store, transport: peers, clock, rng, logger: NO_LOGGER },
    {
      id,
      bootstrapMembership: membership(),
      compaction: { checkpointEntries: 20, keepEntries: 10 },
      onFatal: (error) => void fatal.push(error),
    },
  );
  const close = async (): Promise<void> => {
    running.delete(id);
    await raft.stop();
    await peers.close();
    await log.close();
    await store.close();
  };
  const part = { id, peers, log, store, raft, fatal, close };
  running.set(id, part);
  return part;
}

async function leader(): Promise<Part> {
  let found: Part | undefined;
  await until(async () => {
    found = [...running.values()].find(({ raft }) => raft.status().role === "leader");
    return found !== undefined;
  });
  return found!;
}

let written = 0;
async function write(count: number): Promise<void> {
  const { raft } = await leader();
  for (let i = 0; i < count; i++, written++) {
    const command = {
      type: "kvSet" as const,
      pairs: [[`key${written}`, "v".repeat(written % 300)] as [string, string]],
    };
    await raft.propose(encodeCommand({ requestId: `r${written}`, timeMs: 1_000 + written, wallMs: 0, command }));
  }
}

describe("a server whose next entry is compacted", () => {
  it.each([
    ["was stopped", 30],
    ["is new", 0],
  ])("because it %s receives a snapshot over TCP, and continues after a restart", async (_why, before) => {
    const late = ids[2]!;
    await Promise.all(ids.filter((id) => before > 0 || id !== late).map(start));
    await write(before);
    if (before > 0) await until(async () => running.get(late)!.store.applied().index >= before);
    await running.get(late)?.close();
    await write(400);
    await until(async () => (await leader()).log.firstIndex() > before + 10);

    const back = await start(late);
    const lead = await leader();
    await until(async () => back.store.applied().index === lead.raft.status().lastIndex);
    expect(back.store.restoredFrom().index).toBeGreaterThan(before);
    expect(back.log.firstIndex()).toBeGreaterThan(before + 1);
    await write(60);
    // The third node can be the one that is behind.
    const isCurrent = ({ store }: Part): boolean => store.applied().index === lead.raft.status().lastIndex;
    await until(async () => [...running.values()].every(isCurrent));
    const hashes = await Promise.all([...running.values()].map(({ store }) => stateHash(store)));
    expect(new Set(hashes).size).toBe(1);

    await back.close();
    const again = await start(late);
    await until(async () => again.store.applied().index === lead.raft.status().lastIndex);
    expect(again.store.kv(`key${written - 1}`)?.value).toBe("v".repeat((written - 1) % 300));
  });

  it("stops itself if it cannot replace its database, and catches up after a restart", async () => {
    const late = ids[2]!;
    await Promise.all(ids.slice(0, 2).map(start));
    await write(400);
    await until(async () => (await leader()).log.firstIndex() > 10);

    // The store refuses to replace a database whose write-ahead log remains, as it does while another program has it open.
    const obstacle = join(directory, `${late}.db-wal`);
    const back = await start(late);
    mkdirSync(obstacle);
    await until(() => back.fatal.length > 0);
    expect(back.fatal).toMatchObject([{ code: "DISTER_ERR_STOPPED", cause: { code: "DISTER_ERR_DISK" } }]);

    await back.close();
    rmSync(obstacle, { recursive: true });
    const again = await start(late);
    await until(async () => again.store.applied().index === (await leader()).raft.status().lastIndex);
    expect(again.store.kv(`key${written - 1}`)?.value).toBe("v".repeat((written - 1) % 300));
  });
});
