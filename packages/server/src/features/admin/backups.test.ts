import { encodeCommand, openStore } from "@dister/store";
import { inspectBackup, STATE_VERSION } from "@dister/store/internal";
import { ManualClock, SeededRng } from "@dister/testing";
import { ENTRY_KIND, NO_LOGGER } from "@dister/types";
import { encodeMembership, membershipOf } from "@dister/types/internal";
import { expect, onTestFinished, test } from "vitest";
import type { Self } from "../../cluster/identity/self.ts";
import { Backups } from "./backups.ts";

test("the head of a backup that waits for a checkpoint includes the writes of that time", async () => {
  const state = await openStore({ path: ":memory:", logger: NO_LOGGER });
  onTestFinished(() => state.close());
  const write = (index: number) => {
    const payload = encodeCommand({
      requestId: `r${index}`,
      timeMs: 1,
      wallMs: 1,
      command: { type: "kvSet", pairs: [[`k${index}`, ""]] },
    });
    return state.apply([{ index, term: 1, r: 0, kind: ENTRY_KIND.command, payload }]);
  };
  const self = { info: () => ({ group: "g", cluster: "C".repeat(16), id: "A".repeat(16), version: "1" }) } as Self;
  const reads = { ready: () => undefined };
  const backups = new Backups({
    state,
    self,
    reads,
    member: { freshness: { ageMs: 0, isStale: false, isBehind: false }, status: null },
    clock: new ManualClock(),
    rng: new SeededRng(1),
    logger: NO_LOGGER,
  });
  await state.apply([
    {
      index: 1,
      term: 1,
      r: 0,
      kind: ENTRY_KIND.membership,
      payload: encodeMembership(membershipOf([], STATE_VERSION)),
    },
  ]);
  await write(2);
  const [, backup] = await Promise.all([
    state.checkpoint(),
    inspectBackup(backups.stream("local", { logId: undefined })),
    write(3),
  ]);
  expect(backup.head).toMatchObject({ keys: 2, logId: 30_000 });
});
