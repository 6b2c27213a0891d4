// Runs the code for processes and directories in a child that lacks descriptors or rights, or that has mounts of its own.

import { spawnSync } from "node:child_process";
import { chmodSync, existsSync, linkSync, mkdirSync, readdirSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { Child, hasProc } from "@dister/testing/internal";
import { describe, expect, test } from "vitest";
import { temporaryDirectory } from "./launching.ts";

const canMount = spawnSync("unshare", ["--mount", "true"]).status === 0;

/** Runs a module below a wrapper, and returns what it has printed. */
async function outputOf(wrapper: readonly string[], script: string, cwd: string): Promise<string> {
  const from = (name: string): string => JSON.stringify(import.meta.resolve(`../src/processes/${name}.ts`));
  const imports = `import fs from "node:fs";
    import { setTimeout as delay } from "node:timers/promises";
    import { startTree } from ${from("process-tree")};
    import { ReleaseDirectory } from ${from("release-directory")};
    const directory = new ReleaseDirectory(process.cwd() + "/v1");
    const held = [];
    const exhaust = () => { try { for (;;) held.push(fs.openSync("/dev/null")); } catch {} };
    const free = (count) => held.splice(0, count).forEach((descriptor) => fs.closeSync(descriptor));`;
  const node = [process.execPath, "--conditions=@dister/source", "--input-type=module"];
  const child = new Child([...wrapper, ...node, "-e", `${imports}\n${script}`], { cwd });
  const { stdout, stderr } = await child.ended;
  return (stdout + stderr).trim();
}

describe.runIf(hasProc())("without descriptors", () => {
  const LIMITED = ["sh", "-c", 'ulimit -n 256; exec "$@"', "limited"];

  test("a start fails cleanly, however few are left, and leaks none", async () => {
    const script = `const start = () => startTree(["true"], { env: process.env, stdin: "ignore", output: "capture", graceMs: 0 });
      const codes = new Set();
      for (let count = 0, tree; tree === undefined; count++) {
        exhaust();
        free(count);
        tree = await start().catch((error) => void codes.add(error.cause.code));
        if (count > 50) throw new Error("descriptors have leaked");
      }
      console.log(...codes);`;
    expect(await outputOf(LIMITED, script, temporaryDirectory()())).toBe("EMFILE");
  });

  test("a tree does not count as ended, and its stop goes on when descriptors are back", async () => {
    const script = `const options = { env: process.env, stdin: "ignore", graceMs: 600_000 };
      const orphaned = await startTree(["sh", "-c", "sleep 600 & exec sleep 600"], options);
      const stopped = await startTree(["sleep", "600"], options);
      process.stdout.write("");
      exhaust();
      process.kill(orphaned.pid);
      await orphaned.exited;
      stopped.signalProgram("SIGCONT");
      const stopping = stopped.stop("SIGHUP");
      console.log(await Promise.race([orphaned.ended, delay(200, "alive")]));
      free(100);
      console.log(String(await stopping), String(await orphaned.stop()));`;
    expect(await outputOf(LIMITED, script, temporaryDirectory()())).toBe("alive\n129 143");
  });
});

describe.runIf(hasProc())("the removal of a release", () => {
  function setUp() {
    const path = temporaryDirectory();
    for (const name of [".dister", "shared"]) mkdirSync(path(name));
    writeFileSync(path("shared", "photo"), "", { mode: 0o444 });
    return path;
  }

  test("deletes read-only directories, and changes nothing behind a link", async () => {
    const path = setUp();
    const asOwner = process.geteuid?.() === 0 ? ["setpriv", "--bounding-set=-all"] : [];
    await outputOf([], "await directory.create()", path());
    mkdirSync(path("v1", "cache", "closed", "module"), { recursive: true });
    linkSync(path("shared", "photo"), path("v1", "cache", "closed", "module", "file"));
    symlinkSync(path("shared"), path("v1", "cache", "link"));
    for (const name of ["v1/cache/closed/module", "v1/cache", "shared"]) chmodSync(path(name), 0o555);
    chmodSync(path("v1/cache/closed"), 0);
    expect(await outputOf(asOwner, "await directory.remove()", path())).toBe("");
    const modes = ["shared", "shared/photo"].map((name) => statSync(path(name)).mode & 0o777);
    chmodSync(path("shared"), 0o755);
    expect([existsSync(path("v1")), modes]).toEqual([false, [0o555, 0o444]]);
  });

  test.runIf(canMount)("leaves a bind mount alone, deletes the rest, and is completed after the unmount", async () => {
    const path = setUp();
    const script = `const { execSync } = await import("node:child_process");
      await directory.create();
      execSync("mkdir -p 'v1/public/up loads' v1/lib; touch v1/public/a v1/b; mount --bind shared 'v1/public/up loads'");
      await directory.remove().catch(({ message }) => console.log(message));
      console.log(fs.readdirSync("v1", { recursive: true }).sort().join());
      execSync("umount 'v1/public/up loads'");
      await directory.remove();`;
    expect((await outputOf(["unshare", "--mount"], script, path())).split("\n")).toEqual([
      expect.stringContaining("up loads is mounted"),
      "public,public/up loads,public/up loads/photo",
    ]);
    expect([existsSync(path("v1")), readdirSync(path("shared"))]).toEqual([false, ["photo"]]);
  });
});
