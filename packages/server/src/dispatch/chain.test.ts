import * as fc from "fast-check";
import { expect, it } from "vitest";
import { Chain, Link } from "./chain.ts";

it("after any additions and removals, a chain has the order of a Set", async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(5), { maxLength: 60 }), (toggled) => {
      const links = Array.from({ length: 6 }, (_, value) => new Link(value));
      const chain = new Chain<number>();
      const set = new Set<number>();
      for (const value of toggled) {
        if (set.delete(value)) chain.remove(links[value]!);
        else {
          set.add(value);
          chain.append(links[value]!);
        }
        expect([chain.first, [...chain]]).toEqual([[...set][0], [...set]]);
      }
    }),
    { seed: 1 },
  );
});
