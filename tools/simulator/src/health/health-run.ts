import type { Balancer, Client } from "@dister/client";
import type { Check } from "@dister/types/internal";
import type { Server } from "../applications/server.ts";
import type { World } from "../applications/world.ts";
import { AgentMachine } from "../machines/agent-machine.ts";
import { type ProbeResult, RESULTS } from "../simulation/probe-results.ts";
import type { Random } from "../simulation/random.ts";
import { ask, disagreements } from "./agreement.ts";
import { boot, crash, remove, start, TTL_MS } from "./programs.ts";
import { promoteReplica, reuseAddress } from "./replacements.ts";
import { DISK_SCRIPT, type Instance, SERVICE, Site, WAYS } from "./site.ts";
import { flap, losePower, reboot, restore, troubleNode } from "./timed-events.ts";

const EVENTS = 6;
/** These events are drawn more often, because their rules apply only to a machine that no earlier event has harmed. */
const FREQUENT_EVENTS = ["reboots", "troubles of a node", "losses of machines"];
/** The time that the checks get after an event: for an election, a lease or a silent observer, two failed checks, and damping. */
const SETTLE_MS = 23_000;
/** A time limit can end between two questions, so a caller that finds a disagreement asks once more after this time. */
const AGAIN_MS = 200;

/**
 * The workload `health`. One service runs on three machines with real client nodes, and a fourth machine calls it. A run is a series
 * of ordinary events, whose effects add up. After each event, the checks get their time, and then all answers must be true.
 */
export class HealthRun {
  readonly #world: World;
  readonly #random: Random;
  readonly #site: Site;
  readonly #machines: readonly AgentMachine[];
  readonly #callerMachine: AgentMachine;
  readonly #client: Client;
  /** The kinds of instances in this run. */
  readonly #kinds: readonly Pick<Instance, "way" | "check">[];
  #balancer: Balancer | undefined;
  /** The instances that passed after the previous event. */
  #passing: ReadonlySet<Instance> = new Set();

