import { ManualClock } from "@dister/testing";
import { expect, it } from "vitest";
import { Trial, trial } from "./memory-trial.ts";

/** Lets time pass without timers, as on a suspended or overloaded machine. */
class SuspendedClock extends ManualClock {
  #suspendedMs = 0;

  override nowMs(): number {
    return super.nowMs() + this.#suspendedMs;
  }

  suspend(forMs: number): void {
    this.#suspendedMs += forMs;
  }
}

it("E9: nodes that stall at the same time keep their leader", async () => {
  const clock = new SuspendedClock();
  const t = new Trial(clock);
  await t.start(3);
  const leader = await t.lead();
  const { term } = leader.node.status();
  for (const forMs of [600, 3_000, 60_000]) {
    clock.suspend(forMs);
    await t.propose(leader, `after ${forMs}`);
    const untilMs = clock.nowMs() + 3_000;
    await t.until(() => clock.nowMs() >= untilMs);
    expect(t.nodes.map(({ node }) => node.status())).toMatchObject(Array(3).fill({ term, leader: leader.id }));
  }
  t.isolate(leader);
  await t.until(() => t.nodes.some((node) => node !== leader && node.role === "leader"));
});

it("messages are sent before large entries are applied, which blocks the event loop", async () => {
  const t = await trial(3);
  const { peer, stateMachine } = t.leader;
  const send = peer.send.bind(peer);
  const apply = stateMachine.apply.bind(stateMachine);
  let waiting = 0;
  const waitingAtApply: number[] = [];
  // A connection writes its data at the end of the turn of the event loop.
  peer.send = (to, messages) => {
    waiting++;
    setImmediate(() => waiting--);
    send(to, messages);
  };
  stateMachine.apply = (entries) => {
    waitingAtApply.push(waiting);
    return apply(entries);
  };
  for (const key of ["a", "b", "c"]) await t.propose(t.leader, key.repeat(40_000));
  expect(waitingAtApply).toEqual([0, 0, 0]);
});

it("a new cluster has a leader at once", async () => {
  const t = new Trial();
  await t.start(3);
  await t.lead();
  expect(t.clock.nowMs()).toBeLessThan(200);
});
