// What is really the case in a run of the workload `health`. Nothing here reads what the cluster has stored.

import type { Check } from "@dister/types/internal";
import type { Cluster } from "../applications/cluster.ts";
import type { Server } from "../applications/server.ts";
import type { AgentMachine, Program } from "../machines/agent-machine.ts";
import { type ProbeResult, RESULTS } from "../simulation/probe-results.ts";

export const SERVICE = "shop";
export const DISK_SCRIPT = "/check-disk";

/** Who registers an instance. An operator does so from another machine, so the servers check that instance. */
export const WAYS = ["library", "API", "Consul API", "service file", "operator"] as const;

export interface Instance {
  readonly service: string;
  tags?: string[];
  /** No other instance of the run has this port. */
  readonly port: number;
  readonly machine: AgentMachine;
  readonly way: (typeof WAYS)[number];
  readonly check: "tcp" | "script" | "ttl" | "none";
  /** Undefined while the instance is dead. */
  program: Program | undefined;
  /** Whether its program was removed together with its script. */
  isUninstalled: boolean;
  /** What a check has last found out. A check that gets no answer finds out nothing. */
  lastSeen: "nothing" | "working" | "failing";
  /** Whether another instance may have begun to pass since then, which can end a last resort. */
  mayBeReplaced: boolean;
}

export class Site {
  /** The instances of `SERVICE`. */
  readonly instances = new Set<Instance>();
  /** The instances of the other services, which exist for one story. */
  readonly guests = new Set<Instance>();
  /** What a firewall does with the connections of servers to the programs of a machine, unless an operator has registered them. */
  readonly firewalls = new Map<AgentMachine, "unreachable" | "refused">();
  readonly machinesOff = new Set<AgentMachine>();
  readonly machinesCut = new Set<AgentMachine>();
  readonly fullDisks = new Set<AgentMachine>();
  /** The servers that reach no instance. */
  readonly blind = new Set<Server>();
  readonly withoutScripts = new Set<Server | AgentMachine>();
  readonly observerCount: number;
  readonly #cluster: Cluster;
  /** Whether a server has ever been blind. It may then not know yet that it can reach a port. */
  hasBeenBlind = false;
  #lastPort = 8_000;
  #machineCount = 0;

  constructor(cluster: Cluster, observerCount: number) {
    this.#cluster = cluster;
    this.observerCount = observerCount;
  }

  isAway(machine: AgentMachine): boolean {
    return this.machinesOff.has(machine) || this.machinesCut.has(machine);
  }

  newMachineNumber(): number {
    return ++this.#machineCount;
  }

  /** Plans an instance, whose program does not run yet. */
  add(plan: Pick<Instance, "service" | "tags" | "machine" | "way" | "check">): Instance {
    const state = { program: undefined, isUninstalled: false, lastSeen: "nothing", mayBeReplaced: false } as const;
    const instance = { ...plan, ...state, port: ++this.#lastPort };
    (plan.service === SERVICE ? this.instances : this.guests).add(instance);
    return instance;
  }

  on(machine: AgentMachine): Instance[] {
    return [...this.instances].filter((one) => one.machine === machine);
  }

  /** Runs a check for a node. */
  probe(observer: Server | AgentMachine, { type, port, script }: Check): ProbeResult {
    if (script?.includes(DISK_SCRIPT))
      return RESULTS[this.fullDisks.has(observer as AgentMachine) ? "refused" : "passed"];
    const instance = [...this.instances, ...this.guests].find((one) => one.port === Number(port));
    if (instance === undefined) return RESULTS.refused;
    return RESULTS[this.#result(observer, instance, type === "custom")];
  }

  /** Whether every server can connect to the port of an instance that an agent checks, and always could. */
  isExposed({ way, machine }: Instance): boolean {
    return way !== "operator" && !this.firewalls.has(machine) && !this.hasBeenBlind;
  }

  /** Whether callers must get an instance, once the checks have had their time. */
  passes(instance: Instance): boolean {
    return this.see(instance) === "working" && !this.isOnFullDisk(instance);
  }

  /** What the cluster can find out about an instance now. */
  see(instance: Instance): Instance["lastSeen"] {
    const { machine, way, check, program } = instance;
    if (this.isAway(machine)) return "nothing";
    const isProbed = check === "tcp" || check === "script";
    // The lease of a dead program can end before its check has failed.
    if (program === undefined && (way === "library" || !isProbed)) return "nothing";
    if (!isProbed) return "working";
    const results = this.#observersOf(instance).map((observer) => this.#result(observer, instance, check === "script"));
    const answerCount = results.filter((one) => one === "passed" || one === "refused").length;
    if (answerCount === 0 || answerCount < results.filter((one) => one === "unreachable").length) return "nothing";
    return program === undefined ? "failing" : "working";
  }

  /** Whether a check of its machine takes an instance out of use. */
  isOnFullDisk({ machine, way }: Instance): boolean {
    return way !== "operator" && this.fullDisks.has(machine);
  }

  #observersOf({ way, machine }: Instance): (Server | AgentMachine)[] {
    if (way !== "operator") return [machine];
    const { leader, servers } = this.#cluster;
    return this.observerCount === 1 ? [leader!] : servers.filter(({ running }) => running !== undefined);
  }

  #result(observer: Server | AgentMachine, instance: Instance, isScript: boolean): keyof typeof RESULTS {
    const { machine, way, program, isUninstalled } = instance;
    if (isScript && (isUninstalled || this.withoutScripts.has(observer))) return "notRun";
    if (observer !== machine && (this.isAway(machine) || this.blind.has(observer as Server))) return "unreachable";
    const firewall = observer === machine || way === "operator" ? undefined : this.firewalls.get(machine);
    return firewall ?? (program === undefined ? "refused" : "passed");
  }
}
