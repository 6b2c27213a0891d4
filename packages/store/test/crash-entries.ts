import { type Command, ENTRY_KIND, type LogEntry } from "@dister/types";
import { encodeCommand } from "../src/index.ts";

/** Number of entries by which a restored snapshot is ahead. */
export const FURTHER = 30;

/** The entry at an index, equal in every process. */
export function crashEntry(index: number): LogEntry {
  const stamped = {
    requestId: `r${index}`,
    timeMs: index,
    wallMs: 1_790_000_000_000 + index,
    command: commandAt(index),
  };
  return { index, term: 1, r: 0, kind: ENTRY_KIND.command, payload: encodeCommand(stamped) };
}

function commandAt(index: number): Command {
  if (index % 50 === 1) {
    const node = { id: "a", host: "h", port: index, weight: 1, checks: [{ type: "tcp" as const }] };
    return { type: "serviceSet", services: [{ name: "s", instances: [node] }] };
  }
  // Blocks of keys are divided, and values move between their block and a row of their own.
  const value = String(index).repeat(index % 7 === 0 ? 600 : 40);
  // Some entries take several turns of the event loop.
  const many = Array.from({ length: index % 40 === 0 ? 1_200 : 0 }, (_, at) => [`many ${at}`, `${index}`] as const);
  return { type: "kvSet", pairs: [["last", String(index)], [`key ${index % 100}`, value], ...many] };
}

/** Index of the last entry up to `index` that wrote the key "last". */
export function lastWrittenAt(index: number): number {
  return index % 50 === 1 ? index - 1 : index;
}
