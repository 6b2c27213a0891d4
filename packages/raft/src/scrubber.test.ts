import { ManualClock, MemoryLogStore } from "@dister/testing";
import { DisterError, type LogCheck, NO_LOGGER } from "@dister/types";
import { expect, test } from "vitest";
import { openKeyMap } from "../test/key-map.ts";
import { Scrubber } from "./scrubber.ts";

/** A log of forty entries in files of ten, some of which can be damaged. */
class OldFiles extends MemoryLogStore {
  readonly verified: number[] = [];
  readonly reads: number[] = [];
  readonly cuts: number[] = [];
  damagedFrom = 0;

  override lastIndex(): number {
    return 40;
  }

  override verify(from: number): LogCheck {
    const first = Math.max(1, from);
    this.verified.push(first);
    const next = first + 10;
    if (first === this.damagedFrom) return { damaged: true, from: first, to: next - 1, reason: "a bit" };
    return { damaged: false, next };
  }

  override read(from: number): never {
    this.reads.push(from);
    throw new DisterError("DISTER_ERR_LOG_CORRUPT", { file: "f", offset: 0, reason: "a bit" });
  }

  override compact(index: number): Promise<void> {
    this.cuts.push(index);
    this.damagedFrom = 0;
    return Promise.resolve();
  }
}

async function scrubbing(durable: number) {
  const clock = new ManualClock();
  const log = new OldFiles();
  const failures = [] as unknown[];
  const stateMachine = await openKeyMap();
  stateMachine.checkpoint = () => Promise.resolve({ index: durable, term: 1 });
  const options = { scrubBytes: 100, scrubPauseMs: 10 };
  const fail = (error: unknown): void => void failures.push(error);
  const scrubber = new Scrubber({ log, stateMachine, clock, logger: NO_LOGGER, options, fail });
  scrubber.start();
  return { clock, log, failures, scrubber, stateMachine };
}

test("the scrubber verifies the complete log in steps with a pause, and starts again", async () => {
  const { clock, log } = await scrubbing(0);
  clock.advance(9);
  expect(log.verified).toEqual([]);
  clock.advance(60);
  expect(log.verified).toEqual([1, 11, 21, 31, 1, 11]);
});

test("the scrubber removes a damaged file whose entries are all applied and durable, and continues", async () => {
  const { clock, log, failures } = await scrubbing(20);
  log.damagedFrom = 11;
  clock.advance(20);
  await Promise.resolve();
  await new Promise((resolve) => setImmediate(resolve));
  expect(log.cuts).toEqual([20]);
  clock.advance(10);
  expect(log.verified).toEqual([1, 11, 11]);
  expect(failures).toEqual([]);
});

test("the scrubber stops the node if entries of a damaged file are needed, after the log store has recorded the damage", async () => {
  const { clock, log, failures } = await scrubbing(19);
  log.damagedFrom = 11;
  clock.advance(20);
  await new Promise((resolve) => setImmediate(resolve));
  expect(failures).toMatchObject([{ code: "DISTER_ERR_LOG_CORRUPT" }]);
  expect(log.reads).toEqual([11]);
  expect(log.cuts).toEqual([]);
  clock.advance(100);
  expect(log.verified).toHaveLength(2);
});

test("the scrubber waits while a snapshot delays the checkpoint of the applied state", async () => {
  const { clock, log, failures, stateMachine } = await scrubbing(19);
  stateMachine.applied = () => ({ index: 40, term: 1 });
  log.damagedFrom = 11;
  clock.advance(20);
  await new Promise((resolve) => setImmediate(resolve));
  expect([failures, log.cuts]).toEqual([[], []]);
  stateMachine.checkpoint = () => Promise.resolve({ index: 40, term: 1 });
  clock.advance(10);
  await new Promise((resolve) => setImmediate(resolve));
  expect([failures, log.cuts]).toEqual([[], [20]]);
});

test("the scrubber does nothing after its stop", async () => {
  const { clock, log, scrubber } = await scrubbing(20);
  clock.advance(10);
  await scrubber.stop();
  clock.advance(100);
  expect(log.verified).toEqual([1]);
});
