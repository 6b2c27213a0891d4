import type { MemberNode } from "@dister/server";
import { type Member, ROLE } from "@dister/types";
import { voterIds } from "@dister/types/internal";
import type { GroupMachine } from "../bootstrap/group-machine.ts";
import type { Random } from "../simulation/random.ts";
import type { Simulation } from "../simulation/simulation.ts";
import { Violation } from "../simulation/violation.ts";
import { type Fleet, SERVICE } from "./fleet.ts";

const WRITE_EVERY_MS = 2_000;
/** The longest time without an acknowledged write: enough to lose two leaders in a row. */
const WRITE_GAP_MS_MAX = 25_000;

/** What must hold while an operator changes the machines of a cluster. */
export class LifecycleInvariants {
  /** The keys of the acknowledged writes. */
  readonly acknowledged: string[] = [];
  readonly #simulation: Simulation;
  readonly #fleet: Fleet;
  readonly #random: Random;
  /** The replaced members that nobody has removed. */
  readonly #listed = new Set<GroupMachine>();
  /** The replacement that is under way. */
  #replacement: { readonly old: GroupMachine; readonly newcomer: GroupMachine } | undefined;
  #cluster = "";
  /** When the last write was acknowledged. Infinite while writes may fail. */
  #writtenMs = 0;

  constructor(simulation: Simulation, fleet: Fleet) {
    this.#simulation = simulation;
    this.#fleet = fleet;
    this.#random = simulation.random("writes");
  }

  /** Starts writing through all nodes. Call this once the cluster exists. */
  start(): void {
    this.#cluster = this.#fleet.machines[0]!.cluster;
    this.#writtenMs = this.#simulation.nowMs;
    this.#writeAndCheck();
  }

  expectListed(machine: GroupMachine): void {
    this.#listed.add(machine);
  }

  expectRemoved(machine: GroupMachine): void {
    this.#listed.delete(machine);
  }

  /** From now on, demands that writes go on, or allows them to fail. */
  demandWrites(areDemanded: boolean): void {
    this.#writtenMs = areDemanded ? this.#simulation.nowMs : Number.POSITIVE_INFINITY;
  }

  /** Allows writes to fail while `outage` runs. */
  async duringOutage(outage: () => Promise<void>): Promise<void> {
    this.demandWrites(false);
    await outage();
    this.demandWrites(true);
  }

  /** While `boot` runs, the newcomer may vote beside the old machine only if that makes the number of voters odd. */
  async duringReplacement(machines: { old: GroupMachine; newcomer: GroupMachine }, boot: () => Promise<void>) {
    this.#replacement = machines;
    await boot();
    this.#replacement = undefined;
  }

  /** Servers with empty disks bootstrap a second cluster only if an explicit `MinNode` allows it, and then both clusters report it. */
  async checkSecondCluster(survivor: GroupMachine, empty: readonly GroupMachine[]): Promise<void> {
    const second = empty.filter(({ cluster }) => ![this.#cluster, ""].includes(cluster));
    if (second.length === 0) return;
    if (
      !second.some(({ config }) => !config.isInvited && config.minNode !== undefined && config.minNode <= second.length)
    ) {
      throw new Violation(
        "silence-is-not-absence",
        `${second.length} servers with empty disks have made a second cluster`,
      );
    }
    await this.#fleet.until("second-clusters-are-reported", () => {
      const unaware = [survivor, ...second].find(({ member }) =>
        member!.problems.every(({ type }) => type !== "otherCluster"),
      );
      return unaware && `${unaware.config.name} reports no second cluster`;
    });
  }

