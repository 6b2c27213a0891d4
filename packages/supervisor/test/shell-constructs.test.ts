// A worker below each construct of a shell gets one stop signal and finishes its job, and the rest of the command runs as written.

import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { hasProc, until } from "@dister/testing/internal";
import { describe, expect, onTestFinished, test } from "vitest";
import { startTree } from "../src/processes/process-tree.ts";
import { launcherOf, specOf, temporaryDirectory } from "./launching.ts";

/** It dies of a second signal, and of a closed output. */
const WORKER = `const fs = require("node:fs");
const [signal = "SIGTERM", name = "job"] = process.argv.slice(2);
const finish = () => {
  fs.writeSync(1, "printed\\n");
  fs.appendFileSync("log", name + "\\n");
  process.exit();
};
process.once(signal, () => setTimeout(finish, 200));
process.on("SIGUSR2", () => fs.writeFileSync("reloaded", ""));
fs.writeFileSync(name + ".up", "");
setInterval(() => {}, 1000);`;

async function start(shell: string, script: string, graceMs = 600_000) {
  const path = temporaryDirectory();
  writeFileSync(path("worker.cjs"), WORKER);
  const env = { PATH: process.env["PATH"], W: `${process.execPath} worker.cjs` };
  const tree = await startTree([shell, "-c", script], { env, cwd: path(), stdin: "ignore", output: "ignore", graceMs });
  onTestFinished(async () => {
    tree.signal("SIGKILL");
    await tree.ended;
  });
  const names = script.includes("other") ? ["job", "other"] : ["job"];
  await until(() => names.every((name) => existsSync(path(`${name}.up`))));
  const log = (): string =>
    existsSync(path("log")) ? readFileSync(path("log"), "utf8").trim().replaceAll("\n", " ") : "";
  return { tree, path, log };
}

describe.runIf(hasProc())("a worker", () => {
  const inBoth = (script: string, expected: string) =>
    ["sh", "bash"].map((shell) => [shell, script, expected] as const);

  test.for([
    ...inBoth("$W | tee -a log", "job printed"),
    // `awk` is a wrapper that ends at the signal, and leaves its worker behind.
    ["sh", `awk 'BEGIN { system("exec " ENVIRON["W"]) }' | tee -a log`, "job printed"],
    ["sh", "$W 2>&1 | cat | (sleep 0.1; sort >> log)", "job printed"],
    ["sh", "mkfifo pipe; sort < pipe >> log & $W > pipe; wait", "job printed"],
    ["sh", "true && $W && sleep 0.1 && echo after >> log", "after job"],
    ["sh", "(cd .; $W; echo inner >> log); echo outer >> log", "inner job outer"],
    ["sh", "$W & $W SIGTERM other & wait; echo after >> log", "after job other"],
    ["sh", "trap 'over=1' TERM; until [ $over ]; do $W; done; echo after >> log", "after job"],
    ...inBoth("trap 'kill -HUP $!; wait; echo trap >> log' TERM; $W SIGHUP & wait", "job trap"),
    ...inBoth("trap 'kill $!; wait' TERM; $W & wait", "job"),
    ...inBoth("trap 'echo trap >> log' TERM; $W; :", "job trap"),
    ["bash", "trap 'cp log seen; cat seen >> log' EXIT; $W; :", "job job"],
    ["bash", "$W > >(sleep 0.1; sort >> log)", "job printed"],
    ["bash", "exec > >(sort >> log); $W; echo after", "after job printed"],
  ] as const)("finishes its job below %s -c %s", async ([shell, script, expected]) => {
    const { tree, log } = await start(shell, script);
    await tree.stop("SIGTERM", 50);
    expect(log().split(" ").sort().join(" ")).toBe(expected);
  });

  test("in a loop is stopped, and so is a copy that the loop has just started", async () => {
    const { tree, log } = await start("sh", "while true; do $W; done");
    await tree.stop("SIGTERM");
    expect(log()).toMatch(/^job(?: job)?$/);
  });

  test.for(["sleep 600 | $W", "trap exit TERM; $W & wait"])(
    "gets the signal after a while if the rest of %s has ended without it",
    { tags: "slow" },
    async (script) => {
      const { tree, log } = await start("sh", script, 8_000);
      await tree.stop("SIGTERM");
      expect(log()).toBe("job");
    },
  );

  test.for(["sh", "bash"])("gets SIGINT below %s, which catches that signal without a trap", async (shell) => {
    const { tree, log } = await start(shell, "$W SIGINT & wait");
    await tree.stop("SIGINT");
    expect(log()).toBe("job");
  });

  test("gets a signal that is passed on, and the reader of its output does not", async () => {
    const { tree, log, path } = await start("sh", "$W | sort >> log");
    tree.signalProgram("SIGUSR2");
    await until(() => existsSync(path("reloaded")));
    await tree.stop("SIGTERM");
    expect(log()).toBe("job printed");
  });
});

describe.runIf(hasProc())("a script that traps the stop signal", () => {
  /** The job dies of the signal. It lasts until the witness has got the signal, which is sent to all receivers in one turn. */
  const JOB = ": > job.up; until [ -e signaled ]; do sleep 0.05 || exit; done; echo finished";
  const WITNESS = "trap ': > signaled; exit' TERM; : > witness.up; while :; do sleep 0.05; done";

  async function logAfterStop(shell: string, command: string, port: "none" | "free"): Promise<string> {
    const path = temporaryDirectory();
    const SCRIPT = `exec > log; trap 'over=1' TERM; until [ $over ]; do ${command}; done; echo stopped`;
    const line = `sh -c "$WITNESS" & ${shell} -c "$SCRIPT"; wait`;
    const spec = specOf({ command: ["sh", "-c", line], port, stopTimeoutMs: 3_600_000 }, { JOB, WITNESS, SCRIPT });
    const running = await launcherOf().start({ number: 1, spec, directory: path() });
    await until(() => existsSync(path("job.up")) && existsSync(path("witness.up")));
    await running.stop();
    return readFileSync(path("log"), "utf8");
  }

  const commands = ['sh -c "$JOB"', 'sh -c "$JOB" | cat', 'echo "$JOB" | sh', 'out=$(sh -c "$JOB"); echo "$out"'];
  test.for(["sh", "bash"].flatMap((shell) => commands.map((command) => [shell, command] as const)))(
    "in %s finishes its running job %s",
    async ([shell, command]) => {
      // On a busy machine, the script can get the signal so long after the witness that it has run further jobs.
      expect(await logAfterStop(shell, command, "none")).toMatch(/^(?:finished\n)+stopped\n$/);
    },
  );

  test("does not delay the signal for a server", async () => {
    expect(await logAfterStop("sh", "sh -c ': > job.up; exec sleep 3600'", "free")).toBe("stopped\n");
  });
});