  constructor(world: World) {
    const random = world.simulation.random("health");
    const site = new Site(world.cluster, random.pick([1, 3]));
    const machine = (): AgentMachine => {
      const number = site.newMachineNumber();
      return new AgentMachine(world, { name: `vm${number}`, address: `192.0.2.${number}`, leaseMs: TTL_MS });
    };
    this.#world = world;
    this.#random = random;
    this.#site = site;
    this.#machines = Array.from({ length: 3 }, machine);
    this.#callerMachine = machine();
    for (const one of random.chance(0.3) ? this.#some(this.#machines) : [])
      site.firewalls.set(one, random.pick(["unreachable", "refused"] as const));
    this.#client = this.#callerMachine.startProgram("caller").client;
    this.#kinds = Array.from({ length: random.pick([1, 1, 3]) }, () => {
      const way = random.chance(0.2) ? "operator" : random.pick(WAYS);
      // Only the library has a lease, which notices the death of a program without a check.
      return { way, check: random.pick(["tcp", "script", way === "library" ? "none" : "ttl"] as const) };
    });
  }

  async run(): Promise<void> {
    await this.#startServers();
    for (const machine of this.#machines) {
      machine.probe = (check) => this.#site.probe(machine, check);
      machine.files.set("disk.json", { check: { name: "disk", args: [DISK_SCRIPT], interval: "2s" } });
      await boot(machine);
    }
    await this.#callerMachine.startAgent();
    this.#balancer = await this.#client.balancer(SERVICE);
    await this.#add(this.#random.chance(0.7) ? this.#machines : this.#some(this.#machines));
    await this.#verify("the start");
    for (let count = 0; count < EVENTS; count++) {
      const events = this.#events();
      const name = this.#random.pick(this.#random.chance(0.3) ? FREQUENT_EVENTS : Object.keys(events));
      this.#world.count(name);
      this.#world.log(`event: ${name}`);
      await events[name]!();
      await this.#verify(name);
    }
  }

  #events(): Record<string, () => unknown> {
    const site = this.#site;
    const { servers } = this.#world.cluster;
    const present = this.#machines.filter((machine) => !site.isAway(machine));
    const instances = present.flatMap((machine) => site.on(machine));
    const scene = {
      world: this.#world,
      random: this.#random,
      site,
      caller: this.#callerMachine,
      operator: this.#client,
    };
    const atOne = (event: typeof reboot) => () => present.length > 0 && event(scene, this.#random.pick(present));
    return {
      "scaling out": () => this.#add(this.#some(present)),
      "scaling in": () => this.#remove(this.#some(instances)),
      "replacing all instances": async () => {
        await this.#add(present);
        await (this.#random.chance(0.5) ? this.#remove(instances) : instances.forEach(crash));
      },
      "crashes of programs": () => this.#crash(this.#some(instances)),
      "removals of a program with its script": () => {
        for (const instance of this.#some(instances)) {
          crash(instance);
          instance.isUninstalled = true;
        }
      },
      "losses of machines": () => losePower(scene, this.#some(present)),
      reboots: () => this.#renewing(atOne(reboot)),
      "troubles of a node": atOne(troubleNode),
      "links that come and go": () => this.#renewing(() => flap(scene, this.#some(present))),
      "promotions of a replica": () => promoteReplica(scene),
      "reused addresses": () => reuseAddress(scene),
      "cuts of machines": () => this.#cut(this.#some(present)),
      "full disks": () => this.#addSome(site.fullDisks, present),
      "losses of scripts": () => this.#addSome(site.withoutScripts, [...servers, ...present]),
      "losses of an observer's network": () => {
        this.#addSome(site.blind, servers);
        site.hasBeenBlind ||= site.blind.size > 0;
      },
      "losses of a server": () => {
        if (servers.filter(({ running }) => running).length === 3) this.#random.pick(servers).kill();
      },
      restores: () => this.#renewing(() => restore(scene, [...present, scene.caller], () => this.#startServers())),
      repairs: () => this.#repair(),
    };
  }

  async #verify(event: string): Promise<void> {
    const world = this.#world;
    const site = this.#site;
    await world.simulation.sleep(SETTLE_MS, "the checks have had their time");
    const passing = new Set([...site.instances].filter((one) => site.passes(one)));
    if ([...passing].some((one) => !this.#passing.has(one))) this.#mayHaveReplaced();
    this.#passing = passing;
    for (const instance of site.instances) {
      const seen = site.see(instance);
      if (seen !== "nothing") Object.assign(instance, { lastSeen: seen, mayBeReplaced: false });
    }
    if ((await this.#disagreement()) === undefined) return;
    await world.simulation.sleep(AGAIN_MS, "the caller asks again");
    const found = await this.#disagreement();
    if (found !== undefined) world.fail("live-instances", `after ${event}, ${found}`);
  }

  async #disagreement(): Promise<string | undefined> {
    const answers = await ask(this.#callerMachine, this.#client, this.#balancer!);
    const hasLastResorts = answers.passingInConsul.length === 0 && answers.chosen.DNS.length > 0;
    this.#world.count("answers");
    if (hasLastResorts) this.#world.count("answers with last resorts");
    const [first] = disagreements(this.#site, this.#machines, answers);
    return first;
  }

  async #add(machines: readonly AgentMachine[]): Promise<void> {
    for (const machine of machines) {
      const kind = this.#random.pick(this.#kinds);
      const instance = this.#site.add({ ...kind, service: SERVICE, machine });
      this.#world.count(`registrations by ${kind.way}`);
      await start(instance, this.#client);
    }
  }

  /** A lease or a report that runs out beside a running node, or with a closed port, shows that its program has ended. */
  #crash(instances: readonly Instance[]): void {
    const site = this.#site;
    for (const instance of instances) {
      const hasTtl = instance.way === "library" || instance.check === "ttl";
      const isNoticed = site.passes(instance) && hasTtl && (instance.way !== "operator" || !site.hasBeenBlind);
      crash(instance);
      if (isNoticed) instance.lastSeen = "failing";
    }
  }

  async #remove(instances: readonly Instance[]): Promise<void> {
    for (const instance of instances) {
      await remove(instance, this.#client);
      this.#site.instances.delete(instance);
    }
  }

  /** Runs an event during which instances begin to pass again. */
  async #renewing(event: () => unknown): Promise<void> {
    await event();
    this.#mayHaveReplaced();
  }

  #mayHaveReplaced(): void {
    for (const instance of this.#site.instances) instance.mayBeReplaced = true;
  }

  async #cut(machines: readonly AgentMachine[]): Promise<void> {
    const { machinesCut } = this.#site;
    for (const machine of machines) machinesCut.add(machine);
    await Promise.all([...machines.map((one) => one.cut(SETTLE_MS + 2_000)), this.#verify("the start of a cut")]);
    machinesCut.clear();
  }

  async #repair(): Promise<void> {
    const { fullDisks, withoutScripts, blind, machinesOff, instances } = this.#site;
    await this.#startServers();
    for (const machine of machinesOff) await boot(machine);
    for (const faults of [fullDisks, withoutScripts, blind, machinesOff]) faults.clear();
    for (const instance of instances) if (instance.program === undefined) await start(instance, this.#client);
  }

  async #startServers(): Promise<void> {
    for (const server of this.#world.cluster.servers) if (!server.running) await this.#startServer(server);
  }

  async #startServer(server: Server): Promise<void> {
    const probe = async (check: Check): Promise<ProbeResult> => {
      const result = this.#site.probe(server, check);
      if (result === RESULTS.unreachable) await server.running?.host.sleep(check.timeoutMs);
      return result;
    };
    server.checks = { observers: this.#site.observerCount, probe };
    await server.start();
  }

  #addSome<T>(set: Set<T>, all: readonly T[]): void {
    for (const one of this.#some(all)) set.add(one);
  }

  #some<T>(all: readonly T[]): T[] {
    const share = this.#random.pick([0.3, 0.6, 1]);
    return all.filter(() => this.#random.chance(share));
  }
}
