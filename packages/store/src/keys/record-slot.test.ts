import type { KvRecord } from "@dister/types";
import fc from "fast-check";
import { expect, test } from "vitest";
import { RecordSlot } from "./record-slot.ts";

/** Texts around the size of a slot, whose last characters have one to four bytes. */
const value = fc
  .tuple(fc.oneof(fc.nat(3), fc.integer({ min: 240, max: 260 })), fc.array(fc.constantFrom("a", "ä", "€", "😀")))
  .map(([length, end]) => "x".repeat(length) + end.join(""));
const index = fc.maxSafeNat();
const record: fc.Arbitrary<KvRecord> = fc.record(
  { key: fc.string(), value, createIndex: index, modifyIndex: index, version: index, lease: fc.constant(7) },
  { requiredKeys: ["key", "value", "createIndex", "modifyIndex", "version"] },
);

test("every slot returns its last record, whatever it and its neighbors have held", () => {
  fc.assert(
    fc.property(fc.array(fc.tuple(fc.nat(2), fc.option(record))), (writes) => {
      const supply = RecordSlot.supply();
      const slots = [0, 1, 2].map(() => supply.next().value);
      const expected: (KvRecord | null)[] = [null, null, null];
      for (const [at, written] of writes) {
        slots[at]!.set(written);
        expected[at] = written;
        expect(slots.map((slot) => slot.get())).toEqual(expected);
      }
    }),
    { numRuns: 500 },
  );
});
