import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Child, hasProc } from "@dister/testing/internal";
import { isDisterError } from "@dister/types";
import { bootId } from "@dister/types/internal/platform";
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { takeLock } from "./process-lock.ts";

const IN_CONTAINER = ["unshare", "--pid", "--fork", "--kill-child", "--mount-proc"];
const HAS_CONTAINERS = spawnSync(IN_CONTAINER[0]!, [...IN_CONTAINER.slice(1), "true"]).status === 0;

let directory = "";
let path = "";

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "dister-lock-"));
  path = join(directory, "lock");
});

afterEach(() => rmSync(directory, { recursive: true }));

/** The process id in the error; undefined if the lock was free. */
function holder(): unknown {
  try {
    takeLock(path)();
  } catch (error) {
    return isDisterError(error, "DISTER_ERR_LOCKED") ? error.details["pid"] : error;
  }
  return undefined;
}

/** Only `/proc` names the holder of a lock. */
const shownPid = ({ pid }: { pid?: number | undefined }) => (hasProc() ? pid : 0);

/** Starts a process that tries to take the lock, and resolves with `locked` or the code of its error. */
async function contender(within: readonly string[] = []) {
  const program = `
    import { takeLock } from ${JSON.stringify(new URL("./process-lock.ts", import.meta.url).href)};
    try {
      globalThis.release = takeLock(process.argv[1]);
      console.log("locked");
    } catch (error) {
      console.log(error.code);
    }
    setInterval(() => {}, 1000);`;
  const node = [process.execPath, "--conditions=@dister/source", "--input-type=module"];
  const child = new Child([...within, ...node, "-e", program, path]);
  onTestFinished(async () => void (await child.signal("SIGKILL")));
  const [outcome] = await child.prints(/locked|DISTER_ERR_\w+/);
  return { child, outcome };
}

describe("takeLock", () => {
  test("a locked file is rejected with the process id of its owner, until its release", () => {
    const release = takeLock(path);
    expect(holder()).toBe(shownPid(process));
    expect(readdirSync(directory)).toEqual(["lock"]);
    expect(statSync(path).mode & 0o777).toBe(0o600);
    release();
    release();
    expect(holder()).toBeUndefined();
  });

  test("the lock of another process is taken over only after that process ends", async () => {
    const { child } = await contender();
    expect(holder()).toBe(shownPid(child));
    await child.signal("SIGKILL");
    expect(holder()).toBeUndefined();
  });

  test("a refusal in the holder's own process does not release the lock", async () => {
    onTestFinished(takeLock(path));
    expect(holder()).toBeDefined();
    expect((await contender()).outcome).toBe("DISTER_ERR_LOCKED");
  });

  test.runIf(HAS_CONTAINERS)("a process in another container is refused", async () => {
    onTestFinished(takeLock(path));
    expect((await contender(IN_CONTAINER)).outcome).toBe("DISTER_ERR_LOCKED");
  });
});

describe.runIf(hasProc())("the lock file of 0.6.0", () => {
  function startTime(): string | undefined {
    const stat = readFileSync("/proc/self/stat", "latin1");
    return stat.slice(stat.lastIndexOf(")") + 2).split(" ")[19];
  }

  test("is respected while its process runs", () => {
    writeFileSync(path, `${process.pid} ${startTime()} ${bootId()}\n`);
    expect(holder()).toBe(process.pid);
  });

  test("is taken over with a dead or reused process id, with another boot id, or with other contents", () => {
    const [pid, start, boot] = [process.pid, startTime(), bootId()];
    for (const stale of [`999999999 1 ${boot}\n`, `${pid} 1 ${boot}\n`, `${pid} ${start} another\n`, "nonsense\n"]) {
      writeFileSync(path, stale);
      expect(holder(), stale).toBeUndefined();
    }
  });
});
