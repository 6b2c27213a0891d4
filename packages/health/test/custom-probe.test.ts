import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isRunning, until } from "@dister/testing/internal";
import { afterAll, describe, expect, test } from "vitest";
import { customProbe } from "../src/index.ts";
import { OUTPUT_CHARS_MAX } from "../src/internal.ts";

const directory = mkdtempSync(join(tmpdir(), "dister-custom-"));
afterAll(() => rmSync(directory, { recursive: true }));
let made = 0;

function script(text: string): string {
  const path = join(directory, `check-${made++}`);
  writeFileSync(path, `#!/bin/sh\n${text}\n`);
  chmodSync(path, 0o755);
  return path;
}

const run = (path: string, rest = "", timeoutMs = 20_000) =>
  customProbe({ script: `${path}${rest}`, allowed: [path], timeoutMs });

test.each([
  ["echo 0", undefined, "rejected"],
  ["exit 1", undefined, "rejected"],
  ["exit 2", "exit-code", "rejected"],
  ["kill -9 $$", undefined, "unreachable"],
  ["kill -9 $$", "exit-code", "unreachable"],
  ["no-such-command", undefined, "unreachable"],
] as const)("the script `%s` with the result %s fails as %s", async (text, result, failure) => {
  const probing = customProbe({ script: script(text), allowed: "any", result, timeoutMs: 20_000 });
  expect(await probing).toMatchObject({ ok: false, failure, answered: failure === "rejected" });
});

test.each([
  ["printf 1", true, "printed 1"],
  ["echo 1", true, "printed 1"],
  ["echo 1; exit 3", true, "printed 1"],
  ["echo 0", false, "did not print 1, ended with exit code 0"],
  ["echo 11", false, "did not print 1, ended with exit code 0"],
  ["echo s3cret; exit 7", false, "did not print 1, ended with exit code 7"],
  ["echo 1 >&2", false, "did not print 1, ended with exit code 0"],
  ["kill -9 $$", false, "did not print 1, ended with SIGKILL"],
])("the script '%s' is ok: %s", async (text, ok, output) => {
  expect(await run(script(text))).toMatchObject({ ok, output });
});

test.each([
  ["seq 100000", true, undefined],
  ["exit 1", true, true],
  ["echo 1; exit 2", false, undefined],
])("by its exit code, the script '%s' is ok: %s", async (text, ok, warning) => {
  const path = script(text);
  const result = await customProbe({ script: path, allowed: [path], result: "exit-code", timeoutMs: 20_000 });
  expect([result.ok, result.warning]).toEqual([ok, warning]);
});

describe("a trusted script", () => {
  const runTrusted = (text: string, result?: "exit-code") =>
    customProbe({ script: script(text), allowed: "any", isTrusted: true, result, timeoutMs: 20_000 });

  test.each([
    ["echo full; exit 2", "exit-code", false, "ended with exit code 2: full"],
    ["printf 'a\\nb\\033c' >&2", "exit-code", true, "ended with exit code 0: a b c"],
    ["exit 2", "exit-code", false, "ended with exit code 2"],
    ["echo full >&2", undefined, false, "did not print 1, ended with exit code 0: full"],
  ] as const)("`%s` shows what it prints", async (text, result, ok, output) => {
    expect(await runTrusted(text, result)).toMatchObject({ ok, output });
  });

  test("can print any amount, of which the start is shown", async () => {
    const { ok, output } = await runTrusted("seq 200000; seq 200000 >&2", "exit-code");
    expect([ok, output.length]).toEqual([true, OUTPUT_CHARS_MAX]);
  });

  test("passes although a process outside of its group keeps its pipes open", async () => {
    const holder = 'require("child_process").spawn("sleep", ["60"], { detached: true, stdio: "inherit" })';
    const { ok, output } = await runTrusted(
      `"${process.execPath}" -p 'c = ${holder}; c.unref(); String(c.pid)'`,
      "exit-code",
    );
    expect(ok).toBe(true);
    process.kill(Number(output.split(": ")[1]));
  });
});

/** Waits until all processes listed in a file have ended. */
async function allEnd(pids: string): Promise<void> {
  for (const pid of readFileSync(pids, "utf8").trim().split("\n")) await until(() => !isRunning(Number(pid)));
}

