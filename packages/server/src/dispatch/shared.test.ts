import { expect, it } from "vitest";
import { type Chunk, SharedChunks } from "./shared.ts";

function source(generated: string[], failsAt?: string): Generator<Chunk, void> {
  return (function* () {
    for (const text of ["aa", "bb", "cc", "dd"]) {
      if (text === failsAt) throw new Error("failed");
      generated.push(text);
      yield text;
    }
  })();
}

it("shared chunks are generated once, by whichever reader is ahead", () => {
  const shared = new SharedChunks();
  const generated = [] as string[];
  const slow = shared.read(source(generated));
  const first = slow.next().value;
  const fast = [...shared.read(source(generated))];
  expect([first, ...slow].every((chunk, at) => chunk === fast[at])).toBe(true);
  expect([fast.join(""), generated.join("")]).toEqual(["aabbccdd", "aabbccdd"]);
});

it("beyond the limit of shared chunks, each reader gets the rest from its own source", () => {
  let count = 0;
  const shared = new SharedChunks(() => ++count < 2);
  const texts = [[...shared.read(source([]))], [...shared.read(source([]))]];
  expect(texts.map((chunks) => chunks.join(""))).toEqual(["aabbccdd", "aabbccdd"]);
  expect(texts[0]!.filter((chunk) => typeof chunk !== "string")).toHaveLength(2);
});

it("a failed source of shared chunks fails its own reader, and shortens no other reply", () => {
  const shared = new SharedChunks();
  const first = shared.read(source([], "cc"));
  first.next();
  expect([...shared.read(source([]))].join("")).toBe("aabbccdd");
  expect(() => [...first]).toThrow("failed");
});
