import { mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ManualClock } from "@dister/testing";
import { until } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { RunningFile } from "./running-file.ts";

function setUp(): { directory: string; clock: ManualClock } {
  const directory = mkdtempSync(join(tmpdir(), "dister-running-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return { directory, clock: new ManualClock() };
}

test("the time for which a member was down does not include the time in which it ran without a write", async () => {
  const { directory, clock } = setUp();
  const first = await RunningFile.open(directory, clock);
  expect(first.downMs).toBeUndefined();
  first.start();
  const path = join(directory, "running");
  const startMs = clock.wallMs();
  await until(() => {
    clock.advance(2_000);
    const lastMs = statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;
    return lastMs > startMs + 20_000 && lastMs <= clock.wallMs();
  });
  await first.close();
  clock.advance(60_000);
  const { downMs } = await RunningFile.open(directory, clock);
  expect(downMs).toBe(clock.wallMs() - statSync(path).mtimeMs);
  expect(downMs).toBeGreaterThanOrEqual(60_000);
});

test("a file that cannot be written stops nothing", async () => {
  const { directory, clock } = setUp();
  const file = await RunningFile.open(join(directory, "missing"), clock);
  file.start();
  clock.advance(2_000);
  await file.close();
  expect(file.downMs).toBeUndefined();
});
