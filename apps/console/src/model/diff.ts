export interface DiffLine {
  readonly sign: " " | "-" | "+";
  readonly text: string;
}

/** Lines within which a common line is searched. It bounds the time; a difference is correct, but not always the shortest. */
const LOOKAHEAD = 50;
const CONTEXT = 2;

/** Returns the changed lines with their context; `⋯` replaces all others. */
export function diffLines(before: readonly string[], after: readonly string[]): DiffLine[] {
  const lines: DiffLine[] = [];
  for (let i = 0, j = 0; i < before.length || j < after.length; ) {
    if (before[i] === after[j]) {
      lines.push({ sign: " ", text: before[i++]! });
      j++;
      continue;
    }
    const [removed, added] = untilCommon(before.slice(i, i + LOOKAHEAD), after.slice(j, j + LOOKAHEAD));
    for (let n = 0; n < removed; n++) lines.push({ sign: "-", text: before[i++]! });
    for (let n = 0; n < added; n++) lines.push({ sign: "+", text: after[j++]! });
  }
  const isShown = (at: number) =>
    lines.slice(Math.max(0, at - CONTEXT), at + CONTEXT + 1).some(({ sign }) => sign !== " ");
  return lines.flatMap((line, at): DiffLine[] => {
    if (isShown(at)) return [line];
    return at === 0 || isShown(at - 1) ? [{ sign: " ", text: "⋯" }] : [];
  });
}

function untilCommon(before: readonly string[], after: readonly string[]): [removed: number, added: number] {
  let best: [number, number] = [before.length, after.length];
  for (const [removed, line] of before.entries()) {
    const added = after.indexOf(line);
    if (added >= 0 && removed + added < best[0] + best[1]) best = [removed, added];
  }
  return best;
}
