// Runs the built programs and the built library with the Node.js of other platforms, in emulators. `.ci/run deep` installs those.
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Child } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";

/** The emulators can reach only their own loopback, and all their processes end with the test. */
const UNSHARE = "unshare --map-root-user --net --pid --mount-proc --kill-child".split(" ");

function canRun(emulator: string, nodeVariable: string): boolean {
  const probe = `test -f "$${nodeVariable}" && command -v ${emulator} && ${UNSHARE.join(" ")} ip link set lo up`;
  return spawnSync("sh", ["-c", probe]).status === 0;
}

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

test.runIf(canRun("wine", "WINDOWS_NODE_PROGRAM"))(
  "three nodes, the commands, and the library work under Wine",
  async () => {
    const report = await reportOf(`
    export WINEPREFIX="$PWD/wine" WINEDEBUG=-all WINEDLLOVERRIDES="mscoree,mshtml=" NODE_SKIP_PLATFORM_CHECK=1
    wine winecfg -v win10
    # Node.js cannot write to a Unix pipe under Wine, so cmd.exe opens the report.
    printf '@"%s" "Z:%s" 3 <nul >report 2>&1' "$(winepath -w "$WINDOWS_NODE_PROGRAM")" "$SCENARIO" > scenario.cmd
    wine cmd /c scenario.cmd`);
    expect(report).toContain("passed on win32 x64");
  },
);

test.runIf(canRun("qemu-aarch64", "ARM64_NODE_PROGRAM"))(
  "one node, the commands, and the library work on ARM64 under QEMU",
  async () => {
    // The kernel cannot start an ARM64 program by itself, so `process.execPath` must name a script that starts QEMU.
    const report = await reportOf(`
    echo '#!/bin/sh\nexec qemu-aarch64 -L /usr/aarch64-linux-gnu "$0.arm64" --require "$0.cjs" "$@"' > node
    echo 'process.execPath = __dirname + "/node";' > node.cjs
    ln -s "$ARM64_NODE_PROGRAM" node.arm64
    chmod +x node
    ./node "$SCENARIO" 1 >report 2>&1`);
    expect(report).toContain("passed on linux arm64");
  },
);
