import { Host } from "./host.ts";
import type { NodeKind } from "./host-program.ts";
import type { Change } from "./local-node.ts";
import {
  COMMON_SERVICE,
  DAEMON_COUNT,
  groupOf,
  idlePlan,
  locksOf,
  MARKER,
  type MachinePlan,
  planOf,
  type Site,
  servicesOf,
} from "./plan.ts";
import type { Processes } from "./processes.ts";
import type { Servers } from "./servers.ts";
import { poll, within } from "./waits.ts";

const MACHINES_PER_HOST = 500;
const JOINS_AT_ONCE = 16;
/** A growing fleet boots this many machines at a time. Only a bad day boots all at once. */
const BOOTS_AT_ONCE = { light: 40, real: 25 };
const STEP_MS = 120_000;
const NAMED_MAX = 5;

interface Placed {
  readonly plan: MachinePlan;
  readonly host: Host;
}

interface FleetParts {
  readonly site: Site;
  readonly servers: Servers;
  readonly processes: Processes;
  /** The kind of all nodes but the first few, which are daemons. */
  readonly kind: NodeKind;
}

export interface Growth {
  readonly joinMs: number;
  readonly bootMs: number;
}

/** The machines of a cluster, in their hosts. */
export class Fleet {
  hosts: Host[] = [];
  /** The number of machines, without the idle one. */
  size = 0;
  /** The process id of a `disterd` with the Consul API and DNS, which nobody asks. It starts with the first machines. */
  idlePid: number | undefined;
  readonly #parts: FleetParts;
  /** The join token of each group. */
  readonly #invitations: string[] = [];
  /** The paused hosts of the machines that have died last. */
  #dead: Host[] = [];
  #generation = 0;
  #hostCount = 0;
  #changeCount = 0;

  constructor(parts: FleetParts) {
    this.#parts = parts;
  }

  /** The CPU time of the hosts' present processes. */
  get cpuMs(): number {
    return this.hosts.reduce((sum, { process }) => sum + process.cpuMs, 0);
  }

  /** The machines that have not died for good, without the idle one. */
  get plans(): MachinePlan[] {
    return this.hosts.flatMap(({ plans }) => plans).filter(({ number }) => number >= 0);
  }

