import { RequestNumbers } from "@dister/model/access";
import { type Member, type Membership, type NodeId, ROLE } from "@dister/types";
import { membershipOf } from "@dister/types/internal";
import { EventTriggers } from "../faults/event-triggers.ts";
import { createInvariants, type Invariants } from "../invariants/all-invariants.ts";
import { Facts } from "../invariants/facts.ts";
import { CoverageCollector } from "./coverage-collector.ts";
import { InvariantChecker } from "./invariant-checker.ts";
import { Machine } from "./machine.ts";
import { startMember } from "./member.ts";
import { Network } from "./network.ts";
import { Process } from "./process.ts";
import type { RpcRegistry } from "./rpc.ts";
import type { RunSettings } from "./settings.ts";
import type { Simulation } from "./simulation.ts";

/** All machines of a run, their network, and the invariants that are checked on them. */
export class Cluster {
  readonly simulation: Simulation;
  readonly settings: RunSettings;
  readonly network: Network;
  readonly machines: readonly Machine[];
  readonly facts: Facts;
  readonly invariants: Invariants;
  /** Shared by several clients, like that of a node. */
  readonly requestNumbers = new RequestNumbers("node");
  readonly triggers = new EventTriggers();
  /** True when all faults have ended, and the cluster must recover. */
  areFaultsOver = false;
  /** Machine to which clients currently send most of their reads or writes. */
  clientPreference: { readonly machine: Machine; readonly operation: "read" | "write" } | null = null;
  readonly #byId: ReadonlyMap<NodeId, Machine>;

  constructor(simulation: Simulation, settings: RunSettings) {
    this.simulation = simulation;
    this.settings = settings;
    const members = Array.from({ length: settings.voters + settings.spares }, (_, at) => memberAt(at));
    const bootstrap = membershipOf(members.slice(0, settings.voters));
    const byId = new Map<NodeId, Machine>();
    this.#byId = byId;
    this.facts = new Facts(bootstrap);
    this.invariants = createInvariants(this.facts, byId);
    const checker = new InvariantChecker(
      [this.facts, ...this.invariants.all, new CoverageCollector(simulation.coverage, this.facts, byId), this.triggers],
      (violation) => simulation.fail(violation),
    );
    const rpcs: RpcRegistry = new Map();
    this.network = new Network(simulation, {
      sent: (from, to, message) => checker.sent(byId.get(from)?.process ?? null, to, message),
      received: (_from, to, message) => checker.received(byId.get(to)?.process ?? null, message),
      connectionLost: (at, peer) => rpcs.get(at)?.connectionLost(peer),
    });
    this.machines = members.map(({ id, name }) => {
      return new Machine({
        id,
        name,
        simulation,
        network: this.network,
        settings,
        bootstrap,
        checker,
        newProcess: (machine) => new Process(machine),
        startMember: (process, parts) => startMember(process, parts, rpcs),
      });
    });
    for (const machine of this.machines) byId.set(machine.id, machine);
    simulation.afterEvent = () => checker.checkActive();
  }

  machine(id: NodeId): Machine {
    return this.#byId.get(id)!;
  }

  machineOf(process: Process): Machine {
    return this.machine(process.machine.id);
  }

  /** Processes that have started their Raft node, including paused ones. */
  get running(): Process[] {
    return this.machines.flatMap(({ process }) => (process?.raft ? [process] : []));
  }

  /** The leader with the highest term. */
  get leader(): Process | undefined {
    const leaders = this.running.filter((process) => process.status.role === "leader");
    return leaders.sort((a, b) => b.status.term - a.status.term)[0];
  }

  /** The latest committed membership. */
  get membership(): Membership {
    return this.facts.membership.value;
  }

  get voters(): Machine[] {
    return this.membership.members.filter(({ voter }) => voter).map(({ id }) => this.machine(id));
  }

  /**
   * True if a majority of the voters is undamaged, without the excluded machines.
   * @param voters - default: the voters of the committed membership, and of each later one in a log.
   */
  hasIntactMajorityWithout(excluded: readonly Machine[], voters?: readonly Machine[]): boolean {
    const voterSets = voters === undefined ? this.#possibleVoterSets() : [voters];
    return voterSets.every((voterSet) => {
      const intact = voterSet.filter(
        (machine) => !excluded.includes(machine) && machine.damage === "none" && !machine.refusedToStart,
      );
      return 2 * intact.length > voterSet.length;
    });
  }

  /** Voters of the committed membership, and of each later one, which may become effective. */
  #possibleVoterSets(): Machine[][] {
    const { entries, membership: committed } = this.facts;
    const possible = [committed.value];
    for (const [key, { membership }] of entries) {
      if (membership !== undefined && Number.parseInt(key, 10) > committed.index) possible.push(membership);
    }
    return possible.map(({ members }) => members.filter(({ voter }) => voter).map(({ id }) => this.machine(id)));
  }
}

/** Member with the id, name, and address of the machine at this position. */
export function memberAt(at: number): Member {
  const id = `${"0".repeat(15)}${(at + 1).toString(16).toUpperCase()}`;
  const ports = { raft: 1, repl: 2, api: 3 };
  return { id, name: `n${at + 1}`, role: ROLE.server, voter: true, address: { host: `10.0.0.${at + 1}`, ports } };
}
