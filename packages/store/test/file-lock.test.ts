import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { takeFileLock } from "@dister/store";
import { hasProc } from "@dister/testing/internal";
import { isDisterError } from "@dister/types";
import { afterEach, beforeEach, expect, test } from "vitest";

let directory: string;
let path: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "dister-file-lock-"));
  path = join(directory, "lock");
});
afterEach(() => rmSync(directory, { recursive: true }));

/** Only `/proc` names the holder of a lock. */
const shownPid = ({ pid }: { pid?: number | undefined }) => (hasProc() ? pid : 0);

/** The process id in the error; undefined if the lock was free. */
function holder(): unknown {
  try {
    takeFileLock(path)();
  } catch (error) {
    return isDisterError(error, "DISTER_ERR_LOCKED") ? error.details["pid"] : error;
  }
  return undefined;
}

test("a file lock excludes its own process and leaves an empty file for the owner only", () => {
  const release = takeFileLock(path);
  // A failed attempt must not release the lock: closing a descriptor of a file releases the locks of its process.
  for (const _attempt of [1, 2]) expect(holder()).toBe(shownPid(process));
  expect(readdirSync(directory)).toEqual(["lock"]);
  expect(statSync(path)).toMatchObject({ size: 0 });
  expect(statSync(path).mode & 0o777).toBe(0o600);
  release();
  expect(holder()).toBeUndefined();
  expect(readdirSync(directory)).toEqual(["lock"]);
});

test("a file lock excludes other processes and ends with its process, also after kill -9", async () => {
  const source = new URL("../src/index.ts", import.meta.url).href;
  const program = `
    import { takeFileLock } from ${JSON.stringify(source)};
    globalThis.release = takeFileLock(process.argv[1]);
    console.log("locked");
    setInterval(() => {}, 1000);`;
  const args = ["--conditions=@dister/source", "--input-type=module", "-e", program, path];
  const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "inherit"] });
  const ended = once(child, "exit");
  await once(child.stdout, "data");
  expect(holder()).toBe(shownPid(child));
  child.kill("SIGKILL");
  await ended;
  expect(holder()).toBeUndefined();
});
