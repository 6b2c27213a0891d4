import { ManualClock } from "@dister/testing";
import { LIMITS } from "@dister/types";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { type AccountKey, Accounts, Holding, UNKNOWN_CALLER } from "./accounts.ts";
import { CALL_BYTES, CallAccount } from "./call-account.ts";

/** The total of `waitBytes` is 160. */
function scenario() {
  const clock = new ManualClock();
  const accounts = new Accounts(clock, { heapBytes: 8 * 160 });
  const ended: Holding[] = [];
  const hold = (caller: AccountKey, amount: number, yieldsInMs?: number): Holding => {
    const holding: Holding = new Holding(accounts, () => void ended.push(holding));
    holding.set("waitBytes", caller, amount, yieldsInMs);
    return holding;
  };
  const fill = (caller: AccountKey): Holding[] => {
    const held: Holding[] = [];
    expect(() => {
      for (;;) held.push(hold(caller, 10));
    }).toThrow(expect.objectContaining({ code: "DISTER_ERR_ACCOUNT" }));
    return held;
  };
  return { clock, accounts, budget: accounts.budgets.waitBytes, ended, hold, fill };
}

it("a caller gets half of a resource, and its refusal names the limit, the use, and the caller", () => {
  const { hold, fill, ended } = scenario();
  expect(fill("shop")).toHaveLength(8);
  expect(() => hold("shop", 1)).toThrow("limit of waitBytes reached on this node: shop uses 80 of 80");
  expect(ended).toEqual([]);
});

it("all unknown callers together get a sixteenth", () => {
  expect(scenario().fill(UNKNOWN_CALLER)).toHaveLength(1);
});

it("a caller with less displaces the oldest holding of the caller with the most, until they are level", () => {
  const { hold, fill, ended, budget } = scenario();
  const [first] = fill("shop");
  fill("ro");
  hold("bank", 10);
  expect(ended).toEqual([first]);
  fill("bank");
  expect(["shop", "ro", "bank"].map((caller) => budget.usedBy(caller))).toEqual([50, 60, 50]);
  expect(() => hold("bank", 10)).toThrow("(all) uses 160 of 160");
});

it("a stalled holding gives way to its own caller, one with progress does not", () => {
  const { hold, clock, ended } = scenario();
  const moving = hold("shop", 40, 1_000);
  const stalled = hold("shop", 40, 1_000);
  expect(() => hold("shop", 40)).toThrow();
  clock.advance(1_000);
  moving.refresh(1_000);
  hold("shop", 40);
  expect(ended).toEqual([stalled]);
  expect(() => hold("shop", 40)).toThrow();
});

it("a holding that is refused more keeps what it had", () => {
  const { hold, fill, budget } = scenario();
  fill("shop");
  const holding = hold("bank", 10);
  expect(() => holding.set("waitBytes", "shop", 10)).toThrow();
  expect([budget.usedBy("bank"), holding.caller]).toEqual([10, "bank"]);
});

it("a single holding can exceed the total of an otherwise empty node", () => {
  const { hold } = scenario();
  hold("shop", 1_000);
  expect(() => hold("shop", 1)).toThrow();
});

it("whatever others hold, a modest caller finds room, the total holds, and nothing remains after the release", async () => {
  const step = fc.record({ caller: fc.constantFrom("a", "b", "c", "d"), amount: fc.integer({ min: 1, max: 60 }) });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
      const { accounts, hold, budget } = scenario();
      const held = steps.map(({ caller, amount }) => {
        const holding = new Holding(accounts, () => undefined);
        holding.setOrEnd("waitBytes", caller, amount);
        expect(budget.used).toBeLessThanOrEqual(budget.total);
        return holding;
      });
      for (const holding of [...held, hold("bank", 10), hold("bank", 10)]) holding.release();
      expect(accounts.report().filter(({ used, caller }) => used > 0 || caller !== "(all)")).toEqual([]);
    }),
  );
});

it("the report has tokens, and connections only if they hold much", () => {
  const accounts = new Accounts(new ManualClock(), { heapBytes: 8 * 1_000 });
  const callers = [
    ["bank", 1],
    [{ name: "127.0.0.1:1" }, 1],
    [{ name: "127.0.0.1:2" }, 100],
  ] as const;
  for (const [caller, amount] of callers) new Holding(accounts, () => undefined).set("waitBytes", caller, amount);
  expect(accounts.report().filter(({ resource }) => resource === "waitBytes")).toEqual([
    { caller: "(all)", resource: "waitBytes", used: 102, allowed: 1_000 },
    { caller: "127.0.0.1:2", resource: "waitBytes", used: 100, allowed: 500 },
    { caller: "bank", resource: "waitBytes", used: 1, allowed: 500 },
  ]);
});

it("the queues of slow watches stay within the account of their caller, and leave room for another one", () => {
  const { accounts } = scenario();
  const closed: string[] = [];
  const roomOf = (name: string) => {
    const call = new CallAccount(accounts, { key: name, close: () => void closed.push(name) }, 0);
    void call.open(name, "read");
    call.end();
    return call.queueRoom();
  };
  const shop = roomOf("shop");
  const ro = roomOf("ro");
  expect([shop.take(80), shop.take(1), ro.take(80), closed]).toEqual([true, false, true, []]);
  expect([roomOf("bank").take(10), closed]).toEqual([true, ["shop"]]);
  ro.release(80);
  expect(accounts.budgets.queueBytes.used).toBe(10);
});

it("the renewals of all callers leave room for other calls to the leader", () => {
  expect(LIMITS.renewalBytesMax / CALL_BYTES).toBeLessThan(LIMITS.peerCallsMax);
});
