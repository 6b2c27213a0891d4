import { ELECTION_TIMEOUT_MS } from "./progress.ts";

/** Up to this age of its state, a node is ready and does not mark its answers. */
export const AGE_MS_MAX = 2 * ELECTION_TIMEOUT_MS;

/** A write that any node has acknowledged. */
export interface AcknowledgedWrite {
  readonly atMs: number;
  readonly logId: number;
}

/** A local read and its result. */
export interface LocalRead {
  readonly node: number;
  readonly sentMs: number;
  readonly maxStaleMs?: number | undefined;
  /** When a request was sent to which the same process replied, before this read, that it is ready. */
  readonly readyMs?: number | undefined;
  readonly result:
    | { readonly kind: "answer"; readonly logId: number; readonly stale: boolean; readonly ageMs?: number | undefined }
    | { readonly kind: "too stale" }
    | { readonly kind: "failure"; readonly reason: string; readonly isStillReady: boolean };
}

export interface FreshnessHistory {
  /** In the order of their times. */
  readonly writes: readonly AcknowledgedWrite[];
  readonly reads: readonly LocalRead[];
}

/** Numbers of local reads. */
export interface FreshnessCounts {
  readonly unmarked: number;
  readonly marked: number;
  readonly refused: number;
  readonly ready: number;
  /** Greatest age of an unmarked answer. */
  readonly oldestMs: number;
}

/** A statement that the state of a node had at most this age at that time. */
interface Claim {
  readonly what: string;
  readonly atMs: number;
  readonly ageMsMax: number;
}

/**
 * Verifies that each local answer includes every write that was acknowledged before its claimed age, and that ready nodes answer.
 * No limit needs a margin: a write is recorded after its acknowledgement, and a read before it arrives.
 * @returns the first violation of each kind at each node, with the number of such reads.
 */
export function freshnessViolations(history: FreshnessHistory): string[] {
  const found = new Map<string, string[]>();
  const add = ({ node }: LocalRead, what: string, detail: string): void => {
    const kind = `node ${node + 1}: ${what}`;
    found.set(kind, [...(found.get(kind) ?? []), detail]);
  };
  for (const read of history.reads) {
    const { result } = read;
    if (result.kind === "failure" && read.readyMs !== undefined && result.isStillReady) {
      add(read, "a ready node does not serve", `a local read failed with ${result.reason}`);
    }
    for (const claim of claims(read)) {
      const ageMs = Math.round(provenAgeMs(history, read, claim.atMs));
      if (ageMs <= claim.ageMsMax) continue;
      const expected = `expected at most ${claim.ageMsMax}`;
      add(read, claim.what, `it lacks a write that was acknowledged ${ageMs} ms earlier, ${expected}`);
    }
  }
  return [...found].map(([kind, details]) => `${kind}: ${details[0]} (${details.length} reads)`);
}

export function countFreshness(history: FreshnessHistory): FreshnessCounts {
  const { reads } = history;
  const unmarked = reads.filter(({ result }) => result.kind === "answer" && !result.stale);
  const ages = unmarked.map((read) => provenAgeMs(history, read, read.sentMs));
  return {
    unmarked: unmarked.length,
    marked: reads.filter(({ result }) => result.kind === "answer" && result.stale).length,
    refused: reads.filter(({ result }) => result.kind === "too stale").length,
    ready: reads.filter(({ readyMs }) => readyMs !== undefined).length,
    oldestMs: Math.round(ages.reduce((a, b) => Math.max(a, b), 0)),
  };
}

export function sumFreshness(all: readonly FreshnessCounts[]): FreshnessCounts {
  const sum = (name: keyof FreshnessCounts): number => all.reduce((total, counts) => total + counts[name], 0);
  const oldestMs = Math.max(0, ...all.map((counts) => counts.oldestMs));
  return { unmarked: sum("unmarked"), marked: sum("marked"), refused: sum("refused"), ready: sum("ready"), oldestMs };
}

function claims({ result, sentMs, readyMs, maxStaleMs }: LocalRead): Claim[] {
  if (result.kind !== "answer") return [];
  const all = [
    { what: "an unmarked answer is too old", atMs: sentMs, ageMsMax: result.stale ? undefined : AGE_MS_MAX },
    { what: "an answer is older than maxStaleMs", atMs: sentMs, ageMsMax: maxStaleMs },
    { what: "an answer is older than its ageMs", atMs: sentMs, ageMsMax: result.ageMs },
    { what: "the state of a ready node is too old", atMs: readyMs, ageMsMax: AGE_MS_MAX },
  ];
  return all.filter((claim): claim is Claim => claim.atMs !== undefined && claim.ageMsMax !== undefined);
}

/** Time from the first write that an answer lacks until a moment; 0 if it lacks none that was acknowledged before. */
function provenAgeMs({ writes }: FreshnessHistory, { result }: LocalRead, atMs: number): number {
  const missing = writes.find(({ logId }) => result.kind === "answer" && logId > result.logId);
  return Math.max(0, atMs - (missing?.atMs ?? atMs));
}