  /** Waits until the cluster knows a machine under its name, with its address, its instance, and its drain. */
  untilRecorded(machine: GroupMachine): Promise<void> {
    const { names, drained } = this.#fleet;
    const name = names.get(machine)!;
    return this.#fleet.until("records-follow-their-machine", () => {
      const { status, components } = this.#anyServer();
      const member = status!.membership.members.find(({ id }) => id === machine.id);
      const record = components.state.machine(name);
      const instance = components.state.instance({ service: SERVICE, id: `${SERVICE}@${name}` });
      if (member !== undefined && member.name !== name) return `the member ${name} is listed as ${member.name}`;
      if (record?.lease === undefined || record.place?.directory !== machine.id)
        return `${name} has no record of its own`;
      if (instance?.agent !== record.agent || instance?.host !== machine.address)
        return `${name} at ${machine.address} lacks its instance`;
      return drained.has(machine) && !instance.machineDrained ? `${name} is no longer drained` : undefined;
    });
  }

  async checkEnd(): Promise<void> {
    const fleet = this.#fleet;
    for (const machine of fleet.machines) await this.untilRecorded(machine);
    const written = [...this.acknowledged];
    for (const { member, config } of fleet.machines) {
      await fleet.until("acknowledged-writes-stay", () => {
        const lost = member && written.find((key) => member.components.state.kv(key) === undefined);
        return lost && `${config.name} lacks the key ${lost}`;
      });
    }
    await fleet.until("members-are-the-machines", () => this.#wrongMember());
  }

  /** The servers vote, the monitors and the replaced members are listed without a vote, and there are no other members. */
  #wrongMember(): string | undefined {
    const { members } = this.#anyServer().status!.membership;
    const voters = this.#fleet.withRole("server");
    const expected = [...voters, ...this.#fleet.withRole("monitor"), ...this.#listed];
    for (const machine of expected) {
      const member = members.find(({ id }) => id === machine.id);
      if (member === undefined) return `${machine.config.name} is not listed`;
      if (member.voter !== voters.includes(machine)) return `${member.name} has ${member.voter ? "a" : "no"} vote`;
    }
    // A monitor stays listed unless another one has both its name and its address.
    const hasSuccessor = ({ name, address }: Member): boolean =>
      this.#fleet
        .withRole("monitor")
        .some((one) => this.#fleet.names.get(one) === name && one.address === address.host);
    const leftover = members
      .filter((member) => member.role === ROLE.server || hasSuccessor(member))
      .find(({ id }) => expected.every((machine) => machine.id !== id));
    return leftover && `${leftover.name} (${leftover.id}) is still listed`;
  }

  #anyServer(): MemberNode {
    return this.#fleet.withRole("server")[0]!.member!;
  }

  #checkReplacement(): void {
    const membership = this.#replacement?.newcomer.member?.status?.membership;
    if (this.#replacement === undefined || membership === undefined) return;
    const { old, newcomer } = this.#replacement;
    const voters = voterIds(membership);
    if (voters.length % 2 === 0 && voters.includes(old.id!) && voters.includes(newcomer.id!))
      throw new Violation("newcomers-replace", `${newcomer.config.name} votes beside ${old.config.name}`);
  }

  #writeAndCheck(): void {
    const simulation = this.#simulation;
    const running = this.#fleet.machines.filter((machine) => machine.running !== undefined);
    if (simulation.nowMs - this.#writtenMs > WRITE_GAP_MS_MAX) {
      const reasons = running.map(({ config, running }) => `${config.name}: ${running!.node.notReady ?? "ready"}`);
      throw new Violation("writes-go-on", reasons.join("; "));
    }
    const stray = running.find(({ cluster }) => ![this.#cluster, ""].includes(cluster));
    if (stray !== undefined)
      throw new Violation("nodes-keep-their-cluster", `${stray.config.name} has another cluster`);
    this.#checkReplacement();
    if (running.length > 0) void this.#write(this.#random.pick(running), `at-${Math.round(simulation.nowMs)}`);
    simulation.after(WRITE_EVERY_MS, "write", () => this.#writeAndCheck());
  }

  async #write(machine: GroupMachine, key: string): Promise<void> {
    const { status } = await machine.call("kv.setMany", { body: { [key]: "written" } });
    if (status !== 200) return;
    this.acknowledged.push(key);
    this.#writtenMs = Math.max(this.#writtenMs, this.#simulation.nowMs);
  }
}
