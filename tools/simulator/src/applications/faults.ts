import type { Backup } from "../restores/replica.ts";
import type { Random } from "../simulation/random.ts";
import type { Application } from "./application.ts";
import type { Route } from "./connection.ts";
import type { Server } from "./server.ts";
import type { World } from "./world.ts";

/** The machine of an application, which starts the next one when that has ended. */
export interface Machine {
  readonly routes: readonly Route[];
  application: Application;
  restart(): void;
}

interface Scenario {
  readonly world: World;
  readonly machines: readonly Machine[];
  readonly backups: Backup[];
  readonly random: Random;
  readonly durationMs: number;
}

/** Resolves when the fault is over. */
type Fault = (scenario: Scenario) => unknown;

const FAULTS = {
  "silent route": (scenario) => routeFault(scenario, "silent"),
  "refused connections": (scenario) => routeFault(scenario, "refused"),
  "slow route": (scenario) => routeFault(scenario, "slow"),
  "proxy without a node": (scenario) => routeFault(scenario, "proxy"),
  "proxy without WebSockets": (scenario) => routeFault(scenario, "noSockets"),
  "reset connections": (scenario) => resetConnections(someRoutes(scenario)),
  "half-open connections": async (scenario) => {
    const direction = scenario.random.pick(["both", "up", "down"] as const);
    const connections = someRoutes(scenario).flatMap((route) => [...route.connections]);
    for (const connection of connections) connection.lose(direction);
    // Without acknowledgments, TCP soon stops in the other direction too.
    await scenario.world.simulation.sleep(scenario.random.next() * 500, "the windows are full");
    for (const connection of connections) connection.lose("both");
  },
  "lost replies": async (scenario) => {
    const routes = someRoutes(scenario);
    for (const route of routes) route.nextReply = scenario.random.pick(["reset", "lost"] as const);
    await lasting(scenario);
    for (const route of routes) route.nextReply = undefined;
  },
  "stop of a node": (scenario) => restart(scenario, (server) => server.stop()),
  "crash of a node": (scenario) => restart(scenario, (server) => server.kill()),
  "power loss of a node": (scenario) => restart(scenario, (server) => server.kill(false)),
  "isolated node": (scenario) => disturb(scenario, undefined),
  "lagging node": (scenario) => disturb(scenario, scenario.random.between(50, 900)),
  "backup and restore": restore,
  "pause of an application": ({ machines, random, durationMs, world }) => {
    random.pick(machines).application.host.pause(durationMs, random.pick(["timers", "input"] as const));
    return world.simulation.sleep(durationMs + 1, "pause ends");
  },
  "crash of an application": ({ machines, random }) => {
    const machine = random.pick(machines);
    machine.application.crash(random.chance(0.5));
    machine.restart();
  },
  "close of a client": ({ machines, random }) => {
    const machine = random.pick(machines);
    const { application } = machine;
    application.spawn(() => application.close());
    machine.restart();
  },
} satisfies Record<string, Fault>;

/**
 * Runs faults during a time, and resolves when all are over. Each has random numbers of its own, so that others can be left out.
 * @param only - numbers of the faults that happen; default: all.
 */
export async function runFaults(
  world: World,
  machines: readonly Machine[],
  forMs: number,
  only?: readonly number[],
): Promise<void> {
  const { simulation } = world;
  const plan = simulation.random("faults");
  const names = (Object.keys(FAULTS) as (keyof typeof FAULTS)[]).filter(() => plan.chance(0.5));
  const backups: Backup[] = [];
  const faults = Array.from({ length: names.length === 0 ? 0 : plan.pick([3, 8, 16]) }, async (_, number) => {
    const name = plan.pick(names);
    const atMs = plan.next() * forMs;
    const durationMs = Math.min(plan.next() * plan.pick([500, 5_000, 20_000]), forMs - atMs);
    if (only?.includes(number) === false) return;
    await simulation.sleep(atMs, `fault ${number}: ${name} for ${durationMs.toFixed(0)} ms`);
    world.count(name);
    await FAULTS[name]({ world, machines, backups, durationMs, random: simulation.random(`fault ${number}`) });
  });
  await Promise.all([...faults, simulation.sleep(forMs, "faults end")]);
}

