import { isAbsent, isHealthy } from "@dister/model/services";
import type { Check, InstanceMode } from "@dister/types/internal";
import type { Rule } from "../applications/rules.ts";
import type { Server } from "../applications/server.ts";
import type { World } from "../applications/world.ts";
import { type ProbeResult, RESULTS } from "../simulation/probe-results.ts";
import type { Random } from "../simulation/random.ts";
import { AgentMachine } from "./agent-machine.ts";
import { failOver } from "./failover.ts";
import { drainBeforeOutage, pauseFollower } from "./lost-servers.ts";
import { LostZone } from "./lost-zone.ts";
import { KINDS, type Planned, runCaller, runInstance } from "./programs.ts";

const STORIES = 3;
/** Time in which the catalog must be true again after a story. */
const RECOVERY_MS = 60_000;
/** Time in which every caller leaves a dead connection, and receives the current state. */
const SPREAD_MS = 15_000;
/** Time in which a new leader finds the dead ports of a silent machine. */
const PORT_CHECKS_MS = 5_000;
/** The longest run. */
export const MACHINE_RUN_MS: number = (STORIES + 1) * 400_000;

/**
 * The workload `machines`. Three machines have real client nodes. Two of them run a service `pair` together, and each runs a
 * service alone. A run is a series of stories, after each of which the catalog must be true.
 */
export class MachineRun {
  readonly #world: World;
  readonly #random: Random;
  /** The last one has only callers, and never loses its power. */
  readonly #machines: readonly AgentMachine[];
  readonly #planned: readonly Planned[];
  /** The services for which a caller may be told that there is no instance. */
  readonly #excused: Set<string>;
  /** The addresses that no caller may get, each with the rule that it would violate. */
  readonly #forbidden = new Map<string, Rule>();
  #lostZone: LostZone | undefined;
  #addressCount = 0;

