// The editor turns all line ends into line feeds. This file gives an edited text the line ends of the value that it replaces.

import { diff } from "@codemirror/merge";

const LINE_END = /\r\n?|\n/g;
/** After this many milliseconds, the rest of the comparison is less exact. */
const DIFF_TIMEOUT_MS = 2_000;

/** Each line end that the user has not changed stays as in `stored`. A new line end is like the next one of `stored`, or its last. */
export function withLineEnds(edited: string, stored: string): string {
  const ends = Array.from(stored.matchAll(LINE_END), ([end]) => end);
  if (new Set(ends).size <= 1) return edited.replace(LINE_END, ends[0] ?? "\n");
  const [before, after] = [stored.replace(LINE_END, "\n"), edited.replace(LINE_END, "\n")];
  let passedCount = 0;
  let position = 0;
  let result = "";
  const copyUnchanged = (to?: number): string => after.slice(position, to).replaceAll("\n", () => ends[passedCount++]!);
  for (const { fromA, toA, fromB, toB } of diff(before, after, { timeout: DIFF_TIMEOUT_MS })) {
    result += copyUnchanged(fromB);
    result += after.slice(fromB, toB).replaceAll("\n", ends[passedCount] ?? ends.at(-1)!);
    passedCount += before.slice(fromA, toA).split("\n").length - 1;
    position = toB;
  }
  return result + copyUnchanged();
}
