import * as fc from "fast-check";
import { expect, test } from "vitest";
import { RowMap } from "./row-map.ts";

/** Keys with their new rows; null deletes. */
const writes = fc.array(fc.tuple(fc.nat(5), fc.option(fc.nat(), { freq: 2 })));

test("the changes of a row map lead to its rows at the time of the call, and delete only saved rows", async () => {
  await fc.assert(
    fc.property(fc.array(writes), (rounds) => {
      const map = new RowMap<number, number>();
      const model = new Map<number, number>();
      const saved = new Map<number, number>();
      for (const round of rounds) {
        const changes = map.takeChanges();
        const expected = new Map(model);
        for (const [key, row] of round) {
          if (row === null) expect(map.delete(key)).toBe(model.delete(key));
          else for (const target of [map, model]) target.set(key, row);
        }
        for (const [key, row] of changes) {
          if (row === undefined) expect(saved.delete(key)).toBe(true);
          else saved.set(key, row);
        }
        expect(saved).toEqual(expected);
      }
    }),
  );
});
