import { LIMITS } from "@dister/types";
import { expect, test } from "vitest";
import { BodyCache } from "./body-cache.ts";

const EIGHTH = "x".repeat(LIMITS.replyCacheBytesMax / 8);

function setUp() {
  const cache = new BodyCache();
  const source = {};
  const keyOf = (name: string, version = 1) => ({ name, sources: [source, version] });
  const open = (name: string, texts: readonly string[], version?: number) => {
    const reply = { hasEncoded: false, end: (): void => {} };
    function* own(): Generator<string, void> {
      reply.hasEncoded = true;
      yield* texts;
    }
    const chunks = cache.read(keyOf(name, version), own(), { onSent: (end) => (reply.end = end) });
    const rest = (): string => Array.from(chunks, (chunk) => Buffer.from(chunk).toString()).join("");
    return Object.assign(reply, { chunks, rest });
  };
  /** Sends a whole reply, and returns whether it came from the cache. */
  const hits = (name: string, ...texts: string[]): boolean => {
    const reply = open(name, texts);
    expect(reply.rest() === texts.join("")).toBe(true);
    reply.end();
    return !reply.hasEncoded;
  };
  return { cache, source, keyOf, open, hits };
}

test.for([1, 20_000])("a body is returned only for the same sources and the same name of %s characters", (length) => {
  const { cache, source, keyOf, hits } = setUp();
  const name = "a".padStart(length);
  hits(name, "gr", "üße");
  expect(new TextDecoder().decode(cache.get(keyOf(name)))).toBe("grüße");
  expect(cache.get(keyOf("b".padStart(length)))).toBeUndefined();
  for (const sources of [
    [{}, 1],
    [source, 2],
    [source, "1"],
    [undefined, 1],
  ])
    expect(cache.get({ name, sources })).toBeUndefined();
});

test("replies share a body that is still being encoded, also after the first of them has been given up", () => {
  const { cache, keyOf, open } = setUp();
  const [first, second] = [open("a", ["1", "2"]), open("a", ["1", "2"])];
  first.chunks.next();
  first.end();
  expect(cache.get(keyOf("a"))).toBeUndefined();
  expect([second.rest(), second.hasEncoded]).toEqual(["12", false]);
});

test("a full cache drops the least recently used body, and a very long body is not kept", () => {
  const { hits } = setUp();
  for (const name of "abcdefgah") hits(name, EIGHTH);
  expect(Array.from("acdefghb").filter((name) => !hits(name, EIGHTH))).toEqual(["b"]);
  expect([1, 2].map(() => hits("z", EIGHTH, EIGHTH, EIGHTH))).toEqual([false, false]);
});

test.for(["names", "versions"])("the bodies of slow readers with different %s count until they end", (differing) => {
  const { open, hits } = setUp();
  const slow = Array.from({ length: 12 }, (_, at) => {
    const reply = open(differing === "names" ? `a${at}` : "a", [EIGHTH, "end"], at);
    return { ...reply, isShared: reply.chunks.next().value instanceof Uint8Array };
  });
  expect(slow.filter(({ isShared }) => isShared)).toHaveLength(8);
  expect([hits("b", "1"), hits("b", "1")]).toEqual([false, false]);
  expect(slow[7]!.rest()).toBe("end");
  for (const reply of slow) reply.end();
  for (const reply of slow) reply.rest();
  for (const name of "cdefghi") hits(name, EIGHTH);
  expect(Array.from("cdefghi").every((name) => hits(name, EIGHTH))).toBe(true);
});
