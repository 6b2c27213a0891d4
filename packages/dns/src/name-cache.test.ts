import { ManualClock } from "@dister/testing";
import { expect, test } from "vitest";
import { NAME_BOUNDS, NameCache } from "./name-cache.ts";

function scenario() {
  const clock = new ManualClock();
  const lookups: PromiseWithResolvers<{ address: string }[]>[] = [];
  const cache = new NameCache(() => {
    lookups.push(Promise.withResolvers());
    return lookups.at(-1)!.promise;
  }, clock);
  const ask = async (name = "db.invalid", service = "db") =>
    (await cache.addressesOf(name, service)).map(({ data }) => data);
  return { clock, lookups, ask };
}

test("questions share a lookup, and get its result while the name is looked up again", async () => {
  const { clock, lookups, ask } = scenario();
  const both = Promise.all([ask(), ask()]);
  lookups[0]!.resolve([{ address: "127.0.0.2" }]);
  expect([await both, await ask(), lookups.length]).toEqual([[["127.0.0.2"], ["127.0.0.2"]], ["127.0.0.2"], 1]);
  clock.advance(NAME_BOUNDS.freshMs);
  expect(await ask()).toEqual(["127.0.0.2"]);
  lookups[1]!.resolve([{ address: "127.0.0.3" }]);
  await expect.poll(() => ask()).toEqual(["127.0.0.3"]);
});

test("addresses that cannot be confirmed are dropped after a while", async () => {
  const { clock, lookups, ask } = scenario();
  const first = ask();
  lookups[0]!.resolve([{ address: "127.0.0.2" }]);
  await first;
  clock.advance(NAME_BOUNDS.usableMs);
  const second = ask();
  lookups[1]!.reject(new Error("no such name"));
  expect([await second, await ask(), lookups.length]).toEqual([[], [], 2]);
});

test("lookups that hang are few, and delay few questions for a limited time", async () => {
  const { clock, lookups, ask } = scenario();
  const waiting = Array.from({ length: NAME_BOUNDS.perGroup.pendingMax }, (_, n) => ask(`n${n}.invalid`));
  expect([await ask("n0.invalid"), await ask("more.invalid")]).toEqual([[], []]);
  clock.advance(NAME_BOUNDS.waitMs);
  expect((await Promise.all(waiting)).flat()).toEqual([]);
  expect([await ask("n0.invalid"), lookups.length]).toEqual([[], NAME_BOUNDS.perGroup.runningMax]);
});

test("a service whose names hang does not delay another service, even for a name that both have", async () => {
  const { lookups, ask } = scenario();
  for (let n = 0; n < 1_000; n++) void ask(`n${n}.invalid`);
  const other = ask("n9.invalid", "web");
  expect(lookups).toHaveLength(3);
  lookups[2]!.resolve([{ address: "127.0.0.2" }]);
  expect(await other).toEqual(["127.0.0.2"]);
});

test("a name that many services have is looked up once", async () => {
  const { lookups, ask } = scenario();
  const all = Promise.all("abcdefgh".split("").map((service) => ask("db.invalid", service)));
  lookups[0]!.resolve([{ address: "127.0.0.2" }]);
  expect([(await all).flat().length, lookups.length]).toEqual([8, 1]);
});

test("the names that have timed out share the bounds of one service", async () => {
  const { clock, lookups, ask } = scenario();
  const services = "abcdefgh".split("");
  for (const service of services) {
    const answer = ask(`${service}.invalid`, service);
    clock.advance(NAME_BOUNDS.waitMs);
    lookups.pop()!.reject(new Error("timed out"));
    await answer;
  }
  clock.advance(NAME_BOUNDS.freshMs);
  for (const service of services) await ask(`${service}.invalid`, service);
  void ask("sound.invalid", "a");
  expect(lookups).toHaveLength(NAME_BOUNDS.perGroup.runningMax + 1);
});

test("the lookups and the waiting questions of all services together are bounded", async () => {
  const { lookups, ask } = scenario();
  for (let n = 0; n < NAME_BOUNDS.total.pendingMax; n++) void ask(`n${n}.invalid`, `service${n}`);
  expect([await ask(), lookups.length]).toEqual([[], NAME_BOUNDS.total.runningMax]);
});
