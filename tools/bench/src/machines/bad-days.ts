// The bad days of a fleet, and what dister promises for them.

import { setTimeout as delay } from "node:timers/promises";
import { CONFIG_DEFAULTS } from "@dister/types/internal/schemas";
import { lossesOf, takeCensus } from "./census.ts";
import { type Cluster, untilInUse } from "./cluster.ts";
import type { Host } from "./host.ts";
import { SERVERS } from "./servers.ts";
import { poll } from "./waits.ts";

const SERVED_MS = 60_000;
const COLD_BOOT_MS = 300_000;
/** A day that breaks its promise is still measured, for this many times as long. */
const PATIENCE = 2;
/** After this time, every lease that an event has cost has ended. A new leader gives each lease its full time again. */
const SETTLE_MS = CONFIG_DEFAULTS.Agent.leaseMs + 5_000;
const SAMPLE_MS = 1_000;

interface Scene extends Cluster {
  readonly leader: number;
  readonly outageMs: number;
}

interface Outcome {
  /** The time from the end of the event until every live machine is served. */
  readonly servedMs: number;
  /** The hosts whose machines the day has killed. What these machines lose does not count. */
  readonly killed?: readonly Host[];
  readonly note?: string;
}

interface Day {
  /** The elections that the event itself needs. */
  readonly elections: number;
  readonly promisedMs: number;
  /** Causes the event, and waits for at most `limitMs` until the machines are served. It leaves the cluster complete. */
  run(scene: Scene, limitMs: number): Promise<Outcome>;
}

export const DAYS = {
  leader: { elections: 1, promisedMs: SERVED_MS, run: (scene, limitMs) => serverDies(scene, scene.leader, limitMs) },
  follower: {
    elections: 0,
    promisedMs: SERVED_MS,
    run: (scene, limitMs) => serverDies(scene, (scene.leader + 1) % SERVERS.length, limitMs),
  },
  outage: { elections: 1, promisedMs: SERVED_MS, run: outage },
  boot: { elections: 0, promisedMs: COLD_BOOT_MS, run: coldBoot },
  vanish: { elections: 0, promisedMs: SERVED_MS, run: vanish },
  restart: { elections: 1, promisedMs: SERVED_MS, run: rollingRestart },
} satisfies Record<string, Day>;

export type DayName = keyof typeof DAYS;

export interface DayResult {
  readonly name: DayName;
  readonly instancesLost: number;
  readonly sessionsEnded: number;
  /** The terms beyond those that the event needs. */
  readonly elections: number;
  /** The regular questions of live machines that got no address. */
  readonly failedAnswers: number;
  /** Undefined if the day did not come to its end. The cluster is then of no further use. */
  readonly servedMs: number | undefined;
  readonly serverMib: number;
  readonly hostsPercent: number;
  readonly notes: readonly string[];
  readonly isKept: boolean;
}

export async function runDay(cluster: Cluster, name: DayName, outageMs: number): Promise<DayResult> {
  const { servers, fleet, processes } = cluster;
  const day: Day = DAYS[name];
  const takeFailures = (hosts: readonly Host[] = []) =>
    fleet.onHosts(async (host) => {
      const failures = await host.call("takeFailures");
      return hosts.includes(host) ? [] : failures;
    });
  const before = await untilInUse(servers, fleet.size);
  const { server: leader, term } = await servers.leader();
  await takeFailures();
  using peaks = samplePeaks(cluster);
  const outcome: Partial<Outcome> = await processes.profile(`${fleet.size}-${name}`, () =>
    day
      .run({ ...cluster, leader, outageMs }, PATIENCE * day.promisedMs)
      .catch(({ message }: Error) => ({ note: message })),
  );
  const { servedMs, killed = [], note } = outcome;
  await delay(SETTLE_MS);

  const dead = namesOf(killed);
  const losses = lossesOf(before, await takeCensus(servers), (machine) => !dead.has(machine));
  const failures = await takeFailures(killed);
  const faults = {
    instancesLost: losses.instances,
    sessionsEnded: losses.sessions,
    elections: Math.max(0, (await servers.leader()).term - term - day.elections),
    failedAnswers: failures.length,
  };
  const isKept = servedMs !== undefined && servedMs <= day.promisedMs && !Object.values(faults).some(Boolean);
  const notes = [note, failures[0]].filter((text) => text !== undefined);
  return { name, ...faults, servedMs, serverMib: peaks.serverMib, hostsPercent: peaks.hostsPercent, notes, isKept };
}

/** The server stays away until the leases that its death could cost have ended. */
async function serverDies({ servers, fleet }: Scene, server: number, limitMs: number): Promise<Outcome> {
  const startMs = Date.now();
  await servers.processes[server]!.end("SIGKILL");
  const servedMs = (await fleet.served(limitMs)) - startMs;
  await delay(SETTLE_MS);
  servers.start(server);
  await servers.ready(server);
  return { servedMs };
}

