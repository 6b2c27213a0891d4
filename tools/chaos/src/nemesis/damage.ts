import { closeSync, existsSync, fdatasyncSync, openSync, readSync, writeSync } from "node:fs";
import { join } from "node:path";
import { sleep } from "@dister/types/internal/timers";
import { systemClock } from "@dister/types/system";
import type { Chance } from "../chance.ts";
import type { Cluster } from "../cluster.ts";
import type { ClusterNode } from "../cluster-node.ts";
import type { Ended } from "../daemon.ts";
import { waitFor } from "../wait-for.ts";
import { type LogLayout, newestLogLayout } from "./log-layout.ts";
import type { Nemesis, NemesisContext } from "./nemesis.ts";

/**
 * Allowed behavior of a node with a damaged log: `refuse` to start (DISTER_ERR_LOG_CORRUPT), `start` and get the entries from
 * other nodes without voting before that, or `either`.
 */
const DAMAGED_MAY = "either" as "refuse" | "start" | "either";
/** Error of a daemon with a damaged log. It exits with 65 at its start, with 1 later. */
const REPORTS_DAMAGE = /the log is damaged/;
/** A start may take long on a busy machine. */
const START_MS = 30_000;
const INTACT_MS = 10_000;
const SECTOR_BYTES = 512;

/** Original bytes of a file. */
interface Original {
  readonly path: string;
  readonly offset: number;
  readonly bytes: Buffer;
}

/** Nodes of each cluster that may still be damaged. A cluster survives only the damage of a minority. */
const damaged = new WeakMap<Cluster, Set<ClusterNode>>();

/** Ends a node, changes bytes of its log, and starts it. If the node refuses to start, the bytes are restored. */
export const damage: Nemesis = {
  name: "damage",
  unavailable: ({ minority }) => (minority === 0 ? "it needs a majority of intact nodes" : undefined),

  async act({ cluster, chance, signal, report }: NemesisContext): Promise<string | undefined> {
    const already = damaged.get(cluster) ?? new Set<ClusterNode>();
    damaged.set(cluster, already);
    for (const node of [...already]) if (await cluster.isIntact(node)) already.delete(node);
    if (already.size >= cluster.minority) return undefined;
    const node = chance.one(cluster.nodes.filter(({ daemon, isClaimed }) => daemon !== undefined && !isClaimed));
    if (node === undefined || !node.claim()) return undefined;
    already.add(node);
    const undo = node.expectExit(isDamaged);
    try {
      await node.end(chance.is(0.5) ? "SIGKILL" : "SIGTERM");
      const layout = newestLogLayout(join(node.dataDirectory, "log"));
      if (layout === undefined) return undefined;
      const { what, originals } = damageLog(layout, chance);
      await sleep(systemClock, chance.magnitude(20, 1_000), signal);
      const refused = await refusesToStart(node, cluster);
      // A node repairs damaged items from its own records.
      if (!refused && DAMAGED_MAY === "refuse" && what !== "items") report(`${node.name} started with ${what}`);
      if (refused && DAMAGED_MAY === "start") report(`${node.name} refused to start with ${what}`);
      if (!refused) return `${what}, started`;
      for (const original of originals) restore(original);
      return `${what}, refused`;
    } finally {
      node.start();
      // The recovery at the end of a phase waits for all nodes anyway.
      if (await waitFor(() => cluster.isIntact(node), INTACT_MS, signal)) already.delete(node);
      undo();
      node.release();
    }
  },
};

function isDamaged({ code, stderr }: Ended): boolean {
  return (code === 1 || code === 65) && REPORTS_DAMAGE.test(stderr);
}

/** Damages the log in one of three ways. */
function damageLog(layout: LogLayout, chance: Chance): { what: string; originals: Original[] } {
  const what = chance.one(["flipped bits", "flipped bits", "zeroed sector", "items"] as const);
  const originals: Original[] = [];
  if (what === "zeroed sector") {
    // Only durable records: a zeroed sector in the last batch is a torn write according to the documentation.
    const first = Math.ceil(layout.records.from / SECTOR_BYTES);
    const last = Math.floor(layout.syncedEnd / SECTOR_BYTES) - 1;
    const offset = chance.integer(first, Math.max(first, last)) * SECTOR_BYTES;
    originals.push(change(layout.path, offset, Buffer.alloc(SECTOR_BYTES)));
    return { what, originals };
  }
  const range = what === "items" ? layout.items : layout.records;
  for (let i = chance.integer(1, 6); i > 0; i--) {
    const offset = chance.integer(range.from, range.to - 1);
    const flipped = readAt(layout.path, offset, 1);
    flipped[0]! ^= 1 << chance.integer(0, 7);
    originals.push(change(layout.path, offset, flipped));
  }
  // Restores in reverse order, because a byte may have changed twice.
  return { what, originals: originals.reverse() };
}

function change(path: string, offset: number, bytes: Buffer): Original {
  const original = { path, offset, bytes: readAt(path, offset, bytes.length) };
  restore({ path, offset, bytes });
  return original;
}

function readAt(path: string, offset: number, length: number): Buffer {
  const file = openSync(path, "r");
  const bytes = Buffer.alloc(length);
  readSync(file, bytes, 0, length, offset);
  closeSync(file);
  return bytes;
}

function restore({ path, offset, bytes }: Original): void {
  if (!existsSync(path)) return;
  const file = openSync(path, "r+");
  writeSync(file, bytes, 0, bytes.length, offset);
  fdatasyncSync(file);
  closeSync(file);
}

/** Starts the node; returns true if the process ends before its API responds. */
async function refusesToStart(node: ClusterNode, { api }: Cluster): Promise<boolean> {
  const daemon = node.start();
  const live = { method: "GET", path: "/health/live", timeoutMs: 500 } as const;
  await waitFor(async () => daemon.isOver || (await api.call(node.position, live)).outcome === "ok", START_MS);
  return daemon.isOver;
}