/** Lets only servers fail, one fault after the other, so that a majority is back within 20 s. Resolves when all are over. */
export async function runServerFaults(world: World, machines: readonly Machine[], forMs: number): Promise<void> {
  const { simulation } = world;
  const random = simulation.random("server faults");
  const faults = Object.entries<Fault>({
    "stop of a node": FAULTS["stop of a node"],
    "crash of a node": FAULTS["crash of a node"],
    "power loss of a node": FAULTS["power loss of a node"],
    partition,
  });
  while (world.nowMs < forMs) {
    const [name, fault] = random.pick(faults);
    // The rest of the 20 s is for the election.
    const durationMs = random.next() * 18_000;
    await simulation.sleep(random.between(3_000, 20_000), `${name} for ${durationMs.toFixed(0)} ms`);
    world.count(name);
    await fault({ world, machines, backups: [], durationMs, random });
  }
}

async function partition(scenario: Scenario): Promise<void> {
  const ends = someServers(scenario).map((server) => scenario.world.cluster.disturb(server));
  await lasting(scenario);
  for (const end of ends) end();
}

function lasting({ world, durationMs }: Scenario): Promise<void> {
  return world.simulation.sleep(durationMs, "a fault ends");
}

/** Those of one machine, those to one node, or all. */
function someRoutes({ world, machines, random }: Scenario): Route[] {
  const machine = random.pick(machines);
  const position = random.below(world.cluster.size);
  const routes = random.pick([
    [...machine.routes],
    machines.map(({ routes }) => routes[position]!),
    machines.flatMap(({ routes }) => routes),
  ]);
  world.log(`at ${routes.map(({ name }) => name).join(", ")}`);
  for (const route of routes) route.disturbedMs = world.nowMs;
  return routes;
}

async function routeFault(scenario: Scenario, fault: keyof Route["faults"]): Promise<void> {
  const routes = someRoutes(scenario);
  for (const route of routes) route.faults[fault]++;
  if (fault !== "silent" && fault !== "slow") resetConnections(routes);
  await lasting(scenario);
  for (const route of routes) {
    route.faults[fault]--;
    route.retransmit();
  }
}

function resetConnections(routes: readonly Route[]): void {
  for (const { connections } of routes) for (const connection of connections) connection.reset();
}

/** The leader, any server, or all. */
function someServers({ world, random, machines }: Scenario): readonly Server[] {
  const { leader, servers } = world.cluster;
  const any = random.pick(servers);
  const chosen = random.pick([[leader ?? any], [leader ?? any], [any], [any], servers]);
  world.log(`at ${chosen.map(({ member }) => member.name).join(", ")}`);
  for (const { routes } of machines) {
    for (const [at, route] of routes.entries())
      if (chosen.includes(leader!) || chosen.includes(servers[at]!)) route.disturbedMs = world.nowMs;
  }
  return chosen;
}

async function restart(scenario: Scenario, end: (server: Server) => unknown): Promise<void> {
  const servers = someServers(scenario).filter(({ transport }) => transport?.isListening);
  await Promise.all(servers.map(end));
  await lasting(scenario);
  for (const server of servers) await server.start();
}

async function disturb(scenario: Scenario, delayMs: number | undefined): Promise<void> {
  const end = scenario.world.cluster.disturb(someServers(scenario)[0]!, delayMs);
  await lasting(scenario);
  end();
}

async function restore(scenario: Scenario): Promise<void> {
  const { world, backups, random } = scenario;
  const { cluster, simulation } = world;
  backups.push(await cluster.backup());
  await lasting(scenario);
  await cluster.create(random.pick(backups));
  const { servers } = cluster;
  await simulation.sleep(random.next() * 3_000, "the restored cluster starts");
  for (const server of servers) await server.start();
}
