import { expect, test } from "vitest";
import { SortedList } from "./sorted-list.ts";

test("a sorted list equals a sorted set after any changes, and its frozen blocks never change", () => {
  const list = new SortedList<number>((a, b) => a - b);
  const values = new Set<number>();
  const frozen: [blocks: readonly (readonly number[])[], expected: number[]][] = [];
  for (let step = 0; step < 12_000; step++) {
    const value = (step * 7_919) % 3_001;
    // The list grows to many blocks, and then loses all of them.
    if (step < 8_000 && step % 5 > 0) {
      list.set(value);
      values.add(value);
    } else {
      list.delete(value);
      values.delete(value);
    }
    if (step % 333 > 0) continue;
    const sorted = [...values].sort((a, b) => a - b);
    expect([list.first, list.values(), [...list]]).toEqual([sorted[0], sorted, sorted]);
    frozen.push([list.frozen(), sorted]);
  }
  for (const [blocks, expected] of frozen) expect(blocks.flat()).toEqual(expected);
  expect(list.values()).toEqual([]);
});
