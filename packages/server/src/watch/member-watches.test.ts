import { encodeCommand, openStore } from "@dister/store";
import { ENTRY_KIND, LIMITS, NO_LOGGER } from "@dister/types";
import { ManualClock } from "@dister/types/testing";
import { expect, onTestFinished, test } from "vitest";
import type { MemberState } from "../member-state.ts";
import { MemberWatches } from "./member-watches.ts";

test("a waiting watch is not compacted by any number of changes of other keys", async () => {
  const state = await openStore({ components: { logger: NO_LOGGER }, options: { path: ":memory:" } });
  onTestFinished(() => state.close());
  const clock = new ManualClock();
  const member = { services: { raft: { leader: "a" } } } as MemberState;
  const reads = { kvPage: () => Promise.reject(new Error("unused")) };
  const watches = new MemberWatches({ state, clock, member, reads });

  const changes = watches.changes({ target: { type: "key", name: "quiet" }, previous: false }, 0, 1_000);
  const pairs = Array.from({ length: LIMITS.changesRetainedMax }, (_, at) => [`busy/${at}`, ""] as const);
  for (const index of [1, 2]) {
    const payload = encodeCommand({ requestId: `r${index}`, timeMs: 0, wallMs: 0, command: { type: "kvSet", pairs } });
    await state.apply([{ index, term: 1, r: 0, kind: ENTRY_KIND.command, payload }]);
  }
  clock.advance(1_000);
  expect(await changes).toEqual({ compacted: false, events: [], logid: state.appliedLogId() });
});
