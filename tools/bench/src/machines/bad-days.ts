// The bad days of a fleet, and what dister promises for them.

import { setTimeout as delay } from "node:timers/promises";
import { CONFIG_DEFAULTS } from "@dister/types/internal/schemas";
import { lossesOf, takeCensus } from "./census.ts";
import { type Cluster, untilInUse } from "./cluster.ts";
import type { Host } from "./host.ts";
import type { Failure } from "./machine.ts";
import { cutOff } from "./network.ts";
import { SERVERS } from "./servers.ts";
import { poll } from "./waits.ts";
import type { Stand } from "./writer.ts";

const SERVED_MS = 60_000;
const COLD_BOOT_MS = 300_000;
/** A day that breaks its promise is still measured, for this many times as long. */
const PATIENCE = 2;
/** After this time, every lease that an event has cost has ended. A new leader gives each lease its full time again. */
const SETTLE_MS = CONFIG_DEFAULTS.Agent.leaseMs + 5_000;
const SAMPLE_MS = 1_000;
/** All machines together write this often through each API, unless that would need shorter pauses on a machine than the minimum. */
const WRITES_PER_SECOND = 10;
const WRITE_PAUSE_MS_MIN = 500;

interface Scene extends Cluster {
  readonly leader: number;
  /** The follower with more client nodes. */
  readonly follower: number;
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
  /** No write through a client node may stand for this long. */
  readonly standMsMax?: number;
  readonly cuts?: true;
  /** Causes the event, and waits for at most `limitMs` until the machines are served. It leaves the cluster complete. */
  run(scene: Scene, limitMs: number): Promise<Outcome>;
}

