import { createHash } from "node:crypto";
import { globSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { savedDirectory } from "./upgrade/saved-data.ts";

/** A release with a new state version adds a row. No row ever changes. */
const RELEASED = [
  { release: "0.5.0", stateVersion: 4, sha256: "96dc70a59b4ca6d786f3728b7fac82737528c0aa58b45e0ef96bbfe3068edee2" },
];

test.each(RELEASED)("the fixtures of $release are as that release has written them", ({ stateVersion, sha256 }) => {
  const cwd = savedDirectory(stateVersion);
  const saved = globSync("**", { cwd }).map((name) => join(cwd, name));
  const layouts = join(import.meta.dirname, `../../../packages/store/test/layouts/${stateVersion}.txt`);
  const hash = createHash("sha256");
  for (const path of [layouts, ...saved.sort()]) if (statSync(path).isFile()) hash.update(readFileSync(path));
  expect(hash.digest("hex"), "Restore these fixtures with Git, and increase STATE_VERSION").toBe(sha256);
});
