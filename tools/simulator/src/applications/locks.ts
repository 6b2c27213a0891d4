import type { Campaign, Lease, LockHolding, LockOptions } from "@dister/client";
import { isDisterError } from "@dister/types";
import type { Application } from "./application.ts";
import type { History } from "./history.ts";
import type { Rule } from "./rules.ts";
import type { Workload } from "./workload.ts";
import { textOf, type World } from "./world.ts";

const TTLS_MS = [1_000, 3_000, 3_000, 15_000];
const ELECTION = "election";
/** All applications start the job of the same name during this time. */
const JOB_PERIOD_MS = 4_000;
const WORK_ERROR = new Error("the work has failed");

/** A function that runs under a lock. */
interface Work {
  readonly application: Application;
  readonly name: string;
  readonly signal: AbortSignal;
  readonly history: History;
  readonly isUndisturbed: () => boolean;
}

/** Leases, locks, and the work under them. */
export class Locks implements Workload {
  readonly #world: World;
  readonly #applications = new Set<Application>();
  readonly #working = new Set<Work>();
  readonly #campaigns = new Map<Campaign, Application>();
  /** Jobs that have returned, and those that have also been marked as done while they had their lock. */
  readonly #returned: Work[] = [];
  readonly #done: Work[] = [];

  constructor(world: World) {
    this.#world = world;
    world.cluster.listeners.add((event) => {
      if (event.type === "lease" && event.lease === null) this.#leaseEnded(event.id);
      if (event.type === "kv" && event.key.endsWith(".done")) this.#marked(event.key.slice(0, -".done".length));
    });
  }

  start(application: Application): void {
    const { random } = application;
    const kind = random.pick(["lease", "lock", "withLock", "withLock", "once", "once", "campaign"] as const);
    const options = {
      ttlMs: random.pick(TTLS_MS),
      waitMs: random.pick([undefined, undefined, 0, 2_000]),
      signal: random.chance(0.4) ? application.signal() : undefined,
    };
    // A long queue would never end.
    if (application.awaited.size > 20 || [...application.awaited].filter(({ rule }) => rule === "standby").length > 2)
      return;
    this.#applications.add(application);
    application.spawn(() => {
      if (kind === "withLock") return this.#withLock(application, options);
      if (kind === "once") return this.#once(application, options);
      return kind === "campaign" ? this.#campaign(application) : this.#hold(application, kind, options);
    });
  }

  pending(): readonly [Rule, string] | undefined {
    const campaigns = [...this.#campaigns].filter(([, { host, isClosing }]) => host.isAlive && !isClosing);
    const hasLeader = campaigns.length === 0 || campaigns.some(([{ isLeader }]) => isLeader);
    return hasLeader ? undefined : ["standby", `none of ${campaigns.map(([, { name }]) => name).join(", ")} leads`];
  }

  async #hold(application: Application, kind: "lease" | "lock", options: LockOptions): Promise<void> {
    const { client, random, host } = application;
    const { ttlMs, signal } = options;
    const request: Promise<Lease> =
      kind === "lease" ? client.lease({ ttlMs, signal }) : client.lock(random.pick(["a", "b"]), options);
    const result = await application.await(`${kind}()`, "standby", request);
    if ("error" in result) return kind === "lock" ? this.#checkFailure(application, options, result.error) : undefined;
    const lease = result.value;
    this.#world.count(`${kind}s`);
    application.leases.set(lease.id, lease.signal);
    if (this.#world.cluster.historyOf(lease.id).state.lease(lease.id) === undefined) this.#leaseEnded(lease.id);
    await host.sleep(random.next() * (kind === "lease" ? 20_000 : random.pick([50, 2_000])));
    await application.await("release()", "time-limits", lease.release());
    application.leases.delete(lease.id);
  }

  #leaseEnded(id: number): void {
    for (const { leases, isRunning, name } of this.#applications) {
      if (isRunning && leases.get(id)?.aborted === false)
        this.#world.fail("lease-signal", `the lease ${id} of ${name} has ended before its signal`);
    }
  }

