import { expect, test } from "vitest";
import { fingerprintOf } from "./fingerprint.ts";

test("bodies that differ only in their structure or their types have different fingerprints", () => {
  const scalars = [null, "null", 1, "1", true, "", [], {}];
  const lists = [[1, 2], [12], [[1], 2], [[1, 2]], [2, 1], ["a", "b"], ["ab"], ['a"1:b']];
  const objects = [
    { a: "b" },
    { ab: "" },
    { a: 1, b: 2 },
    { a: 2, b: 1 },
    { a: { b: 2 } },
    { a: {}, b: 2 },
    { waitMs: 1 },
  ];
  const bodies = [...scalars, ...lists, ...objects, Uint8Array.of(1), Uint8Array.of(2)];
  expect(new Set(bodies.map((body) => fingerprintOf("kv.set", {}, body))).size).toBe(bodies.length);
});

test("the order of fields, undefined parameters, and the time to wait make no difference", () => {
  expect(fingerprintOf("txn.run", { a: 1, b: undefined, waitMs: 5 }, [{ x: 1, y: 2 }])).toBe(
    fingerprintOf("txn.run", { a: 1 }, [{ y: 2, x: 1 }]),
  );
});
