import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { clientReference, REFERENCE } from "../src/reference.ts";

test("the reference of the library matches its doc comments", async () => {
  expect(readFileSync(REFERENCE, "utf8"), "run `pnpm reference`").toBe(await clientReference());
});
