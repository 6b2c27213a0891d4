import { LIMITS } from "@dister/types";
import { expect, onTestFinished, test } from "vitest";
import { Fleet, FREQUENT, nameOf } from "./fleet.ts";

const SIZE = 100;
const AWAY = 20;
const WALKS = ["keys", "values", "entries", Symbol.iterator] as const;

/** Returns the size of the largest map or set that `work` walks through. */
async function longestWalk(work: () => Promise<void>): Promise<number> {
  let longest = 0;
  const methods = [Map.prototype, Set.prototype].flatMap((prototype) =>
    WALKS.map((name) => ({ prototype, name, original: Reflect.get(prototype, name) as () => unknown })),
  );
  for (const { prototype, name, original } of methods) {
    Reflect.set(prototype, name, function (this: { size: number }) {
      longest = Math.max(longest, this.size);
      return original.call(this);
    });
  }
  try {
    await work();
  } finally {
    for (const { prototype, name, original } of methods) Reflect.set(prototype, name, original);
  }
  return longest;
}

test.each(Object.entries(FREQUENT))("the state machine reads no other machines when %s", async (_name, work) => {
  const fleet = await Fleet.of(SIZE);
  onTestFinished(() => fleet.store.close());
  await fleet.lose(Array.from({ length: AWAY }, (_, at) => SIZE - 1 - at));
  const walks: number[] = [];
  for (const at of [0, 1, 2]) walks.push(await longestWalk(() => work(fleet, at)));
  // One round can coincide with a digest or a checkpoint, which read everything at long intervals.
  expect(Math.min(...walks)).toBeLessThan(AWAY);
});

test("the state holds 10,000 machines that have joined with one invitation", { tags: "slow" }, async () => {
  const { store } = await Fleet.of(10_000);
  onTestFinished(() => store.close());
  expect([store.machines().length, store.service("web")!.instances.length]).toEqual([10_000, 10_000]);
});

test("a machine counts while its agent has a lease (S4)", async () => {
  const fleet = await Fleet.of(1);
  onTestFinished(() => fleet.store.close());
  for (let first = 1; first <= 50; first += 10) {
    const ten = Array.from({ length: 10 }, (_, at) => first + at);
    for (const at of ten) await fleet.boot(at);
    for (const at of ten) await fleet.stop(at);
    expect(fleet.store.machineCount()).toBe(11);
    await fleet.lose(ten);
  }
  expect([fleet.store.machineCount(), fleet.store.machines().length]).toEqual([1, 51]);
});

test("a full table forgets the machine that has been away the longest, and a drained one last (S4)", {
  tags: "slow",
}, async () => {
  const fleet = await Fleet.of(0);
  const { store } = fleet;
  onTestFinished(() => store.close());
  const max = LIMITS.serviceInstancesMax;
  for (let at = 0; at < max + 4; at++) await fleet.useInvitation(at);
  for (let at = 0; at < max; at++) await fleet.join(at);
  await fleet.register(8);
  await fleet.write({ type: "machineMode", name: nameOf(9), mode: "draining" });
  for (const at of [9, 8, 7]) await fleet.lose([at]);
  const known = () => [7, 8, 9].filter((at) => store.machine(nameOf(at)) !== undefined);

  await fleet.setStateVersion(5);
  await expect(fleet.join(max)).rejects.toThrow("the table of machines");
  await fleet.setStateVersion(6);
  for (const [at, left] of [[7, 9], [9], []].entries()) {
    await fleet.join(max + at);
    expect(known()).toEqual(left);
  }
  expect(store.instance({ service: "web", id: nameOf(8) })).toBeUndefined();
  await expect(fleet.join(max + 3)).rejects.toThrow("the table of machines");
  expect(store.machineCount()).toBe(max);
});
