import { expect, test } from "vitest";
import { chunksOf } from "../dispatch/json-chunks.ts";
import { BodyCache, CACHE_BYTES_MAX } from "./body-cache.ts";

function setUp() {
  const cache = new BodyCache();
  const source = {};
  const keyOf = (name: string) => ({ name, sources: [source, 1] });
  const fill = (name: string, ...texts: string[]) => cache.fill(keyOf(name), chunksOf(texts, 1));
  return { cache, source, keyOf, fill, has: (name: string) => cache.get(keyOf(name)) !== undefined };
}

test("a body is returned only once it is complete, and only for the same name and the same sources", () => {
  const { cache, source, keyOf, fill, has } = setUp();
  const reader = fill("a", "gr", "üße");
  reader.next();
  expect(has("a")).toBe(false);
  Array.from(reader);
  expect([new TextDecoder().decode(cache.get(keyOf("a"))), has("b")]).toEqual(["grüße", false]);
  for (const sources of [
    [{}, 1],
    [source, 2],
    [source, "1"],
    [undefined, 1],
  ])
    expect(cache.get({ name: "a", sources })).toBeUndefined();
});

test("a full cache drops the least recently used body, and a very long body is not kept", () => {
  const { fill, has } = setUp();
  const text = "x".repeat(CACHE_BYTES_MAX / 8);
  for (const name of "abcdefghi") {
    Array.from(fill(name, text));
    has("a");
  }
  Array.from(fill("z", text, text, text));
  expect(Array.from("abcdefghiz").filter(has).join("")).toBe("adefghi");
});
