import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, readlinkSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MemoryFileSystem } from "@dister/testing";
import { hasProc } from "@dister/testing/internal";
import { DisterError, type FileHandle, isDisterError, NO_LOGGER } from "@dister/types";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { type DiskLog, type LogOptions, NodeFileSystem, openLog } from "../src/index.ts";
import { codeOf, IDENTITY, LogLab } from "./log-lab.ts";
import { entriesOf, entryOf } from "./log-model.ts";

let directory = "";

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "dister-log-"));
});

afterEach(() => rmSync(directory, { recursive: true }));

function openOnDisk(options: Partial<LogOptions> = {}): Promise<DiskLog> {
  return openLog({
    directory: join(directory, "log"),
    identity: IDENTITY,
    ...options,
    fileSystem: new NodeFileSystem(),
    logger: NO_LOGGER,
  });
}

describe("file boundary at 1,000,000 entries (P1)", () => {
  test("slots are relative to the base index of a file after a snapshot", async () => {
    const lab = new LogLab();
    const options = { entriesPerFile: 1_000_000, preallocateBytes: 0 };
    await lab.with(async (log) => {
      await log.reset({ index: 999_998, term: 4 });
      for (const index of [999_999, 1_000_000, 1_000_001]) await log.append({ entries: [entryOf(index, 5)] });
    }, options);
    await lab.with((log) => {
      expect(log.base()).toEqual({ index: 999_998, term: 4 });
      expect(log.read(999_999, 1_000_001, 1e6)).toEqual(entriesOf(999_999, 1_000_001, 5));
    }, options);
    expect(lab.fileSystem.list("/log").filter((name) => name.endsWith(".dlog"))).toEqual(["0000000000999999.dlog"]);
  });
});

/** Number of open files in the test directory. */
function descriptors(): number {
  let count = 0;
  for (const name of readdirSync("/proc/self/fd")) {
    try {
      if (readlinkSync(`/proc/self/fd/${name}`).startsWith(directory)) count++;
    } catch {
      // The descriptor of the directory listing is closed already.
    }
  }
  return count;
}

describe("items after a truncation", () => {
  test("a truncation into an older file clears the items of the voided entries", async () => {
    const lab = new LogLab();
    await lab.with(async (log) => {
      await log.append({ entries: entriesOf(1, 25, 1) });
      await log.append({ entries: entriesOf(4, 5, 2) });
    });
    for (let slot = 0; slot < 5; slot++) expect(lab.item(slot), `slot ${slot}`).not.toBe("0".repeat(20));
    for (let slot = 5; slot < 10; slot++) expect(lab.item(slot), `slot ${slot}`).toBe("0".repeat(20));
  });
});

describe("file descriptors", () => {
  test("ten thousand files with reads and compactions leave no file open", { tags: "slow" }, async () => {
    const lab = new LogLab();
    const log = await lab.open({ entriesPerFile: 1, preallocateBytes: 0, openFilesMax: 4 });
    for (let index = 1; index <= 10_000; index++) {
      await log.append({ entries: [entryOf(index, 1)] });
      if (index % 10 !== 0) continue;
      expect(log.read(index - 6, index - 6, 0)).toEqual([entryOf(index - 6, 1)]);
      if (index % 100 === 0) await log.compact(index - 50);
    }
    expect(lab.fileSystem.handlesOpen).toBeLessThanOrEqual(6);
    expect([log.firstIndex(), log.lastIndex()]).toEqual([9951, 10_000]);
    await log.close();
    expect(lab.fileSystem.handlesOpen).toBe(0);
  });

  test.runIf(hasProc())("a log on the real disk leaves no descriptor open", async () => {
    const log = await openOnDisk({ entriesPerFile: 2, preallocateBytes: 0, cacheBytes: 0, openFilesMax: 3 });
    for (let from = 1; from <= 200; from += 20) {
      await log.append({ entries: entriesOf(from, from + 19, 1) });
      log.read(Math.max(1, from - 30), from, 1e6);
    }
    await log.append({ entries: entriesOf(101, 120, 2) });
    await log.compact(60);
    await log.reset({ index: 500, term: 3 });
    await log.append({ entries: entriesOf(501, 520, 3) });
    log.read(501, 520, 1e6);
    expect(descriptors()).toBeLessThanOrEqual(6);
    await log.close();
    expect(descriptors()).toBe(0);
  });
});

/** A file system that temporarily has no free descriptor. */
class FewDescriptors extends MemoryFileSystem {
  isExhausted = false;

  override open(path: string, mode: "create" | "write" | "read"): FileHandle {
    if (this.isExhausted) throw new DisterError("DISTER_ERR_DISK", { operation: "open", path, reason: "EMFILE" });
    return super.open(path, mode);
  }
}

