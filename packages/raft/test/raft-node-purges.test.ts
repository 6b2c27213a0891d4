import { expect, test, vi } from "vitest";
import { type MemoryNode, membersAt, set, settle, watch } from "./memory-node.ts";
import { type Trial, trial } from "./memory-trial.ts";

const OPTIONS = { isPurge: (payload: Uint8Array) => Buffer.from(payload).includes("purge") };

async function pass(t: Trial, ms: number): Promise<void> {
  for (let passed = 0; passed < ms; passed += 50) {
    t.clock.advance(50);
    await settle();
  }
}

const isErased = ({ log }: MemoryNode, index: number): boolean => log.firstIndex() > index;

test("many purges cost each member one compaction within half a minute, and other commands none", async () => {
  const t = await trial(3, OPTIONS);
  const checkpoints = t.nodes.map(({ stateMachine }) => vi.spyOn(stateMachine, "checkpoint"));
  const snapshots = vi.spyOn(t.leader.stateMachine, "outgoing");
  await t.propose(t.leader, "key");
  await pass(t, 30_000);
  expect(checkpoints.map(({ mock }) => mock.calls.length)).toEqual([0, 0, 0]);
  let index = 0;
  for (let count = 0; count < 20; count++) index = await t.propose(t.leader, "purge");
  await pass(t, 30_000);
  expect(t.nodes.map((node) => isErased(node, index))).toEqual([true, true, true]);
  expect(checkpoints.map(({ mock }) => mock.calls.length)).toEqual([1, 1, 1]);
  expect(snapshots).not.toHaveBeenCalled();
});

test("a purge during a round is erased by the next one", async () => {
  const t = await trial(1, OPTIONS);
  await t.propose(t.leader, "purge");
  await pass(t, 10_500);
  const index = await t.propose(t.leader, "purge");
  await pass(t, 29_000);
  expect(isErased(t.leader, index)).toBe(true);
});

test("a purge is erased after a restart, although the state has applied it before", async () => {
  const t = await trial(1, OPTIONS);
  const { leader } = t;
  const index = await t.propose(leader, "purge");
  await leader.node.stop();
  await leader.peer.close();
  await leader.stateMachine.checkpoint();
  await leader.start([1], membersAt(1), OPTIONS);
  expect(isErased(leader, index)).toBe(false);
  await pass(t, 30_000);
  expect(isErased(leader, index)).toBe(true);
});

test("entries that are not committed are never removed, and the purge is erased when they are replaced", async () => {
  const t = await trial(3, OPTIONS);
  const { leader } = t;
  const index = await t.propose(leader, "purge");
  t.isolate(leader);
  for (const key of ["a", "b", "c"]) watch(leader.node.propose(set(key, "v")));
  await pass(t, 30_000);
  expect(leader.log.firstIndex()).toBeLessThanOrEqual(index + 1);
  t.network.healAll();
  await pass(t, 30_000);
  expect([isErased(leader, index), leader.fatal]).toEqual([true, []]);
});

test("a snapshot that is being sent delays the erasure", async () => {
  const t = await trial(3, { ...OPTIONS, compaction: { checkpointEntries: 10, keepEntries: 5 } });
  const { leader } = t;
  const away = t.followers[0]!;
  await away.node.stop();
  await away.peer.close();
  for (let count = 0; count < 20; count++) await t.propose(leader, "key");
  const held = Promise.withResolvers<void>();
  const outgoing = leader.stateMachine.outgoing.bind(leader.stateMachine);
  const sending = vi
    .spyOn(leader.stateMachine, "outgoing")
    .mockImplementation((from) => held.promise.then(() => outgoing(from)));
  await away.start([1, 2, 3], membersAt(1, 2, 3), OPTIONS);
  await t.until(() => sending.mock.calls.length > 0);
  const index = await t.propose(leader, "purge");
  await pass(t, 30_000);
  expect(isErased(leader, index)).toBe(false);
  held.resolve();
  await pass(t, 30_000);
  expect([isErased(leader, index), away.node.status().appliedIndex]).toEqual([true, index]);
  expect(sending).toHaveBeenCalledOnce();
});
