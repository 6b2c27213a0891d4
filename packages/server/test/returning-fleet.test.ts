// A fleet that needs longer than a lease to reach its servers again.

import { isHealthy } from "@dister/model/services";
import { expect, test } from "vitest";
import { LeaderBench } from "./leader-bench.ts";

const LEASE_MS = 15_000;
/** A fleet whose leases can wait for more than a minute. */
const LARGE = 51;
const FLAGS = { isMember: false, isCopy: false, keepsAddress: false };

const agentOf = (number: number): string => (number + 1).toString(16).toUpperCase().padStart(16, "0");
const below = (count: number): number[] => Array.from({ length: count }, (_, number) => number);
/** One further machine is heard every three seconds, up to `count`. */
const slowly = (count: number) => (second: number) => below(Math.min(count, Math.floor(second / 3)));

/** Machines that have all sent a heartbeat just now. The first `silentCount` then fall silent, and the others never do. */
async function fleetOf(silentCount: number, size = LARGE) {
  const bench = await LeaderBench.open();
  const join = (number: number, boot = "first") => {
    const address = `127.0.1.${number + 1}`;
    const claim = { name: `m${number}`, agent: agentOf(number), address, aliases: [address] };
    const place = { directory: "data", boot };
    return bench.write({ type: "machineJoin", ...claim, ...FLAGS, place, leaseMs: LEASE_MS });
  };
  const beat = (numbers: readonly number[]): void =>
    void bench.leader.heard({ agents: numbers.map(agentOf), reports: [] });
  let second = 0;
  /** Lets time pass until a second of the silence. Before each second, those that `areHeard` returns send a heartbeat. */
  const runUntil = async (last: number, areHeard: (second: number) => readonly number[]): Promise<void> => {
    for (; second < last; second++) {
      beat([...areHeard(second), ...below(size).slice(silentCount)]);
      await bench.pass(1_000);
    }
  };
  const away = () => below(size).filter((number) => bench.state.machine(`m${number}`)!.lease === undefined);
  for (const number of below(size)) await join(number);
  beat(below(size));
  await bench.pass(10);
  return { bench, join, runUntil, away };
}

const EVENTS = {
  "all servers have returned": (bench: LeaderBench) => bench.restart(),
  "a server has died": () => Promise.resolve(),
};

test.each(Object.entries(EVENTS))(
  "after %s, no lease ends while machines return, and that of a dead one ends soon after the last",
  async (_, event) => {
    const { bench, runUntil, away } = await fleetOf(13);
    await event(bench);
    await runUntil(43, slowly(12));
    expect(away()).toEqual([]);
    await runUntil(44, slowly(12));
    expect(away()).toEqual([12]);
  },
);

test("the leader says that it waits from the end of the lease until it has judged, but not to a member of 0.6.0", async () => {
  const { bench, runUntil, away } = await fleetOf(13);
  const replyAt = async (second: number) => {
    await runUntil(second, slowly(12));
    return bench.leader.heard({ agents: [], reports: [], asksForWait: true });
  };
  expect(await replyAt(14)).toEqual([]);
  for (let second = 16; second <= 43; second++) expect(await replyAt(second)).toEqual({ wanted: [], isWaiting: true });
  expect(bench.leader.heard({ agents: [], reports: [] })).toEqual([]);
  expect([await replyAt(44), away()]).toEqual([[], [12]]);
});

test.each([14, 20])("a second election after %i seconds costs no machine its lease", async (second) => {
  const { bench, runUntil, away } = await fleetOf(12);
  await bench.restart();
  await runUntil(second, slowly(12));
  await bench.restart();
  await runUntil(50, slowly(12));
  expect(away()).toEqual([]);
});

test("after a second election, the machines that the first leader has heard count for those that it has not", async () => {
  const { bench, runUntil, away } = await fleetOf(12);
  await bench.restart();
  await runUntil(5, () => below(11));
  await bench.restart();
  await runUntil(50, (second) => slowly(12)(second - 5));
  expect(away()).toEqual([]);
});

test.each([3, 6, 20, 50, 51])("among %i machines, a dead one ends on time if no other is late", async (size) => {
  const { runUntil, away } = await fleetOf(1, size);
  await runUntil(16, () => []);
  expect(away()).toEqual([0]);
});

test.each([
  [10, 16],
  [25, 32.5],
  [49, 58.9],
  [80, 93],
])("while %i machines return, a dead one is kept for at most %d seconds longer", async (size, seconds) => {
  const { runUntil, away } = await fleetOf(size, size);
  const endSecond = Math.floor(LEASE_MS / 1_000 + seconds);
  await runUntil(endSecond - 1, slowly(size - 1));
  expect(away()).toEqual([]);
  await runUntil(endSecond + 1, slowly(size - 1));
  expect(away()).toContain(size - 1);
});

