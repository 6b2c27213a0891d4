import { ManualClock } from "@dister/testing";
import type { NodeId } from "@dister/types";
import { expect, it } from "vitest";
import { type Expectation, LATE_MS, ServerSilence } from "./server-silence.ts";

/** A node with the servers A, B, and C. Those in `paused` answer nothing until they are woken. */
function node(paused: readonly NodeId[]) {
  const clock = new ManualClock();
  const woken = Promise.withResolvers<void>();
  const probed: NodeId[] = [];
  const probe = async (server: NodeId): Promise<void> => {
    probed.push(server);
    if (paused.includes(server)) await woken.promise;
  };
  const silence = new ServerSilence({ probe, connected: () => ["A", "B", "C"], clock });
  /** Sends A a call that it never answers. */
  const call = (expectation: Expectation): { hasMoved: boolean } => {
    const outcome = { hasMoved: false };
    silence.watch("A", new Promise(() => undefined), expectation).catch(() => (outcome.hasMoved = true));
    return outcome;
  };
  return { silence, probed, call, wake: woken.resolve, pass: (ms: number) => clock.pass(ms, 10) };
}

it("every call that can move leaves a paused server within half a second, and no other call does", async () => {
  const { silence, call, pass, wake } = node(["A"]);
  const calls = [call({ canMove: true }), call({ canMove: true, waitMs: 60_000 }), call({})];
  await pass(500);
  expect([calls.map(({ hasMoved }) => hasMoved), silence.isSilent("A")]).toEqual([[true, true, false], true]);
  wake();
  await pass(10);
  expect(silence.isSilent("A")).toBe(false);
});

it("a call stays at a server that is slow but answers, and costs it few probes", async () => {
  const { probed, call, pass } = node([]);
  const slow = call({ canMove: true });
  await pass(8_000);
  expect([slow.hasMoved, new Set(probed)]).toEqual([false, new Set("A")]);
  expect(probed.length).toBeLessThanOrEqual(5);
});

it("a call stays while no other server answers either", async () => {
  const { call, pass } = node(["A", "B", "C"]);
  const waiting = call({ canMove: true });
  await pass(8_000);
  expect(waiting.hasMoved).toBe(false);
});

it("a call that waits on purpose is late only after its wait, unless it is a write", async () => {
  const { probed, call, pass } = node(["A"]);
  const read = call({ canMove: true, waitMs: 60_000 });
  await pass(60_000);
  expect([read.hasMoved, probed]).toEqual([false, []]);
  const other = node(["A"]);
  const write = other.call({ canMove: true, waitMs: 60_000, isUrgent: true });
  await other.pass(2 * LATE_MS + 10);
  expect(write.hasMoved).toBe(true);
});
