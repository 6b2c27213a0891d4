import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { type LogTuning, NodeFileSystem, openLog } from "@dister/log";
import type { CompactionOptions } from "@dister/raft";
import { RaftNode } from "@dister/raft/internal";
import { encodeCommand, openStore } from "@dister/store";
import { MemoryNetwork } from "@dister/testing";
import { until } from "@dister/testing/internal";
import { type CommandOutcome, NO_LOGGER, type NodeInfo } from "@dister/types";
import { membershipOf } from "@dister/types/internal";
import { systemClock as clock, systemRng as rng } from "@dister/types/system";

/** Disk usage of a node in bytes. */
export interface DiskUsage {
  readonly writes: number;
  readonly log: number;
  readonly logFiles: number;
  readonly database: number;
  readonly writeAheadLog: number;
}

interface OverwriteOptions {
  readonly directory: string;
  readonly keys: number;
  readonly pairsPerEntry: number;
  readonly entries: number;
  /** Entries between two measurements. */
  readonly measureEvery: number;
  readonly log?: Partial<LogTuning>;
  readonly compaction?: Partial<CompactionOptions>;
}

const ID = "00000000000000A1";
const PORTS = { raft: 1, repl: 2, api: 3 };
const VALUE_BYTES = 100;
/** Concurrent proposals. */
const WINDOW = 64;

/** Overwrites the same keys on one node with a real log and database, and yields its disk usage. */
export async function* overwrite(options: OverwriteOptions): AsyncGenerator<DiskUsage> {
  const { directory, entries, measureEvery } = options;
  const database = join(directory, "state.db");
  const log = await openLog({
    directory: join(directory, "log"),
    identity: { group: "g", nodeId: ID, clusterId: "00000000000000CC" },
    ...options.log,
    fileSystem: new NodeFileSystem(),
    logger: NO_LOGGER,
  });
  const store = await openStore({ path: database, logger: NO_LOGGER });
  const info: NodeInfo = {
    name: "a",
    group: "g",
    id: ID,
    ip: "127.0.0.1",
    status: 1,
    role: 0,
    raft: 0,
    logid: 0,
    serviceid: 0,
    version: "0",
    stateVersion: 1,
    boot: "",
    ports: PORTS,
    cluster: "00000000000000CC",
  };
  const transport = new MemoryNetwork({ clock, rng }).join(() => info);
  const address = { host: "127.0.0.1", ports: PORTS };
  const raft = await RaftNode.start<CommandOutcome>(
    { log, stateMachine: store, transport, clock, rng, logger: NO_LOGGER },
    {
      id: ID,
      bootstrapMembership: membershipOf([{ id: ID, name: "a", role: 0, voter: true, address }]),
      ...(options.compaction === undefined ? {} : { compaction: options.compaction }),
    },
  );
  try {
    await until(async () => raft.status().role === "leader");
    for (let entry = 0; entry < entries;) {
      const end = Math.min(entries, entry + measureEvery);
      while (entry < end) {
        const count = Math.min(WINDOW, end - entry);
        await Promise.all(Array.from({ length: count }, (_, at) => raft.propose(commandOf(options, entry + at))));
        entry += count;
      }
      yield { writes: entry * options.pairsPerEntry, ...diskUse(directory, database) };
    }
  } finally {
    await raft.stop();
    await transport.close();
    await log.close();
    await store.close();
  }
}

function commandOf({ keys, pairsPerEntry }: OverwriteOptions, entry: number): Uint8Array {
  const pairs = Array.from({ length: pairsPerEntry }, (_, at): [string, string] => {
    const write = entry * pairsPerEntry + at;
    return [`key${String(write % keys).padStart(7, "0")}`, String(write).padStart(VALUE_BYTES, "0")];
  });
  return encodeCommand({
    requestId: `request ${entry}`,
    timeMs: 1_000 + entry,
    wallMs: 0,
    command: { type: "kvSet", pairs },
  });
}

function diskUse(directory: string, database: string): Omit<DiskUsage, "writes"> {
  const files = readdirSync(join(directory, "log"));
  const bytes = (path: string): number => statSync(path, { throwIfNoEntry: false })?.size ?? 0;
  return {
    log: files.reduce((sum, name) => sum + bytes(join(directory, "log", name)), 0),
    logFiles: files.length,
    database: bytes(database),
    writeAheadLog: bytes(`${database}-wal`),
  };
}
