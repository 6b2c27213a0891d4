import { DnsServer } from "@dister/dns";
import { NO_LOGGER } from "@dister/types";
import type { Check } from "@dister/types/internal";
import type { Rule } from "../applications/rules.ts";
import type { Server } from "../applications/server.ts";
import type { World } from "../applications/world.ts";
import { type ProbeResult, RESULTS } from "../simulation/probe-results.ts";
import type { AgentMachine } from "./agent-machine.ts";
import { noInstance, resolve } from "./programs.ts";

const SERVICE = "sited";
/** It has the same hosts, and is first asked for after the reunion. */
const LATE_SERVICE = "late";
const PORT = 7;
/** Instances without an agent or a check: two in the zone that stays, and one in the zone with the majority. */
const HOSTS = { lasting: "198.51.100.11", dying: "198.51.100.12", far: "198.51.100.13" };
/** The times within which answers must be right, in a small fleet. */
const LIMITS_MS = { zone: 20_000, death: 10_000, reunion: 7_000, firstQuestion: 7_000, judgment: 80_000 };
const CONNECT_MS = 1_200;

type Observer = AgentMachine | Server;

interface Asker {
  readonly name: string;
  /** Returns all hosts that callers get. */
  readonly ask: () => Promise<readonly string[] | undefined>;
}

/**
 * A story of the workload `machines`: all packets to the majority of the servers are dropped, and usually those to the rest of their
 * zone too. Later, two instances on the other side die, of which one has a check. A server on that side may restart.
 * Then the sides meet again. At the end, all servers and an agent may be down together.
 */
export class LostZone {
  readonly #world: World;
  readonly #machines: readonly AgentMachine[];
  readonly #zone: string | undefined;
  readonly #isWholeZone: boolean;
  /** The machines that lose the majority. The first one has the instance with a check. */
  readonly #survivors: readonly AgentMachine[];
  readonly #dead = new Set<string>();
  #isCut = false;

  constructor(world: World, machines: readonly AgentMachine[]) {
    this.#world = world;
    this.#machines = machines;
    this.#zone = world.cluster.servers[0]!.zone;
    this.#isWholeZone = world.simulation.random("lost zone").chance(0.7);
    const { others = [], inZone = [] } = Object.groupBy(machines, ({ zone }) =>
      zone === this.#zone ? "inZone" : "others",
    );
    this.#survivors = this.#isWholeZone ? others : [...others, ...inZone];
  }

