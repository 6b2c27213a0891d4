import { createHash } from "node:crypto";
import { globSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { STATE_VERSION } from "@dister/store/internal";
import { expect, test } from "vitest";
import { savedDirectory, savedVersions } from "./upgrade/saved-data.ts";

/** A release with a new state version adds a row. No row ever changes. */
const RELEASED: readonly { release: string; stateVersion: number; sha256: string }[] = [
  { release: "0.6.0", stateVersion: 5, sha256: "dfec37cd96b74436a4280e0533220d9c09743b2ada861427e86b39f04db1329e" },
  { release: "0.7.0", stateVersion: 6, sha256: "a94cb9bb2b3db47e5054432597758ab824899a309a6728b1affe8fb8a5631a09" },
];

test("every saved state version before the present one has been released", () => {
  const earlier = savedVersions().filter((version) => version < STATE_VERSION);
  expect(RELEASED.map(({ stateVersion }) => stateVersion)).toEqual(expect.arrayContaining(earlier));
});

test.each(RELEASED)("the fixtures of $release are as that release has written them", ({ stateVersion, sha256 }) => {
  const cwd = savedDirectory(stateVersion);
  const saved = globSync("**", { cwd }).map((name) => join(cwd, name));
  const layouts = join(import.meta.dirname, `../../../packages/store/test/layouts/${stateVersion}.txt`);
  const hash = createHash("sha256");
  for (const path of [layouts, ...saved.sort()]) if (statSync(path).isFile()) hash.update(readFileSync(path));
  expect(hash.digest("hex"), "Restore these fixtures with Git, and increase STATE_VERSION").toBe(sha256);
});
