import { expect, onTestFinished, test } from "vitest";
import { Fleet, FREQUENT } from "./fleet.ts";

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
