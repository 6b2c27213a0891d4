import { expect, test } from "vitest";
import { changedNameLines, hiddenLines, isEnvironment } from "./hidden-values.ts";

test.each(["env", "shop/env", "@deploy/shop/now/head", "shop/.env", "shop/prod.env", "shop/.env.local"])(
  "%s is an environment by its name",
  (key) => expect(isEnvironment(key, "anything")).toBe(true),
);

test.each(["A=1", '{"A":1}', "broken\n export DB_URL = x", "# OLD=1", '{"a":1, "DB":"x'])(
  "%j is an environment under any key, also as bytes",
  (text) => {
    expect(isEnvironment("k", text)).toBe(true);
    expect(isEnvironment("k", undefined, new TextEncoder().encode(text))).toBe(true);
  },
);

test.each(["blue", '{"rates":{"EUR":1}}', '{"poolSize":10,"currency":"EUR"}', "QQ==", "http://h/?A=1"])(
  "%j is no environment",
  (text) => {
    expect(isEnvironment("shop/envelope", text)).toBe(false);
  },
);

test("only the release is shown with its value", () => {
  expect(hiddenLines("k", "A=1\nB=sealed:0123abcd:AAAA\nRELEASE=v1")).toEqual([
    "A (hidden)",
    "B (sealed)",
    "RELEASE=v1",
  ]);
  expect(changedNameLines("k", "A=1\nB=1\nC=1\nRELEASE=v1", "A=1\nB=2\nD=1\nRELEASE=v2")).toEqual([
    "added: D",
    "changed: B, RELEASE (v1 -> v2)",
    "removed: C",
  ]);
});
