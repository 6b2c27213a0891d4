import { isDeepStrictEqual } from "node:util";
import { sampleSize } from "@dister/testing/internal";
import type { ChangeEvent } from "@dister/types";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { type Store, stateHash } from "../src/index.ts";
import { open, transfer } from "./harness.ts";
import { batchesOf, step } from "./history.ts";
import { NaiveState } from "./naive-state.ts";

const REQUESTS = ["r1", "r2", "r3", "r4", "constructor", "__proto__", "toString"];

function everythingOf(state: Store | NaiveState) {
  const page = (prefix: string, after: string) => state.kvPage({ prefix, after, limit: 5 });
  return {
    applied: state.applied(),
    logIds: [state.appliedLogId(), state.serviceLogId()],
    membership: state.membership(),
    count: state.kvCount(),
    pages: [page("", ""), page("", "a/b"), page("a/", ""), page("a/\u{10FFFF}", ""), page("_", "é")],
    services: state.services(),
    versions: ["a", "a/b", "__proto__", "\0"].map((key) => state.kvVersions(key)),
    leases: [...state.leases()],
    locks: state.locks(),
    outcomes: REQUESTS.map((id) => state.outcome(id)),
  };
}

/** The events of the naive state have all instances of a service. */
function withRealChanges(event: ChangeEvent): ChangeEvent {
  if (event.type !== "service") return event;
  return {
    ...event,
    instances: event.instances.filter(({ instance, previous }) => !isDeepStrictEqual(instance, previous)),
  };
}

test("C5: the store equals the naive state for any batches and restores", async () => {
  await fc.assert(
    fc.asyncProperty(
      fc.array(step, { minLength: 1, maxLength: 40, size: "max" }),
      fc.nat(39),
      async (steps, restoredAt) => {
        const store = await open();
        const single = await open();
        const naive = new NaiveState();
        const events: ChangeEvent[] = [];
        const lateEvents: unknown[] = [];
        store.onChange((event) => events.push(event));
        let late: Store | undefined;
        let missed = 0;
        for (const batch of batchesOf(steps)) {
          expect(await store.apply(batch)).toEqual(batch.map((entry) => naive.apply(entry)));
          for (const entry of batch) await single.apply([entry]);
          await late?.apply(batch);
          expect(everythingOf(store)).toEqual(everythingOf(naive));
          expect(await stateHash(single)).toBe(await stateHash(store));
          if (late === undefined && store.applied().index > restoredAt) {
            late = await open();
            await transfer(store, late);
            late.onChange((event) => lateEvents.push(event));
            missed = events.length;
          }
        }
        expect(events.map(withRealChanges)).toEqual(naive.events.map(withRealChanges));
        if (late !== undefined) {
          expect(everythingOf(late)).toEqual(everythingOf(naive));
          expect(await stateHash(late)).toBe(await stateHash(store));
          // The same events in the same order, although the restored store loaded its services in another order.
          expect(lateEvents).toEqual(events.slice(missed));
        }
        for (const one of [store, single, late]) await one?.close();
      },
    ),
    { numRuns: sampleSize(40) },
  );
});
