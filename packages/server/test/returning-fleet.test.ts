// A fleet that needs longer than a lease to reach its servers again.

import { isHealthy } from "@dister/model";
import { expect, test } from "vitest";
import { LeaderBench } from "./leader-bench.ts";

const LEASE_MS = 15_000;
const FLAGS = { isMember: false, isCopy: false, keepsAddress: false };

const agentOf = (number: number): string => (number + 1).toString(16).toUpperCase().padStart(16, "0");

/** Machines that have all sent a heartbeat just now. */
async function fleetOf(count: number) {
  const bench = await LeaderBench.open();
  const numbers = Array.from({ length: count }, (_, number) => number);
  const boot = (number: number, id: string) => {
    const address = `127.0.1.${number + 1}`;
    const claim = { name: `m${number}`, agent: agentOf(number), address, aliases: [address] };
    const place = { directory: "data", boot: id };
    return bench.write({ type: "machineJoin", ...claim, ...FLAGS, place, leaseMs: LEASE_MS });
  };
  /** Lets time pass. Before each second, the machines that `areHeard` returns for it send a heartbeat. */
  const run = async (seconds: number, areHeard: (second: number) => readonly number[]): Promise<void> => {
    for (let second = 0; second < seconds; second++) {
      bench.leases.renewAgents(areHeard(second).map(agentOf));
      await bench.pass(1_000);
    }
  };
  /** One further machine returns every three seconds. */
  const slowly = (second: number) => numbers.slice(0, Math.min(count - 1, Math.floor(second / 3)));
  const away = () => numbers.filter((number) => bench.state.machine(`m${number}`)!.lease === undefined);
  for (const number of numbers) await boot(number, "first");
  await run(2, () => numbers);
  bench.leases.renewAgents(numbers.map(agentOf));
  return { bench, boot, run, slowly, away };
}

const EVENTS = {
  "all servers have returned": (bench: LeaderBench) => bench.restart(),
  "a server has died": () => Promise.resolve(),
};

test.each(Object.entries(EVENTS))(
  "after %s, no lease ends while machines return, and that of a dead one ends soon after the last",
  async (_, event) => {
    const { bench, run, slowly, away } = await fleetOf(13);
    await event(bench);
    await run(43, slowly);
    expect(away()).toEqual([]);
    await run(1, () => slowly(43));
    expect(away()).toEqual([12]);
  },
);

test("a dead machine is kept for at most a minute longer than its lease", async () => {
  const { run, slowly, away } = await fleetOf(40);
  await run(74, slowly);
  expect(away()).toEqual([]);
  await run(2, () => slowly(74));
  expect(away()).toContain(39);
});

test("machines that keep coming and going do not keep a dead one alive", async () => {
  const { run, away } = await fleetOf(4);
  await run(20, (second) => (second % 2 === 0 ? [(second / 2) % 3] : []));
  expect(away()).toEqual([3]);
});

test("machines that reboot one after the other do not keep those alive that are still down", async () => {
  const { bench, boot, away } = await fleetOf(5);
  await bench.restart();
  for (const number of [0, 1, 2]) {
    await bench.pass(4_500);
    await boot(number, "second");
    bench.leases.renewAgents([agentOf(number)]);
  }
  await bench.pass(2_000);
  expect(away()).toEqual([3, 4]);
});

test("sessions, instances with a lease, and ttl checks wait for the fleet, and the lease of a lock does not", async () => {
  const { bench, run, slowly } = await fleetOf(11);
  const grant = (options = {}) => bench.write({ type: "leaseAdd", lease: { ttlMs: 10_000, ...options } });
  const [plain, session, lease] = [await grant(), await grant({ agent: agentOf(9) }), await grant()];
  const instances = [
    { id: "leased", host: "127.0.0.1", port: 1, checks: [], lease },
    { id: "reporting", host: "127.0.0.1", port: 2, checks: [{ type: "ttl", ttlMs: 10_000 }] },
  ];
  await bench.register({ name: "web", instances });
  await bench.report({ name: "web", id: "reporting" });
  const alive = () => [
    ...[plain, session, lease].map((id) => bench.state.lease(id) !== undefined),
    isHealthy(bench.state.instance({ service: "web", id: "reporting" })!),
  ];
  await bench.restart();
  await run(34, slowly);
  expect(alive()).toEqual([false, true, true, true]);
  await run(2, () => slowly(34));
  expect(alive()).toEqual([false, false, false, false]);
});
