import { expect, it, vi } from "vitest";
import { Bench } from "../../../test/cache-bench.ts";
import { Holding } from "../../dispatch/accounts.ts";
import type { SubscriptionCall, SubscriptionReply, Target } from "../../peers/subscription-messages.ts";
import { UnsentItems } from "./unsent-items.ts";

const OPEN = { secret: "one", name: "c", subscriber: "1", held: [], items: [] };
const namesOf = (count: number): string[] => Array.from({ length: count }, (_, at) => `n${at}`);

/** Makes a call that does not wait, as a client node. */
async function ask(
  bench: Bench,
  { remove = [], add = [], ...call }: Partial<SubscriptionCall> & { remove?: Target[]; add?: Target[] },
): Promise<SubscriptionReply> {
  const { subscriptions, connection } = bench.servers["S"]!;
  const body = JSON.stringify({ id: 1, logId: 0, ask: { remove, add, minLogId: 0 }, ...call });
  return JSON.parse(String(await subscriptions.handle(Buffer.from(body), { ip: "192.0.2.1" }, connection.signal)));
}

it("removing a name while the account is full loses no change of the other names", async () => {
  const bench = await Bench.start();
  await ask(bench, { open: OPEN, add: ["key a", "key b"] });
  const { accounts } = bench.servers["S"]!;
  new Holding(accounts, () => undefined).set("waitBytes", "one", accounts.budgets.waitBytes.allowedTo("one"));
  await bench.put("a", "new");
  const reply = await ask(bench, { remove: ["key b"] });
  expect(reply).toMatchObject({ logId: bench.logId, items: [{ name: "a", record: { value: "new" } }] });
});

it("a call reads all services once, however often it names them", async () => {
  const bench = await Bench.start();
  const services = vi.spyOn(bench.state, "services");
  const all = namesOf(100).map((): Target => "all");
  await ask(bench, { open: { ...OPEN, held: all }, add: all });
  expect(services).toHaveBeenCalledTimes(2);
});

it("the names of missing nodes do not each read all machines", async () => {
  const bench = await Bench.start();
  await bench.write({ type: "machineSet", name: "a.n7", address: "192.0.2.9", meta: {} });
  const machine = bench.state.machine("a.n7")!;
  const name = vi.fn(() => "a.n7");
  vi.spyOn(bench.state, "machines").mockReturnValue([Object.defineProperty({ ...machine }, "name", { get: name })]);
  const reply = await ask(bench, { open: OPEN, add: namesOf(100).map((one): Target => `node ${one}`) });
  expect(reply.items).toMatchObject([{ name: "a.n7" }]);
  expect(name.mock.calls.length).toBeLessThan(5);
});

it("the items that a node does not fetch count toward its account, and yield to other callers", async () => {
  const bench = await Bench.start();
  const items = namesOf(5_000).map((name) => `service ${name}` as const);
  const reply = await ask(bench, { open: { ...OPEN, held: ["all"], items } });
  const { accounts } = bench.servers["S"]!;
  const { replyBytes } = accounts.budgets;
  expect(replyBytes.used).toBeGreaterThan(100 * (items.length - reply.items.length));
  await bench.pass(2_000);
  new Holding(accounts, () => undefined).set("replyBytes", "two", replyBytes.total);
  await expect(ask(bench, {})).rejects.toThrow("its account is full");
});

it("the replaced values that an unfinished update keeps count toward its account", async () => {
  const bench = await Bench.start();
  const keys = namesOf(5);
  const putAll = async (letter: string): Promise<void> => {
    for (const key of keys) await bench.put(key, letter.repeat(100_000));
  };
  await putAll("a");
  await ask(bench, { open: OPEN, add: keys.map((key): Target => `key ${key}`) });
  const { replyBytes } = bench.servers["S"]!.accounts.budgets;
  expect(replyBytes.used).toBeLessThan(1_000);
  await putAll("b");
  await putAll("c");
  expect(Math.round(replyBytes.used / 100_000)).toBe(4);
  await ask(bench, {});
  expect(Math.round(replyBytes.used / 100_000)).toBe(3);
});

