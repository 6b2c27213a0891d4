import { mkdtempSync, readdirSync, rmSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { NodeFileSystem } from "@dister/log";
import { encodeCommand, openStore, takeFileLock } from "@dister/store";
import { backupStream, STATE_VERSION } from "@dister/store/internal";
import { ManualClock } from "@dister/testing";
import { until } from "@dister/testing/internal";
import { ENTRY_KIND, NO_LOGGER } from "@dister/types";
import { encodeMembership, membershipOf } from "@dister/types/internal";
import { expect, onTestFinished, test, vi } from "vitest";
import { BackupSchedule } from "./backup-schedule.ts";

const CLUSTER = "00000000000000C1";
const NODE = "00000000000000A1";
const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

async function someBackup(): Promise<Buffer> {
  const store = await openStore({ path: ":memory:", logger: NO_LOGGER });
  onTestFinished(() => store.close());
  const payload = encodeCommand({
    requestId: "r",
    timeMs: 1,
    wallMs: 1,
    command: { type: "kvSet", pairs: [["a", "1"]] },
  });
  await store.apply([
    {
      index: 1,
      term: 1,
      r: 1,
      kind: ENTRY_KIND.membership,
      payload: encodeMembership(membershipOf([], STATE_VERSION)),
    },
    { index: 2, term: 1, r: 1, kind: ENTRY_KIND.command, payload },
  ]);
  const facts = { group: "g", cluster: CLUSTER, node: NODE, version: "0", timeMs: 1, secrets: "none" } as const;
  const source = await store.snapshot();
  const bytes = await buffer(backupStream(source, { ...facts, logId: store.appliedLogId(), keys: 1, services: 0 }, ""));
  source.close();
  return bytes;
}

async function setUp() {
  const directory = mkdtempSync(join(tmpdir(), "dister-backups-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const clock = new ManualClock();
  const error = vi.fn();
  const source = { bytes: await someBackup() };
  const resting = () => until(() => clock.pending > 0);
  async function* backup(): AsyncGenerator<Uint8Array> {
    yield source.bytes;
  }
  const start = async (): Promise<BackupSchedule> => {
    const parts = {
      node: NODE,
      cluster: () => CLUSTER,
      backup,
      fileSystem: new NodeFileSystem({ lock: takeFileLock }),
      clock,
      logger: { ...NO_LOGGER, error },
    };
    const schedule = new BackupSchedule(parts, { directory, everyMs: HOUR_MS, keep: 2 });
    onTestFinished(() => schedule.stop());
    await resting();
    return schedule;
  };
  const pass = async (ms: number): Promise<void> => {
    for (let passedMs = 0; passedMs < ms; passedMs += MINUTE_MS) {
      clock.advance(MINUTE_MS);
      await resting();
    }
  };
  return { directory, error, source, start, pass, files: () => readdirSync(directory).sort() };
}

test("a backup is saved at the first start and when it is due, also after a restart, and the newest ones are kept", async () => {
  const { start, pass, files } = await setUp();
  await (await start()).stop();
  const [first] = files();
  const schedule = await start();
  await pass(HOUR_MS / 2);
  expect(files()).toEqual([first]);
  expect(schedule.ageMs).toBeGreaterThanOrEqual(HOUR_MS / 2);
  await pass(HOUR_MS);
  await pass(HOUR_MS);
  expect(files()).toHaveLength(2);
  expect(files()).not.toContain(first);
});

test("a backup is not written through a link that has the name of its draft", async () => {
  const { directory, start, files } = await setUp();
  writeFileSync(join(directory, "trap"), "");
  symlinkSync("trap", join(directory, `${NODE}.part`));
  await start();
  expect(statSync(join(directory, "trap")).size).toBe(0);
  expect(files()).toEqual([expect.stringMatching(/\.backup$/), "trap"]);
});

test("files of another cluster, from the future, or with other names are neither counted nor removed", async () => {
  const { directory, start, pass, files } = await setUp();
  const others = [
    "dister-00000000000000C2-1970-01-01T00-00-00Z.backup",
    `dister-${CLUSTER}-2999-01-01T00-00-00Z.backup`,
    "mine.backup",
  ];
  for (const name of others) writeFileSync(join(directory, name), "");
  await start();
  for (let round = 0; round < 3; round++) await pass(HOUR_MS);
  expect(files()).toEqual(expect.arrayContaining(others));
  expect(files()).toHaveLength(others.length + 2);
});

test("a damaged backup gets no name and displaces none, and the next attempt follows after a minute", async () => {
  const { error, source, start, pass, files } = await setUp();
  const schedule = await start();
  await pass(HOUR_MS);
  const before = files();
  const intact = source.bytes;
  source.bytes = intact.subarray(0, -1);
  await pass(HOUR_MS);
  expect([files(), error.mock.lastCall?.[0]]).toEqual([before, "scheduled backup failed"]);
  expect(schedule.ageMs).toBeGreaterThanOrEqual(HOUR_MS);
  source.bytes = intact;
  await pass(MINUTE_MS);
  expect(schedule.ageMs).toBeLessThanOrEqual(MINUTE_MS);
});
