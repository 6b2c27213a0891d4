import { readFileSync } from "node:fs";
import { LIMITS } from "@dister/types";
import { expect, test } from "vitest";
import { TestedElsewhere } from "./attack.ts";
import { ATTACKS } from "./attacks.ts";

test("every limit has an attack, or names a test that exists", () => {
  expect(Object.keys(ATTACKS).sort()).toEqual(Object.keys(LIMITS).sort());
  for (const [limit, elsewhere] of Object.entries(ATTACKS)) {
    if (!(elsewhere instanceof TestedElsewhere)) continue;
    const source = readFileSync(new URL(`../../../../${elsewhere.file}`, import.meta.url), "utf8");
    expect.soft(source.includes(elsewhere.test), limit).toBe(true);
  }
});
