import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { ThreadOnDemand } from "./thread-on-demand.ts";

class FakeThread {
  isReady = true;
  isClosed = false;

  async close(): Promise<void> {
    this.isClosed = true;
  }
}

let threads: FakeThread[];
let demand: ThreadOnDemand<FakeThread>;

beforeEach(() => {
  vi.useFakeTimers();
  threads = [];
  demand = new ThreadOnDemand(() => threads[threads.push(new FakeThread()) - 1]!, { nowMs: () => Date.now() });
});

afterEach(() => vi.useRealTimers());

/** Returns how many of the writes have got a thread. */
async function write({ count, eachMs, pauseMs }: { count: number; eachMs: number; pauseMs: number }): Promise<number> {
  let inThread = 0;
  for (let done = 0; done < count; done++) {
    await demand.use(async (thread) => {
      vi.advanceTimersByTime(eachMs);
      expect(thread?.isClosed).not.toBe(true);
      if (thread !== undefined) inThread++;
    });
    vi.advanceTimersByTime(pauseMs);
  }
  return inThread;
}

test("ten quick writes a second never start a thread", async () => {
  await write({ count: 1_000, eachMs: 1, pauseMs: 99 });
  expect(threads).toEqual([]);
});

test("a busy writer gets one thread, which ends after a pause, and a new one after that", async () => {
  expect(await write({ count: 1_000, eachMs: 10, pauseMs: 90 })).toBe(975);
  expect(threads).toMatchObject([{ isClosed: false }]);
  vi.advanceTimersByTime(30_000);
  expect(await write({ count: 30, eachMs: 10, pauseMs: 0 })).toBe(5);
  expect(threads).toMatchObject([{ isClosed: true }, { isClosed: false }]);
  await demand.close();
  expect([threads[1]!.isClosed, vi.getTimerCount()]).toEqual([true, 0]);
});

test("writes go on without a thread that is not ready", async () => {
  await write({ count: 1, eachMs: 250, pauseMs: 0 });
  threads[0]!.isReady = false;
  expect(await write({ count: 100, eachMs: 10, pauseMs: 0 })).toBe(0);
});

test("the thread does not end during a write to a blocked disk", async () => {
  expect(await write({ count: 2, eachMs: 100_000, pauseMs: 0 })).toBe(1);
  expect(threads).toMatchObject([{ isClosed: false }]);
});
