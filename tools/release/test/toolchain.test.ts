import { afterEach, expect, test, vi } from "vitest";
import { spawnArguments } from "../../toolchain.mjs";

const ARGS = ["C:\\My Files\\", "a&b", 'say "hi"'];

afterEach(() => void vi.restoreAllMocks());

test("on Windows, the program of an npm package runs in a shell, with quoted arguments", () => {
  vi.spyOn(process, "platform", "get").mockReturnValue("win32");
  expect(spawnArguments("pnpm", ARGS, {})).toEqual(['pnpm "C:\\My Files\\\\" "a&b" "say ""hi"""', [], { shell: true }]);
});

test.each([
  ["win32", "node"],
  ["darwin", "pnpm"],
] as const)("on %s, %s runs without a shell", (platform, command) => {
  vi.spyOn(process, "platform", "get").mockReturnValue(platform);
  expect(spawnArguments(command, ARGS, {})).toEqual([command, ARGS, {}]);
});
