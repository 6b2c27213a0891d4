// Runs the built programs and the built library with the Node.js for ARM64, in an emulator. `.ci/run deep` installs both.
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Child } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";

/** The emulator can reach only its own loopback, and all its processes end with the test. */
const UNSHARE = "unshare --map-root-user --net --pid --mount-proc --kill-child".split(" ");

const PROBE = `test -f "$ARM64_NODE_PROGRAM" && command -v qemu-aarch64 && ${UNSHARE.join(" ")} ip link set lo up`;

/** Runs a shell script that starts `$SCENARIO`, in a directory whose name has a space. Returns the report of the scenario. */
async function reportOf(script: string): Promise<string> {
  const cwd = mkdtempSync(join(tmpdir(), "dister platforms-"));
  writeFileSync(join(cwd, "report"), "");
  const env = { SCENARIO: join(import.meta.dirname, "scenario.ts"), NODE_COMPILE_CACHE: "", NODE_NO_WARNINGS: "1" };
  const child = new Child([...UNSHARE, "sh", "-ec", `ip link set lo up; ${script}`], { cwd, env });
  onTestFinished(async () => {
    await child.signal("SIGKILL");
    rmSync(cwd, { recursive: true, maxRetries: 10 });
  });
  const { code } = await child.ended;
  const report = readFileSync(join(cwd, "report"), "utf8");
  expect(code, report + child.output).toBe(0);
  return report;
}

test.runIf(spawnSync("sh", ["-c", PROBE]).status === 0)(
  "one node, the commands, and the library work on ARM64 under QEMU",
  async () => {
    // The kernel cannot start an ARM64 program by itself, so `process.execPath` must name a script that starts QEMU.
    const report = await reportOf(`
    echo '#!/bin/sh\nexec qemu-aarch64 -L /usr/aarch64-linux-gnu "$0.arm64" --require "$0.cjs" "$@"' > node
    echo 'process.execPath = __dirname + "/node";' > node.cjs
    ln -s "$ARM64_NODE_PROGRAM" node.arm64
    chmod +x node
    ./node "$SCENARIO" >report 2>&1`);
    expect(report).toContain("passed on linux arm64");
  },
);
