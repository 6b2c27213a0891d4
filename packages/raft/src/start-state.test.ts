import { MemoryLogStore } from "@dister/testing";
import { ENTRY_KIND, type LogEntry, type LogPosition, NO_LOGGER } from "@dister/types";
import { expect, test } from "vitest";
import { openKeyMap } from "../test/key-map.ts";
import { reconcileLogAndState } from "./start-state.ts";

/** Returns one entry per term, from index 1 on. */
function entriesOf(...terms: number[]): LogEntry[] {
  return terms.map((term, at) => ({ index: at + 1, term, r: 0, kind: ENTRY_KIND.empty, payload: new Uint8Array(0) }));
}

const NINE = entriesOf(1, 1, 1, 1, 1, 1, 1, 1, 1);

/** Returns a damaged log with the first `left` of nine entries of term 1, and a state machine that has applied some. */
async function damaged(applied: number, left = 3) {
  const log = new MemoryLogStore();
  await log.append({ entries: NINE, hardState: { term: 1, vote: null, commit: 9 } });
  log.damageBehind(left);
  const stateMachine = await openKeyMap();
  if (applied > 0) await stateMachine.apply(NINE.slice(0, applied));
  const steps: string[] = [];
  const checkpoint = stateMachine.checkpoint.bind(stateMachine);
  stateMachine.checkpoint = () => {
    steps.push("checkpoint");
    return checkpoint();
  };
  const reset = log.reset.bind(log);
  log.reset = (base: LogPosition) => {
    steps.push(`reset ${base.index}`);
    return reset(base);
  };
  return { log, stateMachine, steps };
}

test("a state ahead of a damaged log is made durable before the log is reset, and the log remains marked as damaged", async () => {
  const { log, stateMachine, steps } = await damaged(6);
  await reconcileLogAndState(log, stateMachine, NO_LOGGER);
  expect(steps).toEqual(["checkpoint", "reset 6"]);
  expect(log.repairPoint()).toEqual({ index: 9, term: 1 });
});

test("a state with all entries of a damaged log repairs it", async () => {
  const { log, stateMachine } = await damaged(9);
  await reconcileLogAndState(log, stateMachine, NO_LOGGER);
  expect(log.base().index).toBe(9);
  expect(log.repairPoint()).toEqual({ index: 0, term: 0 });
});

test("a state before the damage changes nothing", async () => {
  const { log, stateMachine, steps } = await damaged(2);
  await reconcileLogAndState(log, stateMachine, NO_LOGGER);
  expect(steps).toEqual([]);
  expect(log.repairPoint()).toEqual({ index: 9, term: 1 });
});

test("a damaged log is not reset if the state ahead of it cannot be made durable", async () => {
  const { log, stateMachine, steps } = await damaged(6);
  stateMachine.checkpoint = () => Promise.resolve({ index: 5, term: 1 });
  await expect(reconcileLogAndState(log, stateMachine, NO_LOGGER)).rejects.toMatchObject({ code: "DISTER_ERR_DISK" });
  expect(steps).toEqual([]);
});

test("a state ahead of the repair point is refused", async () => {
  const { log, stateMachine } = await damaged(0);
  stateMachine.applied = () => ({ index: 10, term: 1 });
  await expect(reconcileLogAndState(log, stateMachine, NO_LOGGER)).rejects.toMatchObject({
    code: "DISTER_ERR_DAMAGED",
  });
});

test("a state with all entries of a damaged log repairs it, even if no entry is missing", async () => {
  // The damage was in a hard state after the entries.
  const { log, stateMachine, steps } = await damaged(9, 9);
  await reconcileLogAndState(log, stateMachine, NO_LOGGER);
  expect(steps).toEqual(["checkpoint"]);
  expect(log.repairPoint()).toEqual({ index: 0, term: 0 });
  expect(log.firstIndex()).toBe(1);
});

test("an interrupted repair of a damaged log is completed at the next start", async () => {
  const { log, stateMachine } = await damaged(9);
  const trust = log.markRepaired.bind(log);
  log.markRepaired = () => Promise.reject(new Error("power loss"));
  await expect(reconcileLogAndState(log, stateMachine, NO_LOGGER)).rejects.toThrow("power loss");
  expect(log.repairPoint()).toEqual({ index: 9, term: 1 });
  log.markRepaired = trust;
  await reconcileLogAndState(log, stateMachine, NO_LOGGER);
  expect(log.repairPoint()).toEqual({ index: 0, term: 0 });
});

test("a damaged log is reset to a state from a snapshot", async () => {
  const { log, stateMachine, steps } = await damaged(9);
  stateMachine.restoredFrom = () => ({ index: 9, term: 1 });
  await reconcileLogAndState(log, stateMachine, NO_LOGGER);
  expect(steps).toEqual(["reset 9", "checkpoint"]);
  expect(log.repairPoint()).toEqual({ index: 0, term: 0 });
});

test("a damaged log is not repaired while the state cannot be made durable", async () => {
  const { log, stateMachine } = await damaged(9, 9);
  stateMachine.checkpoint = () => Promise.resolve({ index: 8, term: 1 });
  await reconcileLogAndState(log, stateMachine, NO_LOGGER);
  expect(log.repairPoint()).toEqual({ index: 9, term: 1 });
});

test.each([1, 3])("a damaged log with overwritten entries of term %i is reset to a state of term 2", async (term) => {
  const log = new MemoryLogStore();
  const left = entriesOf(1, term, term, term, term);
  await log.append({ entries: left, hardState: { term: 4, vote: null, commit: 1 } });
  log.damageBehind(5);
  const stateMachine = await openKeyMap();
  await stateMachine.apply(entriesOf(1, 2, 2));
  await reconcileLogAndState(log, stateMachine, NO_LOGGER);
  expect([log.base(), log.lastIndex()]).toEqual([{ index: 3, term: 2 }, 3]);
  expect(log.repairPoint()).toEqual({ index: 5, term: 4 });
});

test("a state that was reset to a snapshot before the log is refused, and the log is unchanged", async () => {
  const log = new MemoryLogStore();
  await log.append({ entries: NINE, hardState: { term: 1, vote: null, commit: 9 } });
  await log.compact(6);
  const stateMachine = await openKeyMap();
  await stateMachine.apply(NINE.slice(0, 3));
  stateMachine.restoredFrom = () => ({ index: 3, term: 1 });
  await expect(reconcileLogAndState(log, stateMachine, NO_LOGGER)).rejects.toMatchObject({
    code: "DISTER_ERR_DAMAGED",
  });
  expect([log.base().index, log.lastIndex()]).toEqual([6, 9]);
});
