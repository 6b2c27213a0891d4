import { ManualClock, MemoryLogStore } from "@dister/testing";
import { logStoreConformance } from "@dister/testing/conformance";
import { ENTRY_KIND, type LogEntry } from "@dister/types";
import { expect, it, test } from "vitest";
import { InstrumentedLog, type StoredWrite } from "./instrumented-log.ts";

logStoreConformance({
  test,
  create: async () => {
    const log = new MemoryLogStore();
    return { subject: new InstrumentedLog(log, new ManualClock(), () => {}), cleanup: async () => {} };
  },
});

const entry = (index: number): LogEntry => {
  return { index, term: 1, r: 0, kind: ENTRY_KIND.command, payload: new Uint8Array(1) };
};

it("an instrumented log measures writes until they are durable, and the age of the oldest pending one", async () => {
  const clock = new ManualClock();
  const log = new MemoryLogStore();
  const stored: StoredWrite[] = [];
  let finish: () => void = () => {};
  log.append = () =>
    new Promise((resolve) => {
      finish = resolve;
    });
  const measured = new InstrumentedLog(log, clock, (write) => stored.push(write));
  expect(measured.waitingMs).toBe(0);
  const write = measured.append({ entries: [entry(1), entry(2)] });
  clock.advance(40);
  expect([measured.waitingMs, stored]).toEqual([40, []]);
  finish();
  await write;
  expect([measured.waitingMs, stored]).toEqual([0, [{ durationMs: 40, entryCount: 2 }]]);
});

it("an instrumented log passes on the error of a failed write and does not record it", async () => {
  const log = new MemoryLogStore();
  log.append = () => Promise.reject(new Error("disk removed"));
  const stored: StoredWrite[] = [];
  const measured = new InstrumentedLog(log, new ManualClock(), (write) => stored.push(write));
  await expect(measured.append({ entries: [] })).rejects.toThrow("disk removed");
  expect([measured.waitingMs, stored]).toEqual([0, []]);
});