  /** Returns what a node finds at the address of an instance. */
  async probe(observer: Observer, { host, port }: Check): Promise<ProbeResult> {
    const machine = this.#machines.find(({ address }) => address === host);
    const isLost = (one: Observer): boolean =>
      one.zone === this.#zone && !this.#survivors.includes(one as AgentMachine);
    const isTargetLost = machine ? isLost(machine) : this.#isWholeZone && host === HOSTS.far;
    if (this.#isCut && isTargetLost !== isLost(observer)) {
      await this.#sleep(CONNECT_MS);
      return RESULTS.unreachable;
    }
    return RESULTS[(machine?.listening.has(port!) ?? !this.#dead.has(host!)) ? "passed" : "refused"];
  }

  async run(): Promise<void> {
    const { cluster } = this.#world;
    const home = this.#survivors[0]!;
    const { client } = home.startProgram(SERVICE);
    const checked = {
      id: "checked",
      host: home.address,
      port: PORT,
      checks: [{ type: "tcp", host: "127.0.0.1" } as const],
    };
    const unchecked = Object.entries(HOSTS).map(([id, host]) => {
      return { id, host, port: PORT, checks: [], meta: { zone: (id === "far" ? this.#zone : home.zone)! } };
    });
    home.listening.add(PORT);
    await client.services.register({ name: SERVICE, instances: [checked, ...unchecked] });
    const late = unchecked.map((instance) => ({ ...instance, port: PORT + 1 }));
    await client.services.register({ name: LATE_SERVICE, instances: late });
    await this.#sleep(5_000);
    const majority = cluster.servers.filter(({ zone }) => zone === this.#zone);
    const minority = cluster.servers.filter(({ zone }) => zone !== this.#zone);
    const askers = [...this.#survivors.flatMap(askersOn), ...minority.map((server) => this.#askerOn(server))];
    // A node that prefers its zone answers with only some of the instances. So each asker must keep what it has got before.
    const before = await Promise.all(askers.map(async ({ ask }) => (await ask()) ?? []));
    const silent = askers.find((_asker, at) => before[at]!.length === 0);
    if (silent !== undefined) this.#world.fail("healthy-instances", `${silent.name} has no instance of ${SERVICE}`);
    const without = (absent: readonly string[]) => (at: number) => {
      return { present: before[at]!.filter((host) => !absent.includes(host)), absent };
    };

    const slowerMs = Math.max(...this.#survivors.map(slowerMsOf));
    const cutMs = LIMITS_MS.zone + LIMITS_MS.death + 2 * slowerMs + 4_000;
    this.#isCut = true;
    const heals = minority.map((server) => cluster.disturb(server));
    const cuts = Promise.all(this.#survivors.map((machine) => machine.cut(cutMs, majority)));
    await this.#sleep(LIMITS_MS.zone + slowerMs);
    const lost = this.#isWholeZone ? [HOSTS.far] : [];
    await this.#expect("lost-zones", askers, without(lost));

    this.#dead.add(HOSTS.dying);
    home.listening.delete(PORT);
    await this.#sleep(LIMITS_MS.death + slowerMs);
    const absent = [...lost, HOSTS.dying, home.address];
    await this.#expect("lost-zones", askers, without(absent));
    const balanceOn = (at: number): number =>
      askers.findIndex(({ name }) => name === `/balance on ${this.#survivors[at]!.name}`);
    await this.#expect(
      "lost-zones",
      this.#survivors.map((machine) => newProcessOn(machine, SERVICE)),
      (at) => without(absent)(balanceOn(at)),
    );

    if (this.#world.simulation.random("restart in an outage").chance(0.5)) await Promise.all(minority.map(restart));
    await cuts;
    for (const heal of heals) heal();
    this.#isCut = false;
    await this.#sleep(LIMITS_MS.reunion);
    await this.#expect("reunions", askers, () => ({ present: [], absent: [HOSTS.dying] }));
    const hasAgain = (wanted: string) => (at: number) => {
      return { present: before[at]!.filter((host) => host === wanted), absent: [] };
    };
    const lateQuestions = this.#survivors.map(async (machine, at) => {
      const newcomer = newProcessOn(machine, LATE_SERVICE);
      await this.#prepareInLargeFleet(machine, [newcomer]);
      await this.#expect("reunions", [newcomer], () => without([HOSTS.dying, home.address])(balanceOn(at)));
    });
    await this.#sleep(slowerMs);
    await this.#expect("reunions", askers, hasAgain(HOSTS.far));
    await Promise.all([this.#sleep(LIMITS_MS.judgment - LIMITS_MS.reunion - slowerMs), ...lateQuestions]);
    // The cluster cannot know that an instance without a check is dead.
    await this.#expect("reunions", askers, hasAgain(HOSTS.dying));
    this.#world.count(this.#isWholeZone ? "lost zones" : "lost majorities");
    if (this.#world.simulation.random("missed outage").chance(0.5)) await this.#missOutage(home);
  }

  async #missOutage(machine: AgentMachine): Promise<void> {
    const { cluster } = this.#world;
    machine.killAgent();
    await Promise.all(cluster.servers.map((server) => server.stop()));
    await this.#sleep(LIMITS_MS.zone);
    await Promise.all([machine.startAgent(), ...cluster.servers.map((server) => server.start())]);
    await this.#sleep(LIMITS_MS.reunion);
    const onMachine = [...askersOn(machine), newProcessOn(machine, LATE_SERVICE)];
    const expected = () => ({ present: [HOSTS.lasting], absent: [HOSTS.dying] });
    await this.#expect(
      "reunions",
      cluster.servers.map((server) => this.#askerOn(server)),
      expected,
    );
    await this.#prepareInLargeFleet(machine, onMachine);
    await this.#expect("reunions", onMachine, expected);
    this.#world.count("missed outages");
  }

  /** In a large fleet, a client node may not connect at once to the ports of a service that it did not have in the outage. */
  async #prepareInLargeFleet(machine: AgentMachine, askers: readonly Asker[]): Promise<void> {
    if (machine.furtherCount === 0) return;
    await Promise.all(askers.map(({ ask }) => ask()));
    await this.#sleep(LIMITS_MS.firstQuestion + slowerMsOf(machine));
  }

  async #expect(
    rule: Rule,
    askers: readonly Asker[],
    expected: (at: number) => { present: readonly string[]; absent: readonly string[] },
  ): Promise<void> {
    const answers = await Promise.all(askers.map(({ ask }) => ask()));
    for (const [at, hosts = []] of answers.entries()) {
      const { present, absent } = expected(at);
      if (present.every((host) => hosts.includes(host)) && !absent.some((host) => hosts.includes(host))) continue;
      this.#world.fail(
        rule,
        `${askers[at]!.name} answers [${hosts.join()}], but needs [${present.join()}] without [${absent.join()}]`,
      );
    }
  }

  #askerOn(server: Server): Asker {
    const name = `DNS on ${server.member.name}`;
    const rng = this.#world.simulation.random(name);
    const ask = () => {
      const { node, host } = server.running!;
      const dns = new DnsServer({ backend: node.backend, clock: host.clock, rng, logger: NO_LOGGER }, { port: 0 });
      return resolve({ running: { host, dns } }, SERVICE);
    };
    return { name, ask };
  }

  #sleep(ms: number): Promise<void> {
    return this.#world.simulation.sleep(ms, "the loss of a zone continues");
  }
}

/** In a large fleet, a node connects less often. */
function slowerMsOf({ furtherCount }: AgentMachine): number {
  return Math.max(0, 40 * (furtherCount + 10) - 5_000);
}

async function restart(server: Server): Promise<void> {
  await server.stop();
  await server.start();
}

function newProcessOn(machine: AgentMachine, service: string): Asker {
  const ask = async (): Promise<string[]> => {
    using balancer = await machine.startProgram("newcomer").client.balancer(service);
    return balancer.instances.map(({ host }) => host!);
  };
  return { name: `a new process on ${machine.name}`, ask: () => ask().catch(noInstance) };
}

function askersOn(machine: AgentMachine): Asker[] {
  const { client } = machine.startProgram("asker");
  const balance = async (): Promise<string[]> => (await client.balanceMany(SERVICE, 10)).map(({ host }) => host!);
  return [
    { name: `DNS on ${machine.name}`, ask: () => resolve(machine, SERVICE) },
    { name: `/balance on ${machine.name}`, ask: () => balance().catch(noInstance) },
  ];
}
