import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";

const RUN = fileURLToPath(new URL("frozen-run.ts", import.meta.url));

it("a frozen disk is thawed when all processes of its run are killed", async (test) => {
  const directory = mkdtempSync(join(tmpdir(), "dister-frozen-"));
  test.onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const run = spawn(process.execPath, ["--conditions=@dister/source", RUN, directory], {
    stdio: ["ignore", "pipe", "inherit"],
    env: { ...process.env, TMPDIR: directory },
    detached: true,
  });
  const closed = once(run, "close");
  const [first] = (await Promise.race([once(run.stdout, "data"), closed])) as [unknown];
  test.skip(first === 0, "this machine cannot freeze a disk");
  expect(String(first)).toBe("blocked\n");

  process.kill(-run.pid!, "SIGKILL");
  // The blocked process keeps the output open, and it cannot end while the disk is frozen.
  expect(await closed).toEqual([null, "SIGKILL"]);
});
