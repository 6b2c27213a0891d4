import { createHash } from "node:crypto";
import {
  type Command,
  ENTRY_KIND,
  type LogEntry,
  type Membership,
  NO_LOGGER,
  type SnapshotSink,
  type SnapshotSource,
  type StateMachine,
} from "@dister/types";
import { encodeMembership } from "@dister/types/internal";
import { expect, onTestFinished } from "vitest";
import { encodeCommand, openStore, type Store } from "../src/index.ts";
import { openForWriting } from "../src/sqlite/database.ts";

export const TIME_MS = 1_000_000_000;
/** Difference between the wall clock and log time. */
export const WALL_OFFSET_MS = 1_790_000_000_000;

/** Opens a store without a logger and closes it at the end of the test. */
export async function open(path = ":memory:"): Promise<Store> {
  const store = await openStore({ path, logger: NO_LOGGER });
  onTestFinished(() => store.close());
  return store;
}

/** An entry with a command and by default a unique request id. */
export function commandEntry(
  index: number,
  command: Command,
  given: { requestId?: string; timeMs?: number; r?: number } = {},
): LogEntry {
  const { requestId = `r${index}`, timeMs = TIME_MS, r = index % 10_000 } = given;
  return {
    index,
    term: 1,
    r,
    kind: ENTRY_KIND.command,
    payload: encodeCommand({ requestId, timeMs, wallMs: timeMs + WALL_OFFSET_MS, command }),
  };
}

/** An entry that sets pairs. */
export function setEntry(index: number, ...pairs: (readonly [string, string])[]): LogEntry {
  return commandEntry(index, { type: "kvSet", pairs });
}

export function membershipEntry(index: number, membership: Membership): LogEntry {
  return { index, term: 1, r: 0, kind: ENTRY_KIND.membership, payload: encodeMembership(membership) };
}

/** Reads all chunks of a snapshot. */
export async function drain(source: SnapshotSource): Promise<Buffer[]> {
  try {
    const chunks: Buffer[] = [];
    for await (const chunk of source.chunks) chunks.push(Buffer.from(chunk));
    return chunks;
  } finally {
    source.close();
  }
}

/** Restores the state of one state machine in another. */
export async function transfer(from: StateMachine, to: StateMachine): Promise<void> {
  const source = await from.snapshot();
  const sink = await to.restore(source.position, source.membership);
  await writeAll(sink, await drain(source));
}

/** Writes all chunks and commits them. */
export async function writeAll(sink: SnapshotSink, chunks: readonly Uint8Array[]): Promise<void> {
  for (const chunk of chunks) await sink.write(chunk);
  await sink.commit();
}

export function sameBytes(got: readonly Uint8Array[], expected: readonly Uint8Array[], what: string): void {
  const hashes = (chunks: readonly Uint8Array[]) =>
    chunks.map((chunk) => createHash("sha256").update(chunk).digest("hex"));
  expect(hashes(got), what).toEqual(hashes(expected));
}

/** Incompressible text that depends only on the seed. */
export function textOf(seed: number, length: number): string {
  let text = "";
  for (let part = 0; text.length < length; part++) {
    text += createHash("sha256").update(`${seed} ${part}`).digest("hex");
  }
  return text.slice(0, length);
}

/** Starts a read transaction, as an operator's sqlite3 shell can. The write-ahead log retains every commit until it is closed. */
export function openReader(path: string): { close(): void } {
  return openForWriting(path).exec("BEGIN; SELECT * FROM head");
}