describe("X10 a script", () => {
  const evidence = join(directory, "evidence");

  test("a script runs only if its path is allowed", async () => {
    const path = script(`touch ${evidence}`);
    for (const [allowed, output] of [
      ["off", "custom checks are off on the checking node"],
      [[], "the executable is not in Checks.custom of the checking node"],
      [[`${path}x`, "/bin/sh"], "the executable is not in Checks.custom of the checking node"],
    ] as const) {
      expect(await customProbe({ script: path, allowed, timeoutMs: 20_000 })).toMatchObject({
        ok: false,
        failure: "notRun",
        output,
      });
    }
    // Another notation of an allowed path, and names without a path, are not allowed.
    for (const other of [`${directory}/../${path.slice(tmpdir().length + 1)}`, "sh", "./check-0", "", "[1]", '["']) {
      expect((await customProbe({ script: other, allowed: [path, "sh"], timeoutMs: 20_000 })).ok).toBe(false);
    }
    const longer = script(`touch ${evidence}`);
    expect((await customProbe({ script: longer, allowed: [longer.slice(0, -1)], timeoutMs: 20_000 })).ok).toBe(false);
    expect(existsSync(evidence)).toBe(false);
  });

  test("a script gets its arguments unchanged, without a shell", async () => {
    const out = join(directory, "words");
    const path = script(`printf '%s\\n' "$@" > ${out}; echo 1`);
    const words = [
      ";touch",
      evidence,
      "$(touch",
      `${evidence})`,
      "`id`",
      "|",
      "&&",
      "*",
      ">",
      evidence,
      "$HOME",
      "'a",
      "b'",
    ];
    expect(await run(path, ` ${words.join("  ")}`)).toMatchObject({ ok: true });
    expect(readFileSync(out, "utf8").trimEnd().split("\n")).toEqual(words);
    const list = JSON.stringify([path, "two words", "$HOME;id", ""]);
    expect(await customProbe({ script: list, allowed: [path], timeoutMs: 20_000 })).toMatchObject({ ok: true });
    expect(readFileSync(out, "utf8").split("\n")).toEqual(["two words", "$HOME;id", "", ""]);
    expect(existsSync(evidence)).toBe(false);
  });

  test("a script does not inherit the environment of the process", async () => {
    const out = join(directory, "environment");
    process.env["DISTER_SECRET"] = "s3cret";
    try {
      expect(await run(script(`/usr/bin/env > ${out}; /bin/pwd >> ${out}; echo 1`))).toMatchObject({ ok: true });
    } finally {
      delete process.env["DISTER_SECRET"];
    }
    const names = readFileSync(out, "utf8")
      .trimEnd()
      .split("\n")
      .map((line) => line.split("=", 1)[0]);
    expect(names.filter((name) => !["PATH", "LANG", "PWD", "OLDPWD", "_", "SHLVL"].includes(name!))).toEqual(["/"]);
  });

  test("a script is killed at its timeout, with all its child processes", { tags: "slow" }, async () => {
    const pids = join(directory, "pids");
    const path = script(`sleep 1000 & echo $! > ${pids}; sleep 1000 & echo $! >> ${pids}; echo $$ >> ${pids}; wait`);
    const probing = run(path, "", 2_000);
    expect(await probing).toMatchObject({ ok: false, output: "timed out after 2000 ms" });
    await allEnd(pids);
  });

  test("child processes that a script leaves running are killed", async () => {
    const pids = join(directory, "left-pids");
    // One of them keeps the output of the script open, the other does not.
    const path = script(`sleep 1000 & echo $! > ${pids}; sleep 1000 > ${directory}/null & echo $! >> ${pids}; echo 1`);
    expect(await run(path)).toMatchObject({ ok: true, output: "printed 1" });
    await allEnd(pids);
  });

  test("output after the end of a check is ignored, even from a process that has left the process group", {
    tags: "slow",
  }, async () => {
    const pids = join(directory, "away-pids");
    // The remaining process prints until its output has no reader.
    const path = script(`setsid sh -c 'echo $$ > ${pids}; while echo 1; do sleep 0.05; done' & wait`);
    expect(await run(path, "", 2_000)).toMatchObject({ ok: false, output: "timed out after 2000 ms" });
    await allEnd(pids);
  });

  test("a script that prints without an end fails", async () => {
    const path = script("while :; do echo 1111111111111111111111111111; done");
    expect(await run(path)).toMatchObject({ ok: false, output: "printed more than 1024 bytes" });
  });

  test("a script that is missing or not executable fails", async () => {
    expect(await run(join(directory, "missing"))).toMatchObject({ ok: false, output: "ENOENT" });
    const path = script("echo 1");
    chmodSync(path, 0o600);
    expect(await run(path)).toMatchObject({ ok: false, output: "EACCES" });
  });
});