async function outage({ servers, fleet, outageMs }: Scene, limitMs: number): Promise<Outcome> {
  await Promise.all(servers.processes.map((server) => server.end("SIGKILL")));
  await delay(outageMs);
  const startMs = Date.now();
  for (const server of SERVERS) servers.start(server);
  return { servedMs: (await fleet.served(limitMs)) - startMs };
}

/** All machines but the daemons lose their power, and get it back after their leases have ended. */
async function coldBoot(scene: Scene, limitMs: number): Promise<Outcome> {
  const killed = scene.fleet.hosts.filter(({ options }) => options.kind !== "daemon");
  await Promise.all(killed.map(({ process }) => process.end("SIGKILL")));
  await untilAway(scene, killed, limitMs);
  return { servedMs: await reboot(scene, killed, limitMs), killed };
}

/** The hosts are paused, so their connections stay open and silent. */
async function vanish(scene: Scene, limitMs: number): Promise<Outcome> {
  const { servers, fleet } = scene;
  const killed = fleet.hosts.filter(({ options }) => options.vanishes);
  const startMs = Date.now();
  for (const { process } of killed) process.child.kill("SIGSTOP");
  await untilAway(scene, killed, limitMs);
  const awaySeconds = ((Date.now() - startMs) / 1_000).toFixed(1);
  const servedFromMs = Date.now();
  const servedMs = (await fleet.served(limitMs)) - servedFromMs;
  const { nodeProblems } = await servers.status();
  await Promise.all(killed.map(({ process }) => process.end("SIGKILL")));
  await reboot(scene, killed, COLD_BOOT_MS);
  return { servedMs, killed, note: `the machines are away after ${awaySeconds} s; problems: ${nodeProblems.length}` };
}

/** The leader restarts last, so that one election is enough. */
async function rollingRestart({ servers, fleet, leader }: Scene, limitMs: number): Promise<Outcome> {
  for (const server of [...SERVERS.filter((one) => one !== leader), leader]) {
    await servers.processes[server]!.end("SIGTERM");
    servers.start(server);
    await servers.ready(server);
  }
  const startMs = Date.now();
  return { servedMs: (await fleet.served(limitMs)) - startMs };
}

/** Waits until the agents of these hosts have no leases, and callers no longer get their instances. */
async function untilAway({ servers, fleet }: Scene, hosts: readonly Host[], limitMs: number): Promise<void> {
  const names = namesOf(hosts);
  const areAway = async (): Promise<boolean> => {
    const { agents, instances } = await takeCensus(servers);
    const present = [...agents.keys(), ...Array.from(instances.values(), ({ machine }) => machine)];
    return !present.some((name) => names.has(name));
  };
  // No lease ends much sooner, and an earlier census would only add load.
  await delay(CONFIG_DEFAULTS.Agent.leaseMs - 2_000);
  await poll("the end of the leases", areAway, { limitMs, pauseMs: 500 + fleet.size });
}

/** Boots the machines of these hosts at once. Returns the time until all are served, and their instances are in use. */
async function reboot({ servers, fleet }: Scene, hosts: readonly Host[], limitMs: number): Promise<number> {
  await Promise.all(hosts.map((host) => host.start()));
  const startMs = Date.now();
  const leftMs = (): number => startMs + limitMs - Date.now();
  await fleet.onHosts((host) => host.call("boot", hosts.includes(host) ? host.plans : [], false), limitMs);
  await fleet.served(leftMs());
  await untilInUse(servers, fleet.size, leftMs());
  return Date.now() - startMs;
}

function namesOf(hosts: readonly Host[]): Set<string> {
  return new Set(hosts.flatMap(({ plans }) => plans.map(({ name }) => name)));
}

/** Records the most memory of any server, and the most CPU time that all hosts use in a second. */
function samplePeaks({ servers, fleet }: Cluster) {
  let last = { atMs: performance.now(), cpuMs: fleet.cpuMs };
  const timer = setInterval(() => {
    const now = { atMs: performance.now(), cpuMs: fleet.cpuMs };
    peaks.serverMib = Math.max(peaks.serverMib, ...servers.processes.map(({ rssMib }) => rssMib));
    peaks.hostsPercent = Math.max(peaks.hostsPercent, (100 * (now.cpuMs - last.cpuMs)) / (now.atMs - last.atMs));
    last = now;
  }, SAMPLE_MS);
  const peaks = { serverMib: 0, hostsPercent: 0, [Symbol.dispose]: () => clearInterval(timer) };
  return peaks;
}
