import { spawnSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { run } from "../src/run.ts";
import { ROOT } from "../src/staged.ts";

const ACTIONLINT = process.env["ACTIONLINT_PROGRAM"] || "actionlint";
const DIRECTORY = ".github/workflows";

it.skipIf(spawnSync(ACTIONLINT, ["-version"]).status !== 0)("the workflows are valid for actionlint", async () => {
  const files = readdirSync(join(ROOT, DIRECTORY)).map((file) => join(DIRECTORY, file));
  // The result must not depend on which other linters this machine has.
  expect(await run(ACTIONLINT, ["-shellcheck=", "-pyflakes=", ...files], ROOT)).toBe("");
});
