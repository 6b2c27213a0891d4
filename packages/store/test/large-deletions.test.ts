import { SeededRng } from "@dister/testing";
import { sampleOf } from "@dister/testing/internal";
import { type ChangeEvent, LIMITS } from "@dister/types";
import { expect, test } from "vitest";
import { Ledger } from "../src/core/ledger.ts";
import { ChangeHistory } from "../src/history/change-history.ts";
import { KeyVersions } from "../src/keys/key-versions.ts";

const pick = <T>(rng: SeededRng, items: readonly T[]): T => items[Math.floor(rng.next() * items.length)]!;
const record = (key: string, value: string) => ({ key, value, createIndex: 1, modifyIndex: 1, version: 1 });

test.each(sampleOf([1, 2, 3]))(
  "every deletion is in the history or in a gap, within the memory limit (seed %i)",
  { tags: "slow" },
  (seed) => {
    const rng = new SeededRng(seed);
    const history = new ChangeHistory();
    const all: Extract<ChangeEvent, { type: "kv" }>[] = [];
    for (let logId = 1; logId <= 40; logId++) {
      const [length, chars] = pick(rng, [
        [1, 1],
        [20, 1_000_000],
        [10_000, 0],
      ] as const);
      const value = "x".repeat(chars);
      const keys = Array.from({ length }, (_, at) => `${pick(rng, ["a", "c/d", "é"])}/${logId}/${at}`);
      const events = keys.map(
        (key) => ({ type: "kv", logId, key, record: null, previous: record(key, value) }) as const,
      );
      all.push(...events);
      history.add(events, logId);
      expect(history.since(logId - 1, 1), "a current watch gets them all").toMatchObject({ events: { length } });
    }
    const kept = history.parts().flat();
    const keys = new Set(kept.map((event) => event.type === "kv" && event.key));
    const gaps = new Map(kept.filter((event) => event.type === "gap").map(({ logId, ranges }) => [logId, ranges]));
    const lost = all.filter(({ key }) => !keys.has(key));
    expect(lost.length).toBeGreaterThan(0);
    expect(lost.find(({ key, logId }) => !gaps.get(logId)?.some(([a, b]) => a <= key && key <= b))).toBeUndefined();
    expect(history.oldest).toBe(0);
    expect(JSON.stringify(kept).length).toBeLessThan(LIMITS.changesRetainedBytesMax);
  },
);

test.each(sampleOf([1, 2, 3]))(
  "a member that restarts displaces the same versions as one that runs on (seed %i)",
  (seed) => {
    const rng = new SeededRng(seed);
    const keys = Array.from({ length: 200 }, (_, at) => `k${at}`);
    const values = [0, 100_000, 400_000].map((length) => "x".repeat(length));
    const existing = new Set<string>();
    const live = new KeyVersions(new Ledger());
    for (let index = 1; index <= 100; index++) {
      const restarted = new KeyVersions(new Ledger());
      for (const row of [...live.rows.frozen()].reverse()) restarted.restore(row);
      restarted.restored((key) => !existing.has(key));
      for (let left = pick(rng, [1, 5, 40]); left > 0; left--) {
        const old = { ...record(pick(rng, keys), pick(rng, values)), owner: pick(rng, ["a", "b", "c"]) };
        const exists = existing.delete(old.key);
        if (!exists || pick(rng, [true, false])) existing.add(old.key);
        for (const versions of [live, restarted]) {
          if (exists) versions.add(old, index, 0);
          versions.setDeleted(old.key, !existing.has(old.key));
        }
      }
      const indexes = (versions: KeyVersions) => keys.map((key) => versions.of(key).map((one) => one.untilIndex));
      expect(indexes(restarted)).toEqual(indexes(live));
    }
  },
);
