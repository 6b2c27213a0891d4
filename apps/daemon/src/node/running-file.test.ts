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
  await first.start();
  const startMs = clock.wallMs();
  await until(() => {
    clock.advance(2_000);
    const { mtimeMs } = statSync(join(directory, "running"));
    return mtimeMs > startMs + 20_000 && mtimeMs <= clock.wallMs();
  });
  await first.close();
  const lastMs = statSync(join(directory, "running")).mtimeMs;
  clock.advance(60_000);
  const second = await RunningFile.open(directory, clock);
  expect(second.downMs).toBe(clock.wallMs() - lastMs);
  await second.start();
  expect(statSync(join(directory, "running")).mtimeMs).toBeCloseTo(clock.wallMs(), -1);
  await second.close();
});

test("a file that cannot be written stops nothing", async () => {
  const { directory, clock } = setUp();
  const file = await RunningFile.open(join(directory, "missing"), clock);
  await file.start();
  clock.advance(2_000);
  await file.close();
  expect(file.downMs).toBeUndefined();
});