it.each<[string, (bench: Bench) => Promise<unknown>]>([
  ["replaced", (bench) => bench.setInstances("web", namesOf(2_000), 2)],
  ["deleted", (bench) => bench.write({ type: "serviceDelete", names: ["web"] })],
])("the %s instances that an unfinished update keeps count toward its account, once", async (_how, change) => {
  const bench = await Bench.start();
  await bench.setInstances("web", namesOf(2_000));
  await ask(bench, { open: OPEN, add: ["service web"] });
  const { replyBytes } = bench.servers["S"]!.accounts.budgets;
  await change(bench);
  const { used } = replyBytes;
  expect(used).toBeGreaterThan(2_000 * 100);
  await bench.setInstances("web", namesOf(2_000), 3);
  expect(replyBytes.used).toBe(used);
  await ask(bench, { remove: ["service web"] });
  expect(replyBytes.used).toBe(0);
});

it("changes do not keep the update of a stalled node from yielding to other callers", async () => {
  const bench = await Bench.start();
  for (const key of ["a", "b"]) await bench.put(key, "x".repeat(100_000));
  await ask(bench, { open: OPEN, add: ["key a", "key b"] });
  await bench.pass(2_000);
  await bench.put("b", "new");
  const { accounts } = bench.servers["S"]!;
  new Holding(accounts, () => undefined).set("replyBytes", "two", accounts.budgets.replyBytes.total);
  await expect(ask(bench, {})).rejects.toThrow("its account is full");
});

it("the unsent changes of a service are forgotten once they name more instances than it has", async () => {
  const bench = await Bench.start();
  await bench.setInstances("web", namesOf(200));
  const unsent = new UnsentItems(bench.state);
  const changes = namesOf(150).map((id) => ({ id, instance: null, previous: null }));
  unsent.add("service web", changes);
  expect(unsent.takeAll()).toEqual(new Map([["service web", [changes]]]));
  for (const _ of namesOf(2)) unsent.add("service web", changes);
  expect(unsent.takeAll()).toEqual(new Map([["service web", undefined]]));
});

it("a storm of changes costs a bounded number of replies, and its last change reaches all within a second", async () => {
  const bench = await Bench.start();
  const { subscriptions } = bench.servers["S"]!;
  const seen = namesOf(300).map(() => "");
  let replyCount = 0;
  const follow = async (at: number): Promise<never> => {
    const { signal } = new AbortController();
    const call = async (body: object): Promise<SubscriptionReply> => {
      const bytes = Buffer.from(JSON.stringify({ id: 1, logId: 0, ...body }));
      return JSON.parse(String(await subscriptions.handle(bytes, { ip: "192.0.2.1" }, signal)));
    };
    await call({ open: { ...OPEN, subscriber: String(at) }, ask: { remove: [], add: ["key hot"], minLogId: 0 } });
    for (;;) {
      for (const item of (await call({})).items) seen[at] = (item as { record: { value: string } }).record.value;
      replyCount++;
    }
  };
  for (const at of seen.keys()) void follow(at);
  const change = async (value: string, thenMs: number): Promise<void> => {
    await bench.put("hot", value);
    await bench.clock.pass(thenMs, 1);
  };
  await bench.clock.pass(10, 1);
  for (const value of namesOf(4)) {
    await change(value, 10);
    expect(new Set(seen)).toEqual(new Set([value]));
  }
  for (const value of namesOf(100)) await change(value, 40);
  await change("last", 1_000);
  expect(new Set(seen)).toEqual(new Set(["last"]));
  // The savings of four seconds, and five seconds of storm. A reply for each change would be 31,500.
  expect(replyCount).toBeLessThan(9.1 * 400);
});
