import { mkdirSync, mkdtempSync, readdirSync, rmdirSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { SavedOutage } from "@dister/server/internal";
import { NO_LOGGER } from "@dister/types";
import { expect, onTestFinished, test } from "vitest";
import { OutageFile } from "./outage-file.ts";

const address = { host: "192.0.2.1", port: 3306, countsConnections: true };
const OUTAGE: SavedOutage = {
  machineCount: 60,
  instances: [
    { service: "db", id: "a", sinceMs: 1_800_000_000_000, lease: 70_001, address, state: "closed" },
    { service: "db", id: "b", sinceMs: 0, address: { ...address, port: 3307 }, state: "open" },
  ],
};

function setUp() {
  const directory = mkdtempSync(join(tmpdir(), "dister-outage-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const warnings: string[] = [];
  const logger = { ...NO_LOGGER, warn: (message: string) => void warnings.push(message) };
  const open = (laterMs = 0) => OutageFile.open(directory, { clock: { wallMs: () => Date.now() + laterMs }, logger });
  return { directory, path: join(directory, "outage.json"), warnings, open };
}

test("the next process gets the last outage that was saved, and no file stays after its end", async () => {
  const { directory, warnings, open } = setUp();
  const first = await open();
  first.save({ ...OUTAGE, machineCount: 1 });
  first.save(OUTAGE);
  await first.close();
  const second = await open();
  second.save(undefined);
  await second.close();
  expect([first.saved, second.saved, readdirSync(directory), warnings]).toEqual([undefined, OUTAGE, [], []]);
});

test("a file counts for an hour after the last save, also if that has changed nothing", async () => {
  const { directory, path, warnings, open } = setUp();
  const file = await open();
  file.save(OUTAGE);
  await file.close();
  utimesSync(path, 0, 0);
  file.save(OUTAGE);
  await file.close();
  expect((await open(1_800_000)).saved).toEqual(OUTAGE);
  const late = await open(3_700_000);
  await late.close();
  expect([late.saved, readdirSync(directory), warnings]).toEqual([undefined, [], []]);
});

test.each([
  ["is empty", ""],
  ["is cut off", JSON.stringify(OUTAGE).slice(0, -9)],
  ["contains null", "null"],
  ["has a wrong port", JSON.stringify(OUTAGE).replace("3306", "330600")],
  ["has too many machines", JSON.stringify({ ...OUTAGE, machineCount: 6e9 })],
  ["has a wrong state", JSON.stringify(OUTAGE).replace("closed", "cloned")],
])("a file that %s gets one warning, and is removed", async (_how, text) => {
  const { directory, path, warnings, open } = setUp();
  writeFileSync(path, text);
  const file = await open();
  await file.close();
  expect([file.saved, readdirSync(directory), warnings]).toEqual([
    undefined,
    [],
    ["the file of the outage is unusable"],
  ]);
});

test("a write that has failed is repeated with the next save", async () => {
  const { path, warnings, open } = setUp();
  const file = await open();
  mkdirSync(path);
  file.save(OUTAGE);
  await file.close();
  rmdirSync(path);
  file.save(OUTAGE);
  await file.close();
  expect([(await open()).saved, warnings.length]).toEqual([OUTAGE, 1]);
});