describe("without free file descriptors (EMFILE)", () => {
  const openIn = (fileSystem: MemoryFileSystem): Promise<DiskLog> =>
    openLog({
      directory: "/log",
      identity: IDENTITY,
      entriesPerFile: 10,
      cacheBytes: 0,
      preallocateBytes: 4096,
      fileSystem,
      logger: NO_LOGGER,
    });

  async function twoFiles(): Promise<FewDescriptors> {
    const fileSystem = new FewDescriptors();
    const log = await openIn(fileSystem);
    await log.append({ entries: entriesOf(1, 15, 1), hardState: { term: 1, vote: null, commit: 3 } });
    await log.close();
    return fileSystem;
  }

  test("a read of an older file fails until descriptors are free, appends to the open file succeed", async () => {
    const fileSystem = await twoFiles();
    const log = await openIn(fileSystem);
    fileSystem.isExhausted = true;
    expect(() => log.read(1, 10, 1e6)).toThrow("EMFILE");
    await log.append({ entries: entriesOf(16, 18, 1) });
    expect(log.read(11, 18, 1e6)).toEqual(entriesOf(11, 18, 1));
    fileSystem.isExhausted = false;
    expect(log.read(1, 18, 1e6)).toEqual(entriesOf(1, 18, 1));
    await log.close();
    expect(fileSystem.handlesOpen).toBe(0);
  });

  test("an append that must open a file fails, and no acknowledged entry is lost", async () => {
    for (const entries of [entriesOf(16, 25, 1), entriesOf(8, 9, 2)]) {
      const fileSystem = await twoFiles();
      const log = await openIn(fileSystem);
      fileSystem.isExhausted = true;
      expect(await codeOf(log.append({ entries }))).toBe("DISTER_ERR_DISK");
      fileSystem.isExhausted = false;
      await log.close();
      expect(fileSystem.handlesOpen).toBe(0);
      const again = await openIn(fileSystem);
      expect(again.read(1, 15, 1e6)).toEqual(entriesOf(1, 15, 1));
      expect(again.hardState().commit).toBe(3);
      await again.append({ entries });
      await again.close();
    }
  });

  test("a start fails without changes, releases the lock, and succeeds later", async () => {
    const fileSystem = await twoFiles();
    const operations = fileSystem.operations;
    fileSystem.isExhausted = true;
    expect(await codeOf(openIn(fileSystem))).toBe("DISTER_ERR_DISK");
    // Only the syncs of the log directory and its parent, which change nothing.
    expect(fileSystem.operations - operations).toBeLessThanOrEqual(2);
    expect(fileSystem.handlesOpen).toBe(0);
    fileSystem.isExhausted = false;
    const log = await openIn(fileSystem);
    expect(log.read(1, 15, 1e6)).toEqual(entriesOf(1, 15, 1));
    await log.close();
  });
});

describe("two processes", () => {
  const source = new URL("../src/index.ts", import.meta.url).href;
  /** Opens the log in a child process, prints the result, and keeps the log open until the input ends. */
  const program = `
    import { NodeFileSystem, openLog } from ${JSON.stringify(source)};
    const logger = { debug() {}, info() {}, warn() {}, error() {} };
    const [directory, identity] = process.argv.slice(1);
    const options = { directory, identity: JSON.parse(identity), entriesPerFile: 10, preallocateBytes: 0 };
    openLog({ ...options, fileSystem: new NodeFileSystem(), logger }).then(
      (log) => { console.log("open " + log.lastIndex()); process.stdin.on("end", () => log.close()).resume(); },
      (error) => { console.log(error.code + " " + error.details?.pid); process.stdin.destroy(); },
    );`;

  async function openInChild(): Promise<{ pid: number; output: string; end(): Promise<void> }> {
    const args = ["--conditions=@dister/source", "--input-type=module", "-e", program];
    const child = spawn(process.execPath, [...args, join(directory, "log"), JSON.stringify(IDENTITY)], {
      stdio: ["pipe", "pipe", "inherit"],
    });
    const [line] = (await once(child.stdout, "data")) as [Buffer];
    const ended = once(child, "exit");
    const end = async (): Promise<void> => {
      child.stdin.end();
      await ended;
    };
    return { pid: child.pid!, output: line.toString().trim(), end };
  }

  /** Only `/proc` names the holder of a lock. */
  const shown = (pid: number): number => (hasProc() ? pid : 0);

  test("the second process is rejected with the process id of the first until the log is closed", async () => {
    const first = await openOnDisk({ entriesPerFile: 10, preallocateBytes: 0 });
    await first.append({ entries: entriesOf(1, 3, 1) });
    const rejected = await openInChild();
    expect(rejected.output).toBe(`DISTER_ERR_LOCKED ${shown(process.pid)}`);
    await rejected.end();
    await first.append({ entries: [entryOf(4, 1)] });
    await first.close();

    const owner = await openInChild();
    expect(owner.output).toBe("open 4");
    const failed: unknown = await openOnDisk().catch((error: unknown) => error);
    expect(isDisterError(failed, "DISTER_ERR_LOCKED") && failed.details["pid"]).toBe(shown(owner.pid));
    await owner.end();
    const again = await openOnDisk({ entriesPerFile: 10 });
    expect(again.read(1, 4, 1e6)).toEqual(entriesOf(1, 4, 1));
    await again.close();
  });
});