/** The days that keep all servers running come first, because a server that has restarted may have no client nodes. */
export const DAYS = {
  "paused-follower": {
    elections: 0,
    promisedMs: SERVED_MS,
    standMsMax: 1_000,
    run: (scene, limitMs) => serverPauses(scene, scene.follower, limitMs),
  },
  "cut-leader": {
    elections: 0,
    promisedMs: SERVED_MS,
    cuts: true,
    run: (scene, limitMs) => serverIsCutOff(scene, scene.leader, limitMs),
  },
  "cut-follower": {
    elections: 0,
    promisedMs: SERVED_MS,
    cuts: true,
    run: (scene, limitMs) => serverIsCutOff(scene, scene.follower, limitMs),
  },
  "paused-leader": {
    elections: 1,
    promisedMs: SERVED_MS,
    run: (scene, limitMs) => serverPauses(scene, scene.leader, limitMs),
  },
  leader: { elections: 1, promisedMs: SERVED_MS, run: (scene, limitMs) => serverDies(scene, scene.leader, limitMs) },
  follower: {
    elections: 0,
    promisedMs: SERVED_MS,
    run: (scene, limitMs) => serverDies(scene, scene.follower, limitMs),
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
  readonly locksLost: number;
  readonly sessionsEnded: number;
  /** The terms beyond those that the event needs. */
  readonly elections: number;
  /** The regular questions of live machines that got no address. While the leader stays, a failed blocking query counts too. */
  readonly failedAnswers: number;
  /** The longest time that a write through a client node has stood, for each API. */
  readonly standsMs: Readonly<Record<Stand["api"], number>>;
  /** Undefined if the day did not come to its end. The cluster is then of no further use. */
  readonly servedMs: number | undefined;
  readonly serverMib: number;
  readonly hostsPercent: number;
  /** The longest time for which the live machines of a host stood still, which machines with their own cores do not. */
  readonly hostPauseMs: number;
  readonly notes: readonly string[];
  readonly isKept: boolean;
}

export function cutsNetwork(name: DayName): boolean {
  return "cuts" in DAYS[name];
}

/** On each day, some machines die just before the event, and their successors join after it. */
export async function runDay(cluster: Cluster, name: DayName, outageMs: number): Promise<DayResult> {
  const { servers, fleet, processes } = cluster;
  const day: Day = DAYS[name];
  const before = await untilInUse(cluster);
  const { server: leader, term } = await servers.leader();
  const scene = { ...cluster, leader, follower: await busierFollower(cluster, leader), outageMs };
  await takeFailures(cluster);
  await fleet.loseMachines();
  const living = [...fleet.hosts];
  await takePause(cluster);
  using peaks = samplePeaks(cluster);
  const { result: outcome, standsMs } = await whileWriting<Partial<Outcome>>(cluster, () =>
    processes.profile(`${fleet.size}-${name}`, () =>
      day.run(scene, PATIENCE * day.promisedMs).catch(({ message }: Error) => ({ note: message })),
    ),
  );
  const { servedMs, killed = [], note } = outcome;
  const hostPauseMs = await takePause(cluster, killed);
  await Promise.all([delay(SETTLE_MS), servedMs !== undefined && fleet.replaceMachines()]);

  const alive = namesOf(living.filter((host) => !killed.includes(host)));
  const losses = lossesOf(before, await takeCensus(servers), (machine) => alive.has(machine));
  // Without a leader, a blocking query may fail, and the holder of a lock cannot know that the cluster keeps it.
  const failures = (await takeFailures(cluster, killed)).filter(
    ({ kind }) => kind === "question" || day.elections === 0,
  );
  const { lapses = [], answers = [] } = Object.groupBy(failures, ({ kind }) =>
    kind === "lock" ? "lapses" : "answers",
  );
  const faults = {
    instancesLost: losses.instances,
    locksLost: new Set([...losses.locks, ...lapses.map(({ text }) => text)]).size,
    sessionsEnded: losses.sessions,
    elections: Math.max(0, (await servers.leader()).term - term - day.elections),
    failedAnswers: answers.length,
  };
  const isInTime =
    (servedMs ?? Infinity) <= day.promisedMs && Math.max(...Object.values(standsMs)) < (day.standMsMax ?? Infinity);
  const isKept = isInTime && !Object.values(faults).some(Boolean);
  const notes = [note, answers[0]?.text].filter((text) => text !== undefined);
  const { serverMib, hostsPercent } = peaks;
  return { name, ...faults, standsMs, servedMs, serverMib, hostsPercent, hostPauseMs, notes, isKept };
}

/** Returns the failures since the last call, without those of the ignored hosts. */
export function takeFailures({ fleet }: Cluster, ignored: readonly Host[] = []): Promise<Failure[]> {
  return fleet.onHosts(async (host) => {
    const failures = await host.call("takeFailures");
    return ignored.includes(host) ? [] : failures;
  });
}

/** Returns the longest pause of a host since the last call, without those of the ignored hosts. */
async function takePause({ fleet }: Cluster, ignored: readonly Host[] = []): Promise<number> {
  const pausesMs = await fleet.onHosts(async (host) => (ignored.includes(host) ? [] : [await host.call("takePause")]));
  return Math.max(0, ...pausesMs);
}

async function busierFollower({ servers }: Cluster, leader: number): Promise<number> {
  const [first, second] = SERVERS.filter((server) => server !== leader) as [number, number];
  return (await servers.clientCount(first)) >= (await servers.clientCount(second)) ? first : second;
}

async function whileWriting<T>({ fleet }: Cluster, run: () => Promise<T>) {
  const writerCount = fleet.plans.filter(({ hasSession }) => hasSession).length;
  const pauseMs = Math.max(WRITE_PAUSE_MS_MIN, (1_000 * writerCount) / WRITES_PER_SECOND);
  await fleet.onHosts((host) => host.call("startWrites", pauseMs));
  const result = await run();
  const stands = await fleet.onHosts((host) => host.call("stopWrites"));
  const longestMs = (api: Stand["api"]): number => Math.max(0, ...stands.map((one) => (one.api === api ? one.ms : 0)));
  return { result, standsMs: { dister: longestMs("dister"), consul: longestMs("consul") } };
}

function serverPauses(scene: Scene, server: number, limitMs: number): Promise<Outcome> {
  return serverFallsSilent(scene, { server, limitMs }, () => scene.servers.processes[server]!.pause());
}

function serverIsCutOff(scene: Scene, server: number, limitMs: number): Promise<Outcome> {
  const { servers, site } = scene;
  return serverFallsSilent(scene, { server, limitMs }, () => cutOff(servers.addressOf(server), site.network));
}

/** The silence lasts longer than a lease, and until all machines are served without the server. They must be served after it, too. */
async function serverFallsSilent(
  { servers, fleet }: Scene,
  { server, limitMs }: { server: number; limitMs: number },
  silence: () => Disposable,
): Promise<Outcome> {
  const note = `${await servers.clientCount(server)} client nodes followed that server`;
  const startMs = Date.now();
  const servedInSilence = async (): Promise<number> => {
    using _silence = silence();
    const [atMs] = await Promise.all([fleet.served(limitMs), delay(SETTLE_MS)]);
    return atMs;
  };
  const servedMs = (await servedInSilence()) - startMs;
  await servers.ready(server);
  await fleet.served(limitMs);
  return { servedMs, note };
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
  const killed = fleet.hosts.filter(({ options }) => options.fate === "vanishes");
  const startMs = Date.now();
  for (const { process } of killed) process.pause();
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
async function reboot(scene: Scene, hosts: readonly Host[], limitMs: number): Promise<number> {
  const { fleet } = scene;
  await Promise.all(hosts.map((host) => host.start()));
  const startMs = Date.now();
  const leftMs = (): number => startMs + limitMs - Date.now();
  await fleet.onHosts((host) => host.call("boot", hosts.includes(host) ? host.plans : [], false), limitMs);
  await fleet.served(leftMs());
  await untilInUse(scene, leftMs());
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