  async #withLock(application: Application, options: LockOptions): Promise<void> {
    const name = application.random.pick(["a", "b"]);
    let hasStarted = false;
    const work = (holding: LockHolding): Promise<Work> => {
      hasStarted = true;
      return this.#work(application, name, holding);
    };
    const result = await application.await(
      `withLock(${name})`,
      "standby",
      application.client.withLock(name, work, options),
    );
    if ("error" in result && !hasStarted) this.#checkFailure(application, options, result.error);
  }

  async #campaign(application: Application): Promise<void> {
    const { client, random } = application;
    if ([...this.#campaigns.values()].includes(application)) return;
    const lead = (holding: LockHolding): Promise<Work> =>
      this.#work(application, ELECTION, holding, random.chance(0.7));
    const campaign = client.campaign(ELECTION, lead, { ttlMs: random.pick(TTLS_MS) });
    this.#campaigns.set(campaign, application);
    await application.sometime();
    this.#campaigns.delete(campaign);
    await application.await("stop()", "standby", campaign.stop());
  }

  async #once(application: Application, options: LockOptions): Promise<void> {
    const world = this.#world;
    const name = `job${Math.floor(world.nowMs / JOB_PERIOD_MS)}`;
    let hasStarted = false;
    const job = async (holding: LockHolding): Promise<void> => {
      const history = world.cluster.historyOf(holding.token);
      const done = this.#done.find((one) => one.name === name && one.history === history);
      if (done !== undefined) world.fail("once", `${application.name} runs ${name} after ${done.application.name}`);
      hasStarted = true;
      this.#returned.push(await this.#work(application, name, holding));
    };
    const result = await application.await(`once(${name})`, "standby", application.client.once(name, job, options));
    if ("error" in result) return hasStarted ? undefined : this.#checkFailure(application, options, result.error);
    const { ran } = result.value;
    const isMarked = world.cluster.histories.some(({ state }) => state.kv(`${name}.done`) !== undefined);
    world.count(ran ? "jobs" : "skipped jobs");
    if (ran !== hasStarted || (!isMarked && (ran || options.waitMs === undefined)))
      world.fail(
        "once",
        `${name} has ended with ran: ${ran} in ${application.name}, and is ${isMarked ? "" : "not "}marked`,
      );
  }

  #marked(name: string): void {
    const returned = this.#returned.filter((work) => work.name === name);
    if (returned.length === 0) this.#world.fail("once", `${name} is marked as done, and has never returned`);
    const { history } = this.#world.cluster;
    this.#done.push(
      ...returned.filter((work) => work.history === history && work.application.isRunning && !work.signal.aborted),
    );
  }

  /** Takes some time, also after an abort, and sometimes fails. */
  async #work(
    application: Application,
    name: string,
    { signal, token }: LockHolding,
    isUntilAbort = false,
  ): Promise<Work> {
    const world = this.#world;
    const { host, random } = application;
    const work = {
      application,
      name,
      signal,
      history: world.cluster.historyOf(token),
      isUndisturbed: application.undisturbed(),
    };
    world.log(`${application.name} works under ${name}:${token}`);
    world.count("work under locks");
    if (signal.aborted) world.fail("lease-signal", `${application.name} starts work under ${name} after its abort`);
    // A restore can lose a lock.
    for (const other of this.#working)
      if (other.name === name && other.history === work.history) this.#checkOverlap(other, work);
    this.#working.add(work);
    if (isUntilAbort) await new Promise((resolve) => signal.addEventListener("abort", resolve));
    await host.sleep(random.next() * random.pick([5, 300, 2_000]));
    this.#working.delete(work);
    if (random.chance(0.15)) throw WORK_ERROR;
    return work;
  }

  #checkOverlap({ application, name, signal, isUndisturbed }: Work, next: Work): void {
    const message = `${next.application.name} starts work under ${name} during that of ${application.name}`;
    if (application.isRunning && !signal.aborted) this.#world.fail("lease-signal", message);
    // Only the loss of its lease takes the lock from work that still runs.
    const isLost = isDisterError(signal.reason, "DISTER_ERR_LEASE_NOT_FOUND");
    if (signal.aborted && !isLost && isUndisturbed()) this.#world.fail("exclusive-work", message);
  }

  #checkFailure(application: Application, { waitMs, signal }: LockOptions, error: unknown): void {
    if (waitMs !== undefined || signal?.aborted || application.isClosing) return;
    this.#world.fail("standby", `${application.name} has stopped waiting for a lock: ${textOf(error)}`);
  }
}
