import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { hasProc } from "@dister/testing/internal";
import { isDisterError } from "@dister/types";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { takeLock } from "./process-lock.ts";

let directory = "";
let path = "";

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "dister-lock-"));
  path = join(directory, "lock");
});

afterEach(() => rmSync(directory, { recursive: true }));

function ownerOf(run: () => unknown): unknown {
  try {
    run();
  } catch (error) {
    return isDisterError(error, "DISTER_ERR_LOCKED") ? error.details["pid"] : error;
  }
  return undefined;
}

describe("takeLock", () => {
  test("a locked file is rejected with the process id of its owner, and removed on release", () => {
    const release = takeLock(path);
    expect(ownerOf(() => takeLock(path))).toBe(process.pid);
    expect(readdirSync(directory)).toEqual(["lock"]);
    release();
    expect(readdirSync(directory)).toEqual([]);
    takeLock(path)();
  });

  test.runIf(hasProc())("the lock of another process is taken over only after that process ends", async () => {
    const child = spawn(process.execPath, ["-e", "setInterval(() => {}, 1000)"], { stdio: "ignore" });
    const ended = once(child, "exit");
    await once(child, "spawn");
    const release = takeLock(path);
    // Writes the lock file of the child: its process id and start time.
    const [, , boot] = readFileSync(path, "utf8").trim().split(" ");
    release();
    const stat = readFileSync(`/proc/${child.pid}/stat`, "latin1");
    const start = stat.slice(stat.lastIndexOf(")") + 2).split(" ")[19];
    writeFileSync(path, `${child.pid} ${start} ${boot}\n`);
    expect(ownerOf(() => takeLock(path))).toBe(child.pid);
    child.kill("SIGKILL");
    await ended;
    takeLock(path)();
  });

  test("a lock with a reused process id, with another boot id, or without contents is taken over", () => {
    const release = takeLock(path);
    const [pid, start, boot] = readFileSync(path, "utf8").trim().split(" ");
    release();
    for (const stale of [`${pid} 1 ${boot}\n`, `${pid} ${start} another-boot\n`, "", "nonsense\n"]) {
      writeFileSync(path, stale);
      takeLock(path)();
      expect(readdirSync(directory)).toEqual([]);
    }
  });

  test("an interrupted takeover does not block the next one", () => {
    writeFileSync(path, "999999999 1 another-boot\n");
    writeFileSync(`${path}.takeover`, "999999998 1 another-boot\n");
    takeLock(path)();
    expect(readdirSync(directory)).toEqual([]);
  });

  test("a takeover in progress blocks a second one", () => {
    const guard = takeLock(`${path}.takeover`);
    writeFileSync(path, "999999999 1 another-boot\n");
    expect(ownerOf(() => takeLock(path))).toBe(process.pid);
    expect(readFileSync(path, "utf8")).toContain("999999999");
    guard();
  });

  test("a release does not remove the lock of another process", () => {
    const release = takeLock(path);
    writeFileSync(path, "1 1 1\n");
    release();
    expect(readFileSync(path, "utf8")).toBe("1 1 1\n");
  });
});
