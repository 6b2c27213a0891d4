import { isDisterError, STATUS } from "@dister/types";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { RiseFall } from "./rise-fall.ts";

const { alive, dead } = STATUS;
const run = (riseFall: RiseFall, results: string): (number | undefined)[] =>
  results.split("").map((result) => riseFall.observe(result === "+"));

test("a dead target is alive after rise successes in a row, which is reported once", () => {
  const riseFall = new RiseFall({ rise: 3, fall: 1, initial: dead });
  expect(run(riseFall, "++++")).toEqual([undefined, undefined, alive, undefined]);
  expect(riseFall.status).toBe(alive);
});

test("an alive target is dead after fall failures in a row, which is reported once", () => {
  const riseFall = new RiseFall({ rise: 1, fall: 2, initial: alive });
  expect(run(riseFall, "---")).toEqual([undefined, dead, undefined]);
});

test("a contrary result resets the counter", () => {
  const riseFall = new RiseFall({ rise: 2, fall: 3, initial: alive });
  expect(run(riseFall, "--+--+--")).toEqual(Array(8).fill(undefined));
  expect(run(riseFall, "-+-+-")).toEqual([dead, undefined, undefined, undefined, undefined]);
});

test("for any results, the last sufficiently long series decides the status", async () => {
  const anyCount = fc.integer({ min: 1, max: 5 });
  const anyResults = fc.array(fc.constantFrom("+", "-"), { maxLength: 60 }).map((results) => results.join(""));
  await fc.assert(
    fc.property(anyCount, anyCount, anyResults, fc.constantFrom(alive, dead), (rise, fall, results, initial) => {
      const riseFall = new RiseFall({ rise, fall, initial });
      run(riseFall, results);
      const lastRise = results.lastIndexOf("+".repeat(rise)) + rise;
      const lastFall = results.lastIndexOf("-".repeat(fall)) + fall;
      const rose = results.includes("+".repeat(rise));
      const fell = results.includes("-".repeat(fall));
      const wanted = !rose && !fell ? initial : rose && (!fell || lastRise > lastFall) ? alive : dead;
      expect(riseFall.status).toBe(wanted);
    }),
  );
});

test.each([0, -1, 1.5, Number.NaN])(
  "the number %s for rise or fall is refused with the name of the option",
  (count) => {
    for (const field of ["rise", "fall"] as const) {
      try {
        new RiseFall({ rise: 1, fall: 1, initial: dead, [field]: count });
        expect.unreachable();
      } catch (error) {
        expect(isDisterError(error, "DISTER_ERR_INVALID")).toBe(true);
        expect((error as Error).message).toContain(`invalid ${field}: got ${count}`);
      }
    }
  },
);

test("an unknown status is decided by rise successes or fall failures in a row, whichever come first", () => {
  const unknown = () => new RiseFall({ rise: 3, fall: 2, initial: null });
  expect(unknown().status).toBeNull();
  expect(run(unknown(), "++-++--")).toEqual([undefined, undefined, undefined, undefined, undefined, undefined, dead]);
  expect(run(unknown(), "-+++")).toEqual([undefined, undefined, undefined, alive]);
});

test("the initial status is not a result until a check confirms or changes it", () => {
  const riseFall = new RiseFall({ rise: 2, fall: 3, initial: alive });
  run(riseFall, "--");
  expect([riseFall.status, riseFall.found]).toEqual([alive, null]);
  run(riseFall, "+");
  expect(riseFall.found).toBe(alive);
  run(riseFall, "--");
  expect(riseFall.found).toBe(alive);
  run(riseFall, "-");
  expect(riseFall.found).toBe(dead);
  run(riseFall, "+");
  expect(riseFall.found).toBe(dead);
});
