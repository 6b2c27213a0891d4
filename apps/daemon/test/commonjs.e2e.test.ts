import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";

test("the test nodes load as CommonJS without any ES module, as Jest needs", async () => {
  const args = [
    "--no-experimental-require-module",
    "--print",
    'typeof require("@dister/daemon/testing").startTestNode',
  ];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: join(import.meta.dirname, "..") });
  expect(stdout).toBe("function\n");
});
