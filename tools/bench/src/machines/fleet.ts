import { Host } from "./host.ts";
import type { NodeKind } from "./host-program.ts";
import type { Change } from "./machine.ts";
import {
  COMMON_SERVICE,
  DAEMON_COUNT,
  groupOf,
  idlePlan,
  MARKER,
  type MachinePlan,
  planOf,
  type Site,
  servicesOf,
  vanishes,
} from "./plan.ts";
import type { Processes } from "./processes.ts";
import type { Servers } from "./servers.ts";
import { poll, within } from "./waits.ts";

const MACHINES_PER_HOST = 500;
const JOINS_AT_ONCE = 8;
/** A fleet grows by this many machines at a time. Only a bad day boots all at once. */
const BOOTS_AT_ONCE = 25;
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

/** The machines of a cluster, in their hosts. */
export class Fleet {
  readonly hosts: Host[] = [];
  /** The number of machines, without the idle one. */
  size = 0;
  /** The process id of a `disterd` with the Consul API and DNS, which nobody asks. It starts with the first machines. */
  idlePid: number | undefined;
  readonly #parts: FleetParts;
  /** The join token of each group. */
  readonly #invitations: string[] = [];
  #changeCount = 0;

  constructor(parts: FleetParts) {
    this.#parts = parts;
  }

  /** The CPU time of the hosts' present processes. */
  get cpuMs(): number {
    return this.hosts.reduce((sum, { process }) => sum + process.cpuMs, 0);
  }

  /** Joins and boots further machines, and returns how long each of the two phases took. */
  async grow(size: number): Promise<{ joinMs: number; bootMs: number }> {
    const { site } = this.#parts;
    const plans = Array.from({ length: size - this.size }, (_, at) => planOf(site, this.size + at));
    if (this.size === 0) plans.push(idlePlan(site));
    const added: Placed[] = [];
    for (const plan of plans) added.push({ plan, host: await this.#place(plan) });
    while (this.#invitations.length <= groupOf(size - 1)) await this.#invite();
    const startMs = Date.now();
    await this.#join(added);
    const joinedMs = Date.now();
    await this.#boot(added);
    this.size = size;
    return { joinMs: joinedMs - startMs, bootMs: Date.now() - joinedMs };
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
    const running = this.hosts.filter(({ process }) => !process.child.killed);
    const results = await within(limitMs, Promise.all(running.map(send)));
    if (results !== undefined) return results.flat();
    const late = (await within(STEP_MS, Promise.all(running.map((host) => host.call("waiting")))))?.flat() ?? [];
    throw new Error(`${late.length} machines are late, such as ${late.slice(0, NAMED_MAX).join(", ")}`);
  }

  async #place(plan: MachinePlan): Promise<Host> {
    const { site, processes } = this.#parts;
    const wanted = { kind: plan.number < DAEMON_COUNT ? "daemon" : this.#parts.kind, vanishes: vanishes(plan.number) };
    let host = this.hosts.findLast(
      ({ options }) => options.kind === wanted.kind && options.vanishes === wanted.vanishes,
    );
    if (host === undefined || host.plans.length === MACHINES_PER_HOST) {
      const at = this.hosts.length;
      // The first host has the daemons.
      host = new Host(processes, { ...wanted, name: `host${at}`, root: site.root, isProfiled: at === 1 });
      this.hosts.push(host);
      await host.start();
    }
    host.plans.push(plan);
    return host;
  }

  async #invite(): Promise<void> {
    const invitation = { role: "client", name: "m", reusable: true, services: servicesOf(this.#invitations.length) };
    const { token } = await this.#parts.servers.call<{ token: string }>("POST /api/v1/invitations", invitation);
    this.#invitations.push(token);
  }

  async #join(added: readonly Placed[]): Promise<void> {
    const queue = added.values();
    const joinNext = async (): Promise<void> => {
      for (const { plan, host } of queue)
        await host.call("join", plan, this.#invitations[groupOf(Math.max(0, plan.number))]!);
    };
    await Promise.all(Array.from({ length: JOINS_AT_ONCE }, joinNext));
  }

  async #boot(added: readonly Placed[]): Promise<void> {
    for (let first = 0; first < added.length; first += BOOTS_AT_ONCE) {
      const batch = added.slice(first, first + BOOTS_AT_ONCE);
      await this.onHosts(async (host) => {
        const plans = batch.filter((placed) => placed.host === host).map(({ plan }) => plan);
        const pids = await host.call("boot", plans, true);
        this.idlePid ??= pids[plans.findIndex(({ asked }) => asked.length === 0)];
        return pids;
      });
    }
  }
}
