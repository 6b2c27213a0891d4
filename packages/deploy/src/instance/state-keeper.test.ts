import { expect, test, vi } from "vitest";
import { MemoryDisk, surroundings } from "../../test/rollout-samples.ts";
import { StateKeeper } from "./state-keeper.ts";

function keeping() {
  const parts = { ...surroundings(), disk: new MemoryDisk() };
  const keeper = new StateKeeper(parts, { port: 1 });
  const ports = () => parts.disk.written.map((text) => JSON.parse(text).port);
  return { ...parts, keeper, ports };
}

test("only a state that has changed is written, one write at a time, and the last one always", async () => {
  const { keeper, clock, ports, lines } = keeping();
  keeper.update({ port: 1 });
  expect(keeper.isSaved).toBe(true);
  for (const port of [2, 3, 4]) keeper.update({ port });
  expect([keeper.isSaved, ports()]).toEqual([false, [2]]);
  await clock.pass(10);
  keeper.update({ port: 4 });
  expect([keeper.isSaved, ports(), lines]).toEqual([true, [2, 4], []]);
  keeper.update({ host: "vm1" });
  expect(keeper.state).toEqual({ host: "vm1", port: 4 });
});

test("a write that fails is repeated every second, and its failure and its end are each told once", async () => {
  const { keeper, clock, disk, ports, lines } = keeping();
  const failures: unknown[] = [];
  const write = vi.spyOn(disk, "write");
  keeper.onChange = () => failures.push(keeper.failure);
  disk.isFull = true;
  keeper.update({ port: 2 });
  await clock.pass(3_500, 100);
  expect(write).toHaveBeenCalledTimes(4);
  disk.isFull = false;
  await clock.pass(1_000, 100);
  expect([ports(), failures, keeper.isSaved]).toEqual([[2], ["no space left", undefined], true]);
  expect(lines).toEqual([expect.stringContaining("no space left"), expect.stringContaining("saved again")]);
});

test("a write counts only with the work that follows from it, even if the state has changed back", async () => {
  const { keeper, clock, ports } = keeping();
  keeper.afterWrite = vi.fn().mockRejectedValueOnce(new Error("cannot pin"));
  keeper.update({ port: 2 });
  keeper.update({ port: 1 });
  await clock.pass(500, 100);
  expect(keeper.failure).toBe("cannot pin");
  await clock.pass(1_000, 100);
  expect([ports(), keeper.isSaved]).toEqual([[2, 1], true]);
  expect(vi.mocked(keeper.afterWrite).mock.calls).toEqual([[{ port: 2 }], [{ port: 1 }]]);
});

test.for([true, false])("closing makes one more attempt at once (the disk stays full: %s)", async (staysFull) => {
  const { keeper, clock, disk, ports } = keeping();
  disk.isFull = true;
  keeper.update({ port: 2 });
  disk.isFull = staysFull;
  const closed = vi.fn();
  void keeper.close().then(() => closed(ports(), keeper.isSaved));
  await clock.pass(30);
  expect(closed.mock.calls).toEqual([staysFull ? [[], false] : [[2], true]]);
});

test("a change during the last attempt is written too if that succeeds", async () => {
  const { keeper, ports } = keeping();
  await keeper.close();
  for (const port of [2, 3]) keeper.update({ port });
  await keeper.close();
  expect(ports()).toEqual([2, 3]);
});
