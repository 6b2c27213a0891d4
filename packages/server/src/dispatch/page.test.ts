import * as fc from "fast-check";
import { expect, test } from "vitest";
import { indexedPageOf, numericCursor, pageOf, withPrefix } from "./page.ts";

const name = fc.stringMatching(/^[abc]{1,3}$/);
const nameOf = (item: { readonly name: string }): string => item.name;

test("a page from an index equals the page of the whole list, and reads at most two further items", async () => {
  const queries = fc.record({ prefix: name, after: name, limit: fc.nat(4) }, { requiredKeys: [] });
  const property = fc.property(fc.uniqueArray(name, { maxLength: 30, size: "max" }), queries, (names, query) => {
    const all = names.toSorted().map((one) => ({ name: one }));
    let readCount = 0;
    function* from(start: string) {
      for (const item of all.filter((one) => one.name >= start)) {
        readCount++;
        yield item;
      }
    }
    const page = indexedPageOf(withPrefix(from, query), query, nameOf);
    const matching = all.filter((item) => item.name.startsWith(query.prefix ?? ""));
    expect(page).toEqual(pageOf(matching, query, nameOf));
    expect(readCount).toBeLessThanOrEqual(page.items.length + 2);
  });
  await fc.assert(property, { seed: 1 });
});

test("a cursor that must be a number is refused if it is none, and may be of any size", () => {
  expect([undefined, "", "7", "9".repeat(30)].map(numericCursor)).toEqual([
    undefined,
    undefined,
    7,
    Number.MAX_SAFE_INTEGER,
  ]);
  expect(() => numericCursor("-1")).toThrow("the value of next from the previous page");
});
