import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { NO_LOGGER } from "@dister/types";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { NodeFileSystem, openLog } from "../src/index.ts";
import { IDENTITY } from "./log-lab.ts";
import { entriesOf, entryOf } from "./log-model.ts";

let directory = "";

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), "dister-dump-"));
  const log = await openLog({
    directory,
    identity: IDENTITY,
    entriesPerFile: 10,
    preallocateBytes: 4096,
    fileSystem: new NodeFileSystem(),
    logger: NO_LOGGER,
  });
  await log.append({ entries: entriesOf(1, 12, 1), hardState: { term: 1, vote: "00000000000000AB", commit: 3 } });
  await log.append({ entries: [entryOf(12, 2)] });
  await log.close();
});

afterEach(() => rmSync(directory, { recursive: true }));

function dump(...args: string[]): { status: number | null; stdout: string; stderr: string } {
  const script = join(import.meta.dirname, "..", "src", "dump", "logdump.ts");
  const run = spawnSync(process.execPath, ["--conditions=@dister/source", script, ...args], { encoding: "utf8" });
  return { status: run.status, stdout: run.stdout, stderr: run.stderr };
}

function damage(name: string, offset: number): void {
  const bytes = readFileSync(join(directory, name));
  bytes[offset]! ^= 1;
  writeFileSync(join(directory, name), bytes);
}

describe("dister-logdump", () => {
  test("an intact log is printed record by record and not changed", () => {
    const before = readdirSync(directory).map((name) => readFileSync(join(directory, name)));
    const { status, stdout } = dump(directory);
    expect(status).toBe(0);
    expect(stdout).toContain("group test, node 00000000000000AB, cluster 00000000000000C1");
    expect(stdout.split("\n").filter((line) => line.includes(" command "))).toHaveLength(13);
    expect(stdout).toContain("vote 00000000000000AB, commit 3");
    expect(stdout).toMatch(/command +12 +1 .*replaced/);
    expect(stdout).toMatch(/command +12 +2 .*yes/);
    expect(readdirSync(directory).map((name) => readFileSync(join(directory, name)))).toEqual(before);
  });

  test("--json prints the header and the records of a file", () => {
    const { status, stdout } = dump("--json", join(directory, "0000000000000011.dlog"));
    expect(status).toBe(0);
    const { files, problems } = JSON.parse(stdout);
    expect(problems).toEqual([]);
    expect(files[0].header).toMatchObject({ baseIndex: 11, baseTerm: 1, previousBaseIndex: 1, entriesPerFile: 10 });
    expect(files[0].records.map((record: { kind: string }) => record.kind)).toEqual([
      "fileHeader",
      "hardState",
      "command",
      "command",
      "hardState",
      "command",
    ]);
  });

  test("a damaged record, item, or file header is reported with exit code 1", () => {
    for (const [name, offset, problem] of [
      ["0000000000000001.dlog", 4520, "damaged command"],
      ["0000000000000001.dlog", 3, "the item of entry 1 at 0 is wrong"],
      ["0000000000000011.dlog", 4096, "first record of the file is missing or damaged"],
    ] as const) {
      damage(name, offset);
      const { status, stdout } = dump(directory);
      expect([status, stdout.includes(problem)], stdout).toEqual([1, true]);
      damage(name, offset);
    }
    rmSync(join(directory, "0000000000000001.dlog"));
    expect(dump(directory).status).toBe(0);
  });

  test("the slots of the state file are printed, a damaged one is reported with exit code 1", () => {
    const { status, stdout } = dump(directory);
    expect([status, stdout.includes("DAMAGED")]).toEqual([0, false]);
    expect(stdout).toContain("sequence 3, node 00000000000000AB: term 1, vote 00000000000000AB, commit 3");
    const { state } = JSON.parse(dump("--json", directory).stdout);
    expect(state.slots.map((slot: { sequence: number }) => slot.sequence)).toEqual([3, 2]);
    damage("state", 4096 + 70);
    const after = dump(directory);
    expect([after.status, after.stdout.includes("at 4096: a damaged copy of the hard state")]).toEqual([1, true]);
    expect(dump(join(directory, "state")).stdout).toContain("unreadable");
  });

  test("the damage mark of a log is printed, a backup only if the path names it", async () => {
    damage("0000000000000001.dlog", 4244 + 96 + 104 + 70);
    const log = await openLog({
      directory,
      identity: IDENTITY,
      entriesPerFile: 10,
      preallocateBytes: 4096,
      fileSystem: new NodeFileSystem(),
      logger: NO_LOGGER,
    });
    expect([log.recovery.damage, log.lastIndex()]).toEqual([undefined, 12]);
    expect(() => log.read(2, 2, 0)).toThrow("damaged");
    await log.close();
    expect(dump(join(directory, "state")).stdout).toContain("damage detected in the file with base index 1");
    const again = await openLog({
      canRepair: true,
      directory,
      identity: IDENTITY,
      entriesPerFile: 10,
      preallocateBytes: 4096,
      fileSystem: new NodeFileSystem(),
      logger: NO_LOGGER,
    });
    expect([again.recovery.damage === undefined, again.lastIndex()]).toEqual([false, 1]);
    await again.close();
    const { status, stdout } = dump(directory);
    expect(status, stdout).toBe(0);
    expect(stdout).toContain("DAMAGED up to index 12; the damage was found in term 1");
    expect(stdout).not.toContain(".damaged");
    const backup = dump(join(directory, "0000000000000001.dlog.damaged"));
    expect([backup.status, backup.stdout.includes("damaged command")]).toEqual([1, true]);
  });

  test("a log that was truncated into an older file has no problems", async () => {
    const log = await openLog({
      directory,
      identity: IDENTITY,
      entriesPerFile: 10,
      preallocateBytes: 4096,
      fileSystem: new NodeFileSystem(),
      logger: NO_LOGGER,
    });
    await log.append({ entries: [entryOf(5, 3)] });
    await log.close();
    const { status, stdout } = dump(directory);
    expect(status, stdout).toBe(0);
    expect(stdout).toMatch(/command +9 +1 .*replaced/);
  });

  test("a wrong option or path has exit code 2", () => {
    expect(dump().status).toBe(2);
    expect(dump("--unknown", directory).stderr).toContain("usage:");
    expect(dump(join(directory, "missing")).status).toBe(2);
    expect(dump("--help").stdout).toContain("usage:");
  });
});
