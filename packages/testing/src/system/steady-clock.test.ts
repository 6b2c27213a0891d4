import { sleep } from "@dister/types/internal/timers";
import { expect, onTestFinished, test, vi } from "vitest";
import { SteadyClock } from "./steady-clock.ts";

test("time stands still while the process gets no CPU, and passes while it has nothing to do", async () => {
  const usage = vi.spyOn(process, "cpuUsage").mockReturnValue(process.cpuUsage());
  onTestFinished(() => usage.mockRestore());
  const clock = new SteadyClock();
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5);
  expect(clock.nowMs()).toBe(0);
  await sleep(clock, 5);
  expect(clock.nowMs()).toBeGreaterThanOrEqual(5);
});
