import type { RoleName } from "@dister/types/internal";
import type { GroupMachine } from "../bootstrap/group-machine.ts";
import type { Random } from "../simulation/random.ts";
import { type Fleet, JOIN_METHODS, type NewMachine } from "./fleet.ts";
import type { LifecycleInvariants } from "./lifecycle-invariants.ts";

/** Most steps are taken on servers, because only they can end the cluster. */
const ROLES: readonly RoleName[] = ["server", "server", "server", "server", "client", "monitor"];
const SERVERS_MIN = 3;
const SERVERS_MAX = 5;
/** The pause after a server was stopped without `node rm`. It covers an election, and the minute after which a voter is gone. */
const ABANDON_PAUSE_MS = 70_000;

/**
 * Changes one machine after the other, as docs/guides/members.md says. Between two changes, it waits only for `/health/ready`, or
 * for a fixed time if no machine was started.
 */
export class Operator {
  /** What the operator has done, for the report of a violation. */
  readonly steps: string[] = [];
  readonly #fleet: Fleet;
  readonly #invariants: LifecycleInvariants;
  readonly #random: Random;
  /** The replaced machines that will be switched on again. */
  readonly #returning: GroupMachine[] = [];

  constructor(parts: { fleet: Fleet; invariants: LifecycleInvariants; random: Random }) {
    this.#fleet = parts.fleet;
    this.#invariants = parts.invariants;
    this.#random = parts.random;
  }

  /** Starts three servers and a client node. Servers that are clones with one name are then renamed. */
  async bootstrap(): Promise<void> {
    const fleet = this.#fleet;
    const joinsBy = this.#random.pick(["Peers", "Peers", "Scan"] as const);
    const areClones = this.#random.chance(0.2);
    fleet.minNode = this.#random.pick(joinsBy === "Scan" ? [2, 3] : [undefined, undefined, 2, 3]);
    this.steps.push(`start three ${areClones ? "clones" : "servers"} with ${joinsBy} and MinNode ${fleet.minNode}`);
    for (let count = 0; count < SERVERS_MIN; count++) {
      const name = areClones ? "clone" : fleet.newName();
      await fleet.install({ role: "server", name, address: fleet.network.takeHost(), joinsBy });
    }
    for (const server of fleet.machines) await this.#startWithPresentPeers(server);
    for (const server of fleet.machines) await fleet.untilReady(server);
    await fleet.createTokens();
    this.#invariants.start();
    await this.#add("client");
    for (const clone of areClones ? fleet.withRole("server") : []) {
      await this.#restart(clone, { name: fleet.newName(), address: clone.address! });
    }
  }

  async step(): Promise<void> {
    const fleet = this.#fleet;
    const random = this.#random;
    if (this.#returning.length > 0 && random.chance(0.3)) await this.#switchOn(this.#returning.shift()!);
    const role = random.pick(ROLES);
    const machines = fleet.withRole(role);
    if (machines.length === 0 || (machines.length < SERVERS_MAX && random.chance(0.1))) return this.#add(role);
    if (role === "server" && random.chance(0.1)) return this.#addAndThenStop(random.pick([1, 2, 3, 3]));
    // Preferring the oldest machine lets many runs replace every initial member.
    const machine = random.chance(0.6) ? machines[0]! : random.pick(machines);
    if ((role !== "server" || machines.length > SERVERS_MIN) && random.chance(0.25)) return this.#remove(machine);
    const name = random.chance(0.5) ? fleet.newName() : fleet.names.get(machine)!;
    const address = random.chance(0.5) ? fleet.network.takeHost() : machine.address!;
    return random.chance(0.6) ? this.#rebuild(machine, { name, address }) : this.#restart(machine, { name, address });
  }

  /** Adds servers until the cluster has five. */
  async grow(): Promise<void> {
    while (this.#fleet.withRole("server").length < SERVERS_MAX) await this.#add("server");
  }

  /** Switches on the remaining old machines, and restarts each client node with the configuration of its first day. */
  async finish(): Promise<void> {
    for (const machine of this.#returning.splice(0)) await this.#switchOn(machine);
    for (const client of this.#fleet.withRole("client")) {
      await this.#restart(client, { name: client.config.name, address: client.address! });
    }
  }

  /**
   * All members stop, and all servers but one start without their disks. The last server follows with its disk, and in the end the
   * other disks are mounted again.
   */
  async loseDisksForAWhile(): Promise<void> {
    const fleet = this.#fleet;
    const members = [...fleet.withRole("server"), ...fleet.withRole("monitor")];
    const [survivor, ...others] = fleet.withRole("server");
    this.steps.push(`stop all members, and start all servers but ${survivor!.config.name} with empty disks`);
    await this.#invariants.duringOutage(async () => {
      for (const member of members) member.kill();
      const empty = others.map(({ config, address }) => fleet.network.add(config, address));
      for (const machine of empty) await this.#startWithPresentPeers(machine);
      await fleet.wait(8_000);
      for (const client of this.#random.chance(0.5) ? fleet.withRole("client") : []) {
        client.kill();
        await client.start();
      }
      await fleet.wait(4_000);
      await survivor!.start();
      await this.#invariants.checkSecondCluster(survivor!, empty);
      for (const machine of empty) machine.kill();
      for (const member of members) if (member !== survivor) await member.start();
      for (const machine of fleet.machines) await fleet.untilReady(machine);
    });
  }

  async #add(role: RoleName): Promise<void> {
    const fleet = this.#fleet;
    const joinsBy = this.#random.pick(JOIN_METHODS);
    const added = { role, name: fleet.newName(), address: fleet.network.takeHost(), joinsBy };
    this.steps.push(`add the ${role} ${added.name} at ${added.address} with ${joinsBy}`);
    await this.#boot(await fleet.install(added));
  }

