import { expect, test } from "vitest";
import { MachineClock } from "./machine-clock.ts";
import { Simulation } from "./simulation.ts";
import { Trace } from "./trace.ts";

test("a timer with a delay below the resolution of the simulated time does not repeat endlessly", async () => {
  const simulation = new Simulation(1, new Trace(false));
  const machine = new MachineClock(simulation, "n", -2_000);
  const clock = machine.forProcess((run) => run());
  simulation.after(2_203.717, "begin", () => {
    // The clock of the process has a smaller value than the simulated time, and therefore a higher resolution.
    const dueMs = clock.nowMs() + 2 ** -44;
    const wait = (): void => {
      if (clock.nowMs() < dueMs) clock.setTimer(dueMs - clock.nowMs(), wait);
    };
    wait();
    expect(clock.nowMs()).toBeLessThan(dueMs);
  });
  await simulation.run(3_000);
  expect(simulation.events).toBe(2);
});