  /** Joins and boots further machines, and returns how long each of the two phases took. */
  async grow(size: number): Promise<Growth> {
    const { site } = this.#parts;
    const plans = Array.from({ length: size - this.size }, (_, at) => planOf(site, this.size + at));
    if (this.size === 0) plans.push(idlePlan(site));
    while (this.#invitations.length <= groupOf(size - 1)) await this.#invite();
    const growth = await this.#add(plans);
    this.size = size;
    return growth;
  }

  /** Lets the machines that are to be replaced die without a goodbye. Their hosts are paused, so their connections stay open. */
  async loseMachines(): Promise<void> {
    await Promise.all(this.#dead.map(({ process }) => process.end("SIGKILL")));
    this.#dead = this.hosts.filter(({ options }) => options.fate === "replaced");
    this.hosts = this.hosts.filter((host) => !this.#dead.includes(host));
    for (const { process } of this.#dead) process.pause();
  }

  /** Joins and boots a successor for each machine that has died last, and returns their number. */
  async replaceMachines(): Promise<number> {
    const generation = ++this.#generation;
    const dead = this.#dead.flatMap(({ plans }) => plans);
    await this.#add(dead.map(({ number }) => planOf(this.#parts.site, number, generation)));
    return dead.length;
  }

  /** Returns a change that no machine has seen yet. */
  nextChange(service = COMMON_SERVICE): Change {
    const count = ++this.#changeCount;
    return { service, address: `127.255.${count >> 8}.${count & 0xff}` };
  }

  async write({ service, address: host }: Change): Promise<void> {
    const instance = { host, port: 1, tags: [MARKER], checks: [] };
    await this.#parts.servers.send(`PUT /api/v1/services/${service}/instances/${MARKER}`, instance);
  }

  /**
   * Makes a change as soon as the cluster accepts it, and returns the time at which the last running machine knows that change
   * and has current answers. @throws Error that names machines which are not served at the limit.
   */
  async served(limitMs: number): Promise<number> {
    const endMs = Date.now() + limitMs;
    const change = this.nextChange();
    await poll("a write", () => this.write(change).then(() => true), { limitMs });
    return Math.max(...(await this.onHosts((host) => host.call("served", change), endMs - Date.now())));
  }

  /** Sends a command to all hosts that run, and joins their results. @throws Error that names the machines that are late. */
  async onHosts<T>(send: (host: Host) => Promise<readonly T[]>, limitMs = STEP_MS): Promise<T[]> {
    return (await this.#inTime(Promise.all(this.#running.map(send)), limitMs)).flat();
  }

  get #running(): Host[] {
    return this.hosts.filter(({ process }) => process.isAwake);
  }

  async #inTime<T>(work: Promise<T[]>, limitMs = STEP_MS): Promise<T[]> {
    const results = await within(limitMs, work);
    if (results !== undefined) return results;
    const late = (await within(STEP_MS, Promise.all(this.#running.map((host) => host.call("waiting")))))?.flat() ?? [];
    throw new Error(`${late.length} machines are late, such as ${late.slice(0, NAMED_MAX).join(", ")}`);
  }

  async #add(plans: readonly MachinePlan[]): Promise<Growth> {
    const hostCount = this.hosts.length;
    const added = plans.map((plan) => ({ plan, host: this.#place(plan) }));
    await Promise.all(this.hosts.slice(hostCount).map((host) => host.start()));
    const startMs = Date.now();
    await inTurns(added, JOINS_AT_ONCE, ({ plan, host }) =>
      host.call("join", plan, this.#invitations[groupOf(Math.max(0, plan.number))]!),
    );
    const joinedMs = Date.now();
    await inTurns(added, BOOTS_AT_ONCE[this.#parts.site.work], async ({ plan, host }) => {
      const [pid] = await this.#inTime(host.call("boot", [plan], true));
      if (plan.asked.length === 0) this.idlePid = pid;
    });
    return { joinMs: joinedMs - startMs, bootMs: Date.now() - joinedMs };
  }

  #place(plan: MachinePlan): Host {
    const { site, processes } = this.#parts;
    const { fate } = plan;
    const kind = plan.number < DAEMON_COUNT ? "daemon" : this.#parts.kind;
    const hasLocks = kind === "daemon" ? site.work === "real" : locksOf(plan).length > 0;
    let host = this.hosts.findLast(
      ({ options }) => options.kind === kind && options.fate === fate && options.hasLocks === hasLocks,
    );
    if (host === undefined || host.plans.length === MACHINES_PER_HOST) {
      const at = this.#hostCount++;
      // The first host has the daemons.
      host = new Host(processes, {
        kind,
        fate,
        hasLocks,
        name: `host${at}`,
        root: site.roots.nodes,
        isProfiled: at === 1,
      });
      this.hosts.push(host);
    }
    host.plans.push(plan);
    return host;
  }

  async #invite(): Promise<void> {
    const invitation = { role: "client", name: "m", reusable: true, services: servicesOf(this.#invitations.length) };
    const { token } = await this.#parts.servers.call<{ token: string }>("POST /api/v1/invitations", invitation);
    this.#invitations.push(token);
  }
}

/** Runs a step for each machine, for at most `atOnce` machines at a time. */
async function inTurns(all: readonly Placed[], atOnce: number, step: (one: Placed) => Promise<void>): Promise<void> {
  const queue = all.values();
  const work = async (): Promise<void> => {
    for (const one of queue) await step(one);
  };
  await Promise.all(Array.from({ length: atOnce }, work));
}