  /** Replaces the oldest servers as a cloud's instance refresh does: all new servers start before an old one stops. */
  async #addAndThenStop(count: number): Promise<void> {
    const oldest = this.#fleet.withRole("server").slice(0, count);
    for (let added = 0; added < count; added++) await this.#add("server");
    for (const server of oldest) await this.#abandon(server);
  }

  /** Stops a server, and forgets `node rm`. */
  async #abandon(server: GroupMachine): Promise<void> {
    const fleet = this.#fleet;
    this.steps.push(`stop ${describe(server)} without node rm`);
    fleet.names.delete(server);
    this.#invariants.expectListed(server);
    await fleet.stop(server);
    await fleet.wait(ABANDON_PAUSE_MS);
    if (this.#random.chance(0.2)) this.#returning.push(server);
  }

  async #remove(machine: GroupMachine): Promise<void> {
    if (machine.config.role === "server" && this.#random.chance(0.5)) return this.#abandon(machine);
    const fleet = this.#fleet;
    const name = fleet.names.get(machine)!;
    this.steps.push(`remove ${describe(machine)}`);
    fleet.names.delete(machine);
    await fleet.stop(machine);
    await this.#nodeRm(machine, name);
  }

  /** Restarts a machine with its disk. Sometimes the machine is drained first, and must then stay drained. */
  async #restart(machine: GroupMachine, { name, address }: Pick<NewMachine, "name" | "address">): Promise<void> {
    const fleet = this.#fleet;
    const { config } = machine;
    const oldName = fleet.names.get(machine)!;
    if (oldName !== "clone" && this.#random.chance(0.3)) {
      await this.#invariants.untilRecorded(machine);
      this.steps.push(`drain ${oldName}`);
      await fleet.request("machine.setMode", { query: { name: oldName }, body: { mode: "draining" } });
      fleet.drained.add(machine);
    }
    this.steps.push(`restart ${describe(machine)} as ${name} at ${address}`);
    await fleet.stop(machine);
    if (!config.isInvited) fleet.names.set(machine, name);
    machine.config = { ...config, name, ip: config.ip && address };
    machine.address = address;
    await this.#boot(machine);
  }

  /** Replaces a machine by one with an empty disk. */
  async #rebuild(old: GroupMachine, { name, address }: Pick<NewMachine, "name" | "address">): Promise<void> {
    const fleet = this.#fleet;
    const joinsBy = this.#random.pick(JOIN_METHODS);
    const isNamesake = name === fleet.names.get(old);
    this.steps.push(`replace ${describe(old)} by ${name} at ${address} with ${joinsBy}`);
    // A rename that is still under way would leave it open whose namesake the new machine is.
    if (isNamesake) await this.#invariants.untilRecorded(old);
    fleet.names.delete(old);
    await fleet.stop(old);
    // An invitation needs an unused name, and keeps its name for itself.
    if (isNamesake && (joinsBy === "an invitation" || old.config.isInvited)) await this.#nodeRm(old, name);
    else if (!isNamesake && old.config.role !== "client") this.#invariants.expectListed(old);
    const newcomer = await fleet.install({ role: old.config.role, name, address, joinsBy });
    await this.#invariants.duringReplacement({ old, newcomer }, () => this.#boot(newcomer));
    if (this.#random.chance(0.4)) this.#returning.push(old);
  }

  /** Switches a replaced machine on again. A server that gets its vote back is removed properly, and all are switched off again. */
  async #switchOn(old: GroupMachine): Promise<void> {
    const fleet = this.#fleet;
    if (fleet.machines.some(({ address }) => address === old.address)) old.address = fleet.network.takeHost();
    this.steps.push(`switch on the replaced ${describe(old)}`);
    old.config = { ...old.config, ip: old.config.ip && old.address! };
    await this.#startWithPresentPeers(old);
    await fleet.untilReady(old, /dister node reset|removed from the cluster/);
    await fleet.wait(this.#random.between(0, 5_000));
    if (old.config.role !== "client") await this.#nodeRm(old, old.config.name);
    await fleet.stop(old);
  }

  async #nodeRm(machine: GroupMachine, name: string): Promise<void> {
    this.#invariants.expectRemoved(machine);
    await this.#fleet.request("member.remove", {
      query: { name: machine.config.role === "client" ? name : machine.id },
    });
  }

  async #boot(machine: GroupMachine): Promise<void> {
    await this.#fleet.wait(this.#random.between(1_000, 6_000));
    await machine.start();
    await this.#fleet.untilReady(machine);
  }

  #startWithPresentPeers(machine: GroupMachine): Promise<void> {
    if (!machine.config.scan) machine.config = { ...machine.config, peers: this.#fleet.peers };
    return machine.start();
  }
}

function describe({ config: { role, name }, address }: GroupMachine): string {
  return `${role} ${name} at ${address}`;
}
