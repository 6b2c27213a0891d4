import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { startRemote } from "./ssh.ts";

const SSH = spawnSync("sh", ["-c", "command -v ssh"], { encoding: "utf8" }).stdout?.trim();

/** Returns the settings with which the real `ssh` would make our call. With `-G`, it prints them and does not connect. */
async function settingsWith(configuration: string): Promise<string> {
  const directory = mkdtempSync(join(tmpdir(), "dister-ssh-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, "config");
  writeFileSync(file, configuration);
  writeFileSync(join(directory, "ssh"), `#!/bin/sh\nexec ${SSH} -G -F ${file} "$@"`, { mode: 0o755 });
  const remote = startRemote("127.0.0.1", ["status"], { env: { PATH: directory }, stderr: process.stderr });
  const [settings, { exitCode, error }] = await Promise.all([text(remote.stdout), remote.ended]);
  expect(exitCode, error).toBe(0);
  return settings;
}

test
  .skipIf(!SSH)
  .each([
    "RemoteCommand tmux attach",
    "RequestTTY force",
    "SessionType none",
    "ForkAfterAuthentication yes",
    "StdinNull yes",
    "PermitLocalCommand yes",
  ])("%s in the user's configuration does not change the call of ssh", async (line) => {
  expect(await settingsWith(`IgnoreUnknown *\n${line}`)).toBe(await settingsWith("IgnoreUnknown *"));
});

test.skipIf(!SSH)(
  "the rest of the user's configuration applies, also if it has options of another system",
  async () => {
    expect(await settingsWith("IgnoreUnknown UseKeychain\nUseKeychain yes\nUser deploy")).toMatch(/^user deploy$/m);
  },
);
