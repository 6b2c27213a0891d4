import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { PAGES } from "../src/references/pages.ts";
import { fillRegions } from "../src/references/regions.ts";

test.for(Object.entries(PAGES))("%s is up to date; `pnpm docs:update` rewrites it", async ([name, generate]) => {
  const path = join(import.meta.dirname, "../../../docs", name);
  await expect(fillRegions(readFileSync(path, "utf8"), generate())).toMatchFileSnapshot(path);
});
