import { ManualClock } from "@dister/testing";
import type { LogFields, Logger } from "@dister/types";
import { beforeEach, expect, it } from "vitest";
import { SlownessMonitor } from "./slowness-monitor.ts";

let clock: ManualClock;
let lines: [string, LogFields | undefined][];
let monitor: SlownessMonitor;
const disk = { waitingMs: 0 };

beforeEach(() => {
  clock = new ManualClock();
  lines = [];
  const line = (message: string, fields?: LogFields): void => void lines.push([message, fields]);
  const logger: Logger = { debug: line, info: line, warn: line, error: line };
  monitor = new SlownessMonitor({ clock, logger });
  disk.waitingMs = 0;
});

it("nothing is logged for a fast disk and a responsive event loop", () => {
  monitor.start({ log: disk, freshness: () => undefined });
  for (let i = 0; i < 1_000; i++) monitor.stored({ durationMs: 5, entryCount: 1 });
  clock.advance(60_000);
  expect(lines).toEqual([]);
  monitor.stop();
  expect(clock.pending).toBe(0);
});

it("slow log writes are logged once in ten seconds, with the number of omitted ones", () => {
  for (let i = 0; i < 500; i++) monitor.stored({ durationMs: 150, entryCount: 2 });
  expect(lines).toEqual([["log write was slow", { durationMs: 150, entryCount: 2, thresholdMs: 100, omitted: 0 }]]);
  clock.advance(10_000);
  monitor.stored({ durationMs: 100, entryCount: 1 });
  expect(lines[1]?.[1]).toEqual({ durationMs: 100, entryCount: 1, thresholdMs: 100, omitted: 499 });
});

it("a stalled log write is logged before it completes, and again every ten seconds", () => {
  monitor.start({ log: disk, freshness: () => undefined });
  disk.waitingMs = 1_500;
  clock.advance(35_000);
  expect(lines.map(([message]) => message)).toEqual(Array.from({ length: 4 }, () => "log write stalled"));
});

it("an event loop stall is measured, and logged with its duration", () => {
  const late = new (class extends ManualClock {
    skippedMs = 0;
    override nowMs(): number {
      return super.nowMs() + this.skippedMs;
    }
  })();
  const logged: unknown[] = [];
  const line = (message: string, fields?: LogFields): void => void logged.push(message, fields);
  const logger: Logger = { debug: line, info: line, warn: line, error: line };
  new SlownessMonitor({ clock: late, logger, onDelay: (ms) => void logged.push(ms) }).start({
    log: disk,
    freshness: () => undefined,
  });
  late.skippedMs = 3_000; // As after a paused process: the timer fires late.
  late.advance(250);
  expect(logged).toEqual([3_000, "event loop stalled", { lateMs: 3_000, thresholdMs: 250, omitted: 0 }]);
});

it("a stale state is logged once in ten seconds, but not that of a node that has just started", () => {
  const freshness = { ageMs: Number.POSITIVE_INFINITY, isStale: true, isBehind: false };
  monitor.start({ log: disk, freshness: () => freshness });
  clock.advance(5_000);
  freshness.ageMs = 2_500;
  clock.advance(15_000);
  expect(lines).toEqual(Array(2).fill(["the state is stale", { ageMs: 2_500 }]));
});