test("machines that keep coming and going do not keep a dead one alive", async () => {
  const { runUntil, away } = await fleetOf(4);
  await runUntil(16, (second) => (second % 2 === 0 ? [(second / 2) % 3] : []));
  expect(away()).toEqual([3]);
});

test.each(["reboots", "restarts"])("a machine that %s does not keep a dead one alive", async (way) => {
  const { bench, join, runUntil, away } = await fleetOf(2);
  if (way === "restarts") await bench.write({ type: "machineStop", agent: agentOf(0) });
  await runUntil(13, () => []);
  await join(0, way === "reboots" ? "second" : "first");
  await runUntil(16, () => [0]);
  expect(away()).toEqual([1]);
});

/** Gives a machine a session, an instance with a lease, and one with a `ttl` check. @returns whether each is still alive. */
async function programsOn(bench: LeaderBench, number: number, ttlMs = 10_000): Promise<() => boolean[]> {
  const [agent, name] = [agentOf(number), `web${number}`];
  const session = await bench.write({ type: "leaseAdd", lease: { ttlMs, agent } });
  const lease = await bench.write({ type: "leaseAdd", lease: { ttlMs } });
  const instances = [
    { id: "leased", host: "127.0.0.1", port: 1, agent, checks: [], lease },
    { id: "reporting", host: "127.0.0.1", port: 2, agent, checks: [{ type: "ttl", ttlMs }] },
  ];
  await bench.register({ name, instances });
  await bench.report({ name, id: "reporting" });
  return () => [
    bench.state.lease(session) !== undefined,
    bench.state.lease(lease) !== undefined,
    isHealthy(bench.state.instance({ service: name, id: "reporting" })!),
  ];
}

test("the programs of a late machine have their TTL from its return", async () => {
  const { bench, runUntil } = await fleetOf(10);
  const areAlive = await programsOn(bench, 9);
  await bench.restart();
  await runUntil(39, slowly(10));
  expect(areAlive()).toEqual([true, true, true]);
  await runUntil(41, slowly(10));
  expect(areAlive()).toEqual([false, false, false]);
});

test("the programs of a machine that has just returned survive a second election", async () => {
  const { bench, runUntil } = await fleetOf(6);
  const areAlive = await programsOn(bench, 5);
  await bench.restart();
  await runUntil(19, slowly(6));
  await bench.restart();
  await runUntil(28, slowly(6));
  expect(areAlive()).toEqual([true, true, true]);
});

test("a return from before its death does not keep the programs of a machine alive", async () => {
  const { bench, runUntil } = await fleetOf(2);
  await runUntil(10, (second) => (second < 9 ? [1] : [0, 1]));
  const areAlive = await programsOn(bench, 1, 4_000);
  await runUntil(11, () => [0, 1]);
  await runUntil(15, () => [0]);
  expect(areAlive()).toEqual([false, false, false]);
});

test("the programs of a machine that is heard, and a lease of no machine, end on time while others return", async () => {
  const { bench, runUntil } = await fleetOf(10);
  const areAlive = await programsOn(bench, 20);
  const plain = await bench.write({ type: "leaseAdd", lease: { ttlMs: 10_000 } });
  await bench.restart();
  await runUntil(11, slowly(10));
  expect([...areAlive(), bench.state.lease(plain) !== undefined]).toEqual([false, false, false, false]);
});

test.each([
  ["one leader", 0],
  ["a second election", 90],
])("with %s, a fleet that needs two minutes loses only its dead machine", async (_, electionSecond) => {
  const { bench, runUntil, away } = await fleetOf(41, 120);
  const areAlive = await programsOn(bench, 39);
  await bench.restart();
  await runUntil(electionSecond, slowly(40));
  await bench.restart();
  await runUntil(127, slowly(40));
  expect([away(), areAlive()]).toEqual([[], [true, true, true]]);
  await runUntil(131, slowly(40));
  expect([away(), areAlive()]).toEqual([[40], [false, false, false]]);
});

test("a machine that keeps falling silent keeps its dead programs for about a minute, however large the fleet", async () => {
  const { bench, runUntil, away } = await fleetOf(1, 120);
  const areAlive = await programsOn(bench, 0);
  const everyFourth = (second: number) => (second % 4 === 0 ? [0] : []);
  await runUntil(69, everyFourth);
  expect(areAlive()).toEqual([true, true, true]);
  await runUntil(73, everyFourth);
  expect([away(), areAlive()]).toEqual([[], [false, false, false]]);
});

test("a row of elections keeps the dead programs of a machine that is heard for about a minute", async () => {
  const { bench, runUntil } = await fleetOf(0, 120);
  const areAlive = await programsOn(bench, 0, 30_000);
  for (let second = 0; second < 125; second += 25) {
    await bench.restart();
    await runUntil(second + 25, () => []);
  }
  expect(areAlive()).toEqual([false, false, false]);
});
