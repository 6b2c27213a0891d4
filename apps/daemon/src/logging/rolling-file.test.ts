import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { RollingFile, type RollingFileOptions } from "./rolling-file.ts";

let root: string;
let nowMs: number;
let reports: string[];
const files: RollingFile[] = [];
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "dister-rolling-"));
  nowMs = 0;
  reports = [];
});
afterEach(async () => {
  for (const file of files.splice(0)) await file.close();
  chmodSync(root, 0o700);
  rmSync(root, { recursive: true });
});

async function open(options: Partial<RollingFileOptions> = {}): Promise<RollingFile> {
  const all = { directory: join(root, "log"), name: "disterd", bytesMax: 100, filesMax: 3, ...options };
  const file = await RollingFile.open(all, { report: (text) => reports.push(text), nowMs: () => nowMs });
  files.push(file);
  return file;
}
const names = (): string[] => readdirSync(join(root, "log")).sort();
const text = (name: string): string => readFileSync(join(root, "log", name), "utf8");
const line = (i: number): string => `${String(i).padStart(48, "0")}\n`; // 49 bytes: two fit into a file of 100.

describe("log files", () => {
  it("are limited in size and number, and never split a line", async () => {
    const file = await open();
    for (let i = 0; i < 11; i++) await file.write(line(i));
    expect(names()).toEqual(["disterd.4.log", "disterd.5.log", "disterd.6.log"]);
    expect(names().map(text)).toEqual([line(6) + line(7), line(8) + line(9), line(10)]);
  });

  it("can have a single line that exceeds the size limit", async () => {
    const file = await open();
    await file.write(line(0));
    await file.write(`${"x".repeat(500)}\n`);
    await file.write(line(1));
    expect(names().map((name) => text(name).length)).toEqual([49, 501, 49]);
  });

  it("are continued by the next start, and the limit includes files of earlier starts", async () => {
    for (let start = 0; start < 6; start++) {
      const file = await open();
      await file.write(line(start));
      await file.close();
    }
    expect(names()).toEqual(["disterd.1.log", "disterd.2.log", "disterd.3.log"]);
    const file = await open();
    for (let i = 6; i < 9; i++) await file.write(line(i));
    expect(names()).toEqual(["disterd.3.log", "disterd.4.log", "disterd.5.log"]);
  });

  it("are the only files that are deleted", async () => {
    await (await open()).close();
    for (const name of ["other.1.log", "disterd.txt", "disterd.x.log", "disterd.1.log.gz"]) {
      writeFileSync(join(root, "log", name), "mine");
    }
    const file = await open({ filesMax: 1 });
    for (let i = 0; i < 9; i++) await file.write(line(i));
    expect(names()).toEqual(["disterd.1.log.gz", "disterd.5.log", "disterd.txt", "disterd.x.log", "other.1.log"]);
  });
});

/** Replaces the directory with a file, so that even root cannot write to it. */
function breakDirectory(): void {
  rmSync(join(root, "log"), { recursive: true });
  writeFileSync(join(root, "log"), "");
}

describe("a log directory that cannot be written", () => {
  it("causes one report, and lines are lost without an error", async () => {
    const file = await open();
    await file.write(line(0));
    await file.write(line(1));
    breakDirectory();
    for (let i = 2; i < 1_000; i++) {
      nowMs += 10;
      await file.write(line(i));
    }
    expect(reports).toEqual([expect.stringMatching(/^cannot write the log to .*log, lines are lost: /)]);
  });

  it("is used again when it is writable, with a report of the number of lost lines", async () => {
    const file = await open();
    await file.write(line(0));
    await file.write(line(1));
    breakDirectory();
    for (let i = 0; i < 5; i++) await file.write(line(2));
    rmSync(join(root, "log"));
    await file.write(line(3)); // Lost: the next attempt is after a second.
    nowMs += 1_000;
    await file.write(line(4));
    expect(reports.slice(1)).toEqual([expect.stringMatching(/written to .*log again, 6 lines were lost$/)]);
    expect(names().map(text)).toEqual([line(4)]);
  });

  it("is created again within a second after its removal", async () => {
    const file = await open();
    await file.write(line(0));
    rmSync(join(root, "log"), { recursive: true });
    nowMs += 1_000;
    await file.write(line(1));
    expect([names(), reports]).toEqual([["disterd.1.log"], []]);
    expect(text("disterd.1.log")).toBe(line(1));
  });

  it("is an error at the start", async () => {
    writeFileSync(join(root, "log"), "");
    await expect(open()).rejects.toThrow(/EEXIST|ENOTDIR/);
  });
});
