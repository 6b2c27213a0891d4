import { describe, expect, it } from "vitest";
import { PausableProcess } from "./pausable-process.ts";

const timer = (process: PausableProcess, delayMs: number, fire: () => void) => process.clock.setTimer(delayMs, fire);

describe("PausableProcess", () => {
  it("timers that are due during a pause fire in order when it ends, unless they are canceled", async () => {
    const process = new PausableProcess();
    const fired: string[] = [];
    process.pause();
    timer(process, 1, () => fired.push("first"));
    const canceled = timer(process, 1, () => fired.push("canceled"));
    timer(process, 1, () => fired.push("last"));
    await new Promise((resolve) => setTimeout(resolve, 20));
    expect(fired).toEqual([]);
    canceled.cancel();
    process.resume();
    await new Promise((resolve) => setImmediate(resolve));
    expect(fired).toEqual(["first", "last"]);
  });

  it("no request leaves during a pause", async () => {
    const process = new PausableProcess();
    process.pause();
    let isDone = false;
    const request = process.fetch("data:,text").then((response) => {
      isDone = true;
      return response.text();
    });
    await new Promise((resolve) => setTimeout(resolve, 20));
    expect(isDone).toBe(false);
    process.resume();
    expect(await request).toBe("text");
  });
});