  constructor(world: World) {
    const random = world.simulation.random("machines");
    this.#world = world;
    this.#random = random;
    const leaseMs = random.pick([6_000, 15_000]);
    this.#machines = ["vm1", "vm2", "vm3"].map(
      (name) => new AgentMachine(world, { name, address: this.#newAddress(), leaseMs }),
    );
    this.#planned = this.#machines.slice(0, 2).flatMap((machine) =>
      ["pair", machine.name].map((service, at) => {
        return {
          service,
          machine,
          port: at + 1,
          kind: random.pick(KINDS),
          ttlMs: random.pick([3_000, 15_000, 24_000]),
        };
      }),
    );
    this.#excused = new Set(this.#services);
    for (const { service, machine, kind, ttlMs } of this.#planned)
      world.log(`${service} on ${machine.name}: ${kind}, ${ttlMs} ms`);
  }

  async run(): Promise<void> {
    const stories = {
      storms: () => this.#storm(),
      "late returns": (machine: AgentMachine) => this.#returnLate(machine),
      "new addresses": (machine: AgentMachine) => this.#move(machine),
      clones: (machine: AgentMachine) => this.#clone(machine),
      "drained reboots": (machine: AgentMachine) => this.#drainAndReboot(machine),
      "reboots in maintenance": (machine: AgentMachine) => this.#maintainAndReboot(machine),
      failovers: (machine: AgentMachine) => failOver(this.#world, machine),
      "paused followers": (machine: AgentMachine) => pauseFollower(this.#world, machine),
      "drains before an outage": (machine: AgentMachine) =>
        drainBeforeOutage(this.#world, machine, this.#machines.at(-1)!),
      "power losses": (machine: AgentMachine) => this.#losePower(machine),
    };
    const zones = this.#world.simulation.random("zones");
    this.#drawZones(zones);
    for (const machine of this.#machines) {
      const atLoopback = machine.probe;
      machine.probe = (check) => (check.host === "127.0.0.1" ? atLoopback(check) : this.#probe(machine, check));
    }
    for (const server of this.#world.cluster.servers) {
      server.checks = { probe: (check) => this.#probe(server, check) };
      await server.start();
    }
    for (const machine of this.#machines) await this.#boot(machine);
    await this.#settle();
    for (let count = 0; count < STORIES; count++) {
      const [name, story] = this.#random.chance(0.4)
        ? ["storms", stories.storms]
        : this.#random.pick(Object.entries(stories));
      const machine = this.#random.pick(this.#machines.slice(0, 2));
      this.#world.count(name);
      this.#world.log(`story: ${name}, at ${machine.name}`);
      await story(machine);
      await this.#settle();
    }
    if (zones.chance(0.4)) await this.#loseZone();
    else if (zones.chance(0.5)) await this.#blackOut(zones.pick(this.#machines.slice(0, 2)));
  }

  /** The first two machines are in different zones, and the majority of the servers is in one of those. */
  #drawZones(random: Random): void {
    const zones = random.pick([
      ["a", "b"],
      ["b", "a"],
    ]);
    for (const [at, server] of this.#world.cluster.servers.entries()) server.zone = zones[at < 2 ? 0 : 1];
    for (const [at, machine] of this.#machines.entries()) {
      machine.zone = ["a", "b", random.pick(["a", "b", "c"])][at];
      machine.preferZone = random.chance(0.5);
    }
  }

  async #probe(observer: AgentMachine | Server, check: Check): Promise<ProbeResult> {
    if (this.#lostZone !== undefined) return this.#lostZone.probe(observer, check);
    return this.#machines.find(({ address }) => address === check.host)?.resultAt(check.port!) ?? RESULTS.unreachable;
  }

  async #loseZone(): Promise<void> {
    this.#world.log("story: the loss of a zone");
    this.#lostZone = new LostZone(this.#world, this.#machines);
    await this.#lostZone.run();
    await this.#settle();
  }

  get #services(): string[] {
    return [...new Set(this.#planned.map(({ service }) => service))];
  }

  /** Overlapping troubles of agents, the network, and the leader. All instances stay healthy. */
  async #storm(): Promise<void> {
    const random = this.#random;
    const { cluster } = this.#world;
    const troubles: Record<string, (machine: AgentMachine, ms: number) => Promise<unknown>> = {
      "cuts of all agents": (_machine, ms) =>
        Promise.all(this.#machines.map((one) => one.cut(ms + random.next() * 3_000))),
      "cuts of one agent": (machine, ms) => machine.cut(ms),
      "hanging agents": (machine, ms) => {
        machine.running?.host.pause(ms, random.pick(["timers", "input"] as const));
        return this.#sleep(ms);
      },
      "restarts of an agent": async (machine, ms) => {
        machine.killAgent();
        await this.#sleep(ms);
        await machine.startAgent();
      },
      "crashes of the leader": async (_machine, ms) => {
        const { leader } = cluster;
        leader?.kill(random.chance(0.5));
        await this.#sleep(ms / 5);
        await leader?.start();
      },
    };
    const running = Array.from({ length: random.pick([1, 2, 5]) }, async () => {
      const [name, trouble] = random.pick(Object.entries(troubles));
      const machine = random.pick(this.#machines);
      const ms = random.next() * random.pick([5_000, 30_000, 90_000]);
      await this.#sleep(random.next() * 20_000);
      this.#world.count(name);
      this.#world.log(`${name} for ${ms.toFixed(0)} ms, at ${machine.name}`);
      await trouble(machine, ms);
    });
    await Promise.all(running);
  }

  /** Two machines lose the servers together. One usually returns within its lease, and the other soon after that, but too late. */
  async #returnLate(late: AgentMachine): Promise<void> {
    const early = this.#machines.at(-1)!;
    const leaseOf = ({ name }: AgentMachine) => this.#world.cluster.history.state.machine(name)?.lease;
    const [earlyLease, lateLease] = [leaseOf(early), leaseOf(late)];
    // A lease can date from a second before the cut, and the next heartbeat can take more than a second after it.
    const earlyCutMs = Math.min(0.7 * early.leaseMs, late.leaseMs - 2_500);
    await Promise.all([early.cut(earlyCutMs), late.cut(late.leaseMs)]);
    await this.#settle();
    if (leaseOf(early) === earlyLease && leaseOf(late) !== lateLease)
      this.#world.fail("late-returns", `${late.name} has lost its lease`);
  }

  async #move(machine: AgentMachine): Promise<void> {
    const old = machine.address;
    this.#excused.add(machine.name);
    const cut = machine.cut(this.#random.pick([10, 2_000, 25_000]));
    machine.address = this.#newAddress();
    await cut;
    await this.#settle();
    this.#forbidden.set(old, "true-catalog");
  }

  async #clone(machine: AgentMachine): Promise<void> {
    const copy = await machine.copy(this.#newAddress());
    const { listeners } = this.#world.cluster;
    listeners.add((event) => {
      if (event.type === "machine" && event.machine?.address === copy.address)
        this.#world.fail("copies", `a copy has taken over ${machine.name}`);
    });
    await copy.startAgent();
    await this.#sleep(5 * machine.leaseMs);
    if (this.#random.chance(0.5)) await machine.cut(2 * machine.leaseMs);
    copy.powerOff();
  }

  async #drainAndReboot(machine: AgentMachine): Promise<void> {
    const { client } = this.#machines.at(-1)!.startProgram("operator");
    this.#excused.add(machine.name);
    // Without a shortest wait, only the acknowledgments protect the callers.
    await client.nodes.drain(machine.name, { waitMs: 15_000, minWaitMs: 0 });
    // An answer can still be on its way from an agent to its caller.
    await this.#sleep(10);
    this.#forbidden.set(machine.address, "drained-machines");
    machine.powerOff();
    await this.#sleep(this.#random.pick([2_000, 40_000]));
    await this.#boot(machine);
    await this.#sleep(10_000);
    this.#forbidden.delete(machine.address);
    await client.nodes.resume(machine.name);
    await client.close();
  }

  async #maintainAndReboot(machine: AgentMachine): Promise<void> {
    const { client } = this.#machines.at(-1)!.startProgram("operator");
    const own = this.#planned.filter((one) => one.machine === machine);
    const setModes = (mode: InstanceMode, waitMs = 0) =>
      Promise.all(
        own.map(({ service }) => client.services.setMode({ name: service, id: machine.name, mode }, { waitMs })),
      );
    this.#excused.add(machine.name);
    await setModes(this.#random.pick(["draining", "maintenance"] as const), 15_000);
    this.#forbidden.set(machine.address, "operator-modes");
    machine.powerOff();
    await this.#sleep(this.#random.pick([2_000, 40_000, 150_000]));
    await this.#boot(machine);
    await this.#sleep(10_000);
    this.#forbidden.delete(machine.address);
    await setModes("active");
    await client.close();
  }

  async #losePower(machine: AgentMachine): Promise<void> {
    this.#excused.add(machine.name);
    machine.powerOff();
    const own = this.#planned.filter((one) => one.machine === machine);
    await this.#until(
      () => own.some((one) => this.#passingAt(one)) && `${machine.name} is off, but has a passing instance`,
    );
    // The leader's connections to the ports find that out first. Half of the machines stay off until their lease has ended too.
    const isPresent = ({ service }: Planned): boolean => {
      const instance = this.#world.cluster.history.state.instance({ service, id: machine.name });
      return instance !== undefined && !instance.away && !isAbsent(instance);
    };
    if (this.#random.chance(0.5))
      await this.#until(() => own.some(isPresent) && `${machine.name} is off, but not away`);
    await this.#boot(machine);
  }

  /** A machine loses its power together with all servers, and the servers return first. */
  async #blackOut(machine: AgentMachine): Promise<void> {
    const { cluster } = this.#world;
    this.#world.count("blackouts");
    this.#world.log(`story: a blackout, at ${machine.name}`);
    for (const service of this.#services) this.#excused.add(service);
    machine.powerOff();
    for (const server of cluster.servers) server.kill(false);
    await this.#sleep(this.#random.pick([1_000, 30_000]));
    await Promise.all(cluster.servers.map((server) => server.start()));
    await this.#until(() => cluster.leader === undefined && "the servers have no leader");
    await this.#sleep(PORT_CHECKS_MS);
    const dead = this.#planned.find((one) => one.machine === machine && this.#passingAt(one));
    if (dead !== undefined) this.#world.fail("true-catalog", `${dead.service} passes at ${machine.name}, which is off`);
    await this.#boot(machine);
    await this.#settle();
  }

  async #boot(machine: AgentMachine): Promise<void> {
    await machine.startAgent();
    const caller = machine.startProgram("caller");
    const programs = [
      ...this.#planned.filter((one) => one.machine === machine).map(runInstance),
      ...this.#services.map((service) => runCaller(machine, caller, service, this.#answered)),
    ];
    Promise.all(programs).catch((error: Error) => this.#world.simulation.fail(error));
  }

  readonly #answered = (caller: string, service: string, hosts: readonly string[]): void => {
    const world = this.#world;
    const isSilent = !this.#planned.some((one) => one.service === service && this.#passingAt(one));
    world.count(hosts.length > 0 && isSilent ? "answers without a passing instance" : "answers");
    if (hosts.length === 0 && !this.#excused.has(service))
      world.fail("healthy-instances", `${caller} gets no instance of ${service}`);
    for (const host of hosts) {
      const rule = this.#forbidden.get(host);
      if (rule !== undefined) world.fail(rule, `${caller} gets ${host} for ${service}`);
    }
  };

  /** Waits until every machine has its address and its lease, every instance passes there, and all callers can know that. */
  async #settle(): Promise<void> {
    await this.#until(() => {
      const { state } = this.#world.cluster.history;
      const lost = this.#machines.find(
        ({ name, address }) => state.machine(name)?.address !== address || !state.machine(name)?.lease,
      );
      const wrong = this.#planned.find((one) => this.#passingAt(one) !== one.machine.address);
      if (lost !== undefined) return `${lost.name} has no lease at ${lost.address}`;
      return wrong !== undefined && `${wrong.service} does not pass at ${wrong.machine.address}`;
    });
    await this.#sleep(SPREAD_MS);
    this.#excused.clear();
  }

  /** The address at which the cluster lists an instance as healthy. */
  #passingAt({ service, machine }: Planned): string | undefined {
    const instance = this.#world.cluster.history.state.instance({ service, id: machine.name });
    return instance && isHealthy(instance) ? instance.host : undefined;
  }

  async #until(findProblem: () => string | false): Promise<void> {
    const endMs = this.#world.nowMs + RECOVERY_MS;
    for (let problem = findProblem(); problem !== false; problem = findProblem()) {
      if (this.#world.nowMs >= endMs) return this.#world.fail("true-catalog", problem);
      await this.#sleep(200);
    }
  }

  #sleep(ms: number): Promise<void> {
    return this.#world.simulation.sleep(ms, "the story continues");
  }

  /** From the range for documentation (RFC 5737), because an agent at loopback would count as being on the machine of its server. */
  #newAddress(): string {
    return `192.0.2.${++this.#addressCount}`;
  }
}
