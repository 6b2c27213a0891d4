import { ManualClock } from "@dister/testing";
import { expect, test } from "vitest";
import { NAME_BOUNDS, NameCache } from "./name-cache.ts";

function scene() {
  const clock = new ManualClock();
  const lookups: PromiseWithResolvers<{ address: string }[]>[] = [];
  const cache = new NameCache(() => {
    lookups.push(Promise.withResolvers());
    return lookups.at(-1)!.promise;
  }, clock);
  const ask = async (name = "db.invalid") => (await cache.addressesOf(name)).map(({ data }) => data);
  return { clock, lookups, ask };
}

test("questions share a lookup, and get its result while the name is looked up again", async () => {
  const { clock, lookups, ask } = scene();
  const both = Promise.all([ask(), ask()]);
  lookups[0]!.resolve([{ address: "127.0.0.2" }]);
  expect([await both, await ask(), lookups.length]).toEqual([[["127.0.0.2"], ["127.0.0.2"]], ["127.0.0.2"], 1]);
  clock.advance(NAME_BOUNDS.freshMs);
  expect(await ask()).toEqual(["127.0.0.2"]);
  lookups[1]!.resolve([{ address: "127.0.0.3" }]);
  await expect.poll(() => ask()).toEqual(["127.0.0.3"]);
});

test("addresses that cannot be confirmed are dropped after a while", async () => {
  const { clock, lookups, ask } = scene();
  const first = ask();
  lookups[0]!.resolve([{ address: "127.0.0.2" }]);
  await first;
  clock.advance(NAME_BOUNDS.usableMs);
  const second = ask();
  lookups[1]!.reject(new Error("no such name"));
  expect([await second, await ask(), lookups.length]).toEqual([[], [], 2]);
});

test("lookups that hang are few, and delay few questions for a limited time", async () => {
  const { clock, lookups, ask } = scene();
  const waiting = Array.from({ length: NAME_BOUNDS.pendingMax }, (_, n) => ask(`n${n}.invalid`));
  expect([await ask("n0.invalid"), await ask("more.invalid")]).toEqual([[], []]);
  clock.advance(NAME_BOUNDS.waitMs);
  expect((await Promise.all(waiting)).flat()).toEqual([]);
  expect([await ask("n0.invalid"), lookups.length]).toEqual([[], NAME_BOUNDS.runningMax]);
});
