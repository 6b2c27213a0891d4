import type { Command } from "commander";
import { afterEach, expect, test, vi } from "vitest";
import { Capture } from "../test/capture.ts";
import { noSession } from "../test/no-session.ts";
import { assertPlatform } from "./platforms.ts";
import { buildProgram } from "./program.ts";
import { run } from "./run.ts";

afterEach(() => void vi.restoreAllMocks());

function namesBelow({ commands }: Command): string[] {
  return commands.flatMap((one) => [one.name(), ...namesBelow(one).map((name) => `${one.name()} ${name}`)]);
}

test.each([
  ["linux", [], []],
  ["darwin", [], ["init", "join", "leave", "logs"]],
  ["win32", [], ["init", "join", "leave", "logs", "run"]],
  ["win32", ["vm1"], ["init", "join", "leave", "run"]],
] as const)("of all commands, %s with the hosts %j refuses %j", async (platform, hosts, expected) => {
  vi.spyOn(process, "platform", "get").mockReturnValue(platform);
  const refused: string[] = [];
  for (const name of namesBelow(buildProgram(noSession, () => {})).sort())
    await assertPlatform({ name, options: {}, hosts: async () => hosts }).catch(() => refused.push(name));
  expect(refused).toEqual(expected);
});

// The paths cannot exist, so that a command which is not refused changes nothing.
test.each([
  ["darwin", "init --dir /dev/null/node"],
  ["darwin", "leave --dir /dev/null/node"],
  ["darwin", "run no-such-service --install --user no-such-user"],
  ["darwin", "run no-such-service --uninstall"],
  ["darwin", "logs no-such-service"],
  ["win32", "run no-such-service --state-dir /dev/null/state"],
] as const)("on %s, dister %s says in one sentence that it needs Linux", async (platform, line) => {
  vi.spyOn(process, "platform", "get").mockReturnValue(platform);
  const io = new Capture();
  expect(await run(line.split(" "), io)).toBe(1);
  expect(io.out + io.err).toMatch(/^dister \w+ (--\w+ )?needs Linux[^.\n]*\n$/);
});
