import { encodeCommand, openStore } from "@dister/store";
import { ManualClock } from "@dister/testing";
import { ENTRY_KIND, LIMITS, NO_LOGGER } from "@dister/types";
import { expect, onTestFinished, test } from "vitest";
import type { MemberState } from "../../cluster/member-state.ts";
import { MemberWatches } from "./member-watches.ts";

const QUIET = { target: { type: "key", name: "quiet" }, previous: false } as const;

async function open() {
  const state = await openStore({ components: { logger: NO_LOGGER }, options: { path: ":memory:" } });
  onTestFinished(() => state.close());
  const clock = new ManualClock();
  const member = { services: { raft: { leader: "a" } } } as MemberState;
  const reads = { ready: () => undefined, applied: async () => undefined };
  const write = async (keys: readonly string[]): Promise<void> => {
    const index = state.applied().index + 1;
    const command = { type: "kvSet", pairs: keys.map((key) => [key, ""] as const) } as const;
    const payload = encodeCommand({ requestId: `r${index}`, timeMs: 0, wallMs: 0, command });
    await state.apply([{ index, term: 1, r: 0, kind: ENTRY_KIND.command, payload }]);
  };
  return { state, clock, write, watches: new MemberWatches({ state, clock, member, reads }) };
}

const busyKeys = (length: number): string[] => Array.from({ length }, (_, at) => `busy/${at}`);

test("a waiting watch is not compacted by any number of changes of other keys", async () => {
  const { state, clock, write, watches } = await open();
  const changes = watches.changes(QUIET, 0, 1_000);
  for (let count = 0; count < 2; count++) await write(busyKeys(LIMITS.changesRetainedMax));
  clock.advance(1_000);
  expect(await changes).toEqual({ compacted: false, events: [], logid: state.appliedLogId() });
});

test("a watch finds a change that follows thousands of changes of other keys", async () => {
  const { state, write, watches } = await open();
  for (const keys of [busyKeys(2_000), busyKeys(2_000), ["quiet"]]) await write(keys);
  expect(await watches.changes(QUIET, 0, 0)).toMatchObject({ events: [{ key: "quiet" }], logid: state.appliedLogId() });
});
