import { expect, test } from "vitest";
import { lastOutputLines } from "./failure-text.ts";
import { outputLines } from "./hint-lines.ts";

test("a verdict and a hint print a run of equal lines once, with its length", () => {
  const output = ["no coupon", "no coupon", "no coupon", "retrying", "no coupon"];
  for (const lines of [lastOutputLines({ reason: "", output }), outputLines(output)])
    expect(lines.slice(1).filter(Boolean)).toEqual(["  | no coupon (3 times)", "  | retrying", "  | no coupon"]);
});
