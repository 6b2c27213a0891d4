import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";

const ROOT = join(import.meta.dirname, "../../..");
const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");

test("no code creates a conflict without its condition", () => {
  const sources = globSync("{apps,packages}/*/src/**/*.ts", { cwd: ROOT }).filter((path) => !path.endsWith(".test.ts"));
  const withoutCondition = /new (?:\w+Error|Rejection)\(\s*"DISTER_ERR_CONFLICT"(?![^;]*\{\s*condition\b)/;
  expect(sources.length).toBeGreaterThan(0);
  expect(sources.filter((path) => withoutCondition.test(read(path)))).toEqual([]);
});
