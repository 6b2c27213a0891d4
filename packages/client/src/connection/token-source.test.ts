import { ManualClock } from "@dister/testing";
import { expect, test, vi } from "vitest";
import { platform } from "./node-platform.ts";
import { tokenFromEnvironment } from "./token-source.ts";

const env = { DISTER_TOKEN_FILE: "token.txt", DISTER_TOKEN: "ignored" };

function missing(): string {
  throw Object.assign(new Error("no such file"), { code: "ENOENT" });
}

test("a new token takes effect within a second, and the last token applies while its file is missing or empty", () => {
  const clock = new ManualClock();
  const readFile = vi.fn<() => string>();
  const token = tokenFromEnvironment({ ...platform, env, clock, readFile });
  const tokens = [() => "old\n", missing, () => "", () => "new"].map((read) => {
    readFile.mockImplementation(read);
    clock.advance(1_000);
    return token();
  });
  expect(tokens).toEqual(["old", "old", "old", "new"]);
});

test("a token file that has never had a token is an error, even if DISTER_TOKEN is set", () => {
  expect(tokenFromEnvironment({ ...platform, env, readFile: missing })).toThrow("token.txt (ENOENT)");
});
