import { sampleSize } from "@dister/testing/internal";
import { LIMITS, NO_LOGGER } from "@dister/types";
import Database from "better-sqlite3";
import * as fc from "fast-check";
import { expect, onTestFinished, test } from "vitest";
import { openStore, type Store } from "../src/index.ts";
import { EntryMaker, filling } from "./check.ts";
import { open, transfer } from "./harness.ts";
import { batchesOf, step } from "./history.ts";
import { temporaryDirectory } from "./temporary-directory.ts";

/** The store that a node has after a crash: that of the last checkpoint. */
async function afterCrash(crashed: Store): Promise<Store> {
  const options = { path: ":memory:", image: crashed.image() };
  const store = await openStore({ ...options, logger: NO_LOGGER });
  onTestFinished(() => store.close());
  return store;
}

const allChanges = (store: Store, from = 0) => store.changesSince(from, Number.POSITIVE_INFINITY);

test("a store has the same history of any commands after a checkpoint, a crash, and the rest of the log", async () => {
  await fc.assert(
    fc.asyncProperty(fc.array(step, { minLength: 10, maxLength: 60 }), fc.nat(), async (steps, cut) => {
      const store = await open();
      const entries = batchesOf(steps).flat();
      const saved = cut % (entries.length + 1);
      await store.apply(entries.slice(0, saved));
      await store.checkpoint();
      await store.apply(entries.slice(saved));
      const restarted = await afterCrash(store);
      await restarted.apply(entries.slice(saved));
      expect(allChanges(restarted)).toEqual(allChanges(store));
    }),
    { numRuns: sampleSize(30) },
  );
});

test("the database has the newest 10,000 changes after each of several restarts", { tags: "slow" }, async () => {
  const path = temporaryDirectory().file("state.db");
  const running = await open();
  const make = new EntryMaker();
  const pairs = Array.from({ length: LIMITS.changesRetainedMax / 4 }, (_, at) => [`k${at}`, ""] as const);
  for (const entryCount of [1, 2, 3, 5]) {
    const entries = Array.from({ length: entryCount }, () => make.set(...pairs));
    const store = await open(path);
    await Promise.all([running.apply(entries), store.apply(entries.slice(0, 1))]);
    await store.checkpoint();
    await store.apply(entries.slice(1));
    await store.close();
  }
  const restarted = await open(path);
  const lost = allChanges(running);
  expect(allChanges(restarted)).toEqual(lost);
  const oldest = lost.compacted ? lost.oldestLogId : 0;
  expect(allChanges(restarted, oldest)).toMatchObject({ events: { length: LIMITS.changesRetainedMax } });
  expect(allChanges(restarted, oldest)).toEqual(allChanges(running, oldest));
});

test("a checkpoint removes the rest of a longer history", async () => {
  const store = await open();
  const make = new EntryMaker();
  const large = "x".repeat(100_000);
  await store.apply(Array.from({ length: 60 }, () => make.set(["large", large])));
  await store.checkpoint();
  const restarted = await afterCrash(store);
  const from = store.appliedLogId();
  await restarted.apply([
    make.set(...Array.from({ length: LIMITS.changesRetainedMax }, (_, at) => [`k${at}`, ""] as const)),
  ]);
  await restarted.checkpoint();
  expect(allChanges(await afterCrash(restarted), from)).toEqual(allChanges(restarted, from));
});

test("a damaged history is written again from memory", async () => {
  const path = temporaryDirectory().file("state.db");
  const store = await open(path);
  await store.apply(filling(new EntryMaker()));
  await store.checkpoint();
  new Database(path).exec("DELETE FROM history WHERE key = 0").close();
  await store.scrub();
  await store.close();
  expect(allChanges(await open(path))).toEqual(allChanges(store));
});

test("the history starts at a restored snapshot, also after a crash", async () => {
  const leader = await open();
  const follower = await open();
  const make = new EntryMaker();
  const entries = filling(make);
  await Promise.all([leader.apply(entries), follower.apply(entries.slice(0, 2))]);
  await follower.checkpoint();
  await transfer(leader, follower);
  for (const store of [follower, await afterCrash(follower)]) {
    expect(allChanges(store)).toEqual({ compacted: true, oldestLogId: leader.appliedLogId() });
  }
});
