import { type Selection, ServiceBalancer } from "@dister/balance/internal";
import { DisterError } from "@dister/types";
import type { InstanceChange } from "@dister/types/internal";
import type { Core } from "../connection/core.ts";
import type { FollowedInstance } from "./followed-instance.ts";

type Balancer = ServiceBalancer<FollowedInstance>;

/** The current state of a followed service. */
interface Table {
  readonly name: string;
  readonly instances: ReadonlyMap<string, FollowedInstance>;
  readonly slowStartMs: number;
  readonly backSinceMs: ReadonlyMap<string, number> | undefined;
}

/** Consecutive failures after which an instance is ejected. */
const FAILURES_MAX = 5;
/**
 * Duration of an instance's first ejection. Each further ejection without a success in between adds the same time, up to the
 * maximum.
 */
const EJECTION_MS = 10_000;
const EJECTION_MS_MAX = 60_000;

/**
 * Chooses among this process's copy of a service's instances, with one policy and one set of filters. It follows the same rules
 * as balancing at a node. In addition, it *ejects* an instance whose requests keep failing, which means that it leaves the
 * instance out for a while.
 */
export class Chooser {
  readonly #core: Core;
  readonly #table: Table;
  readonly #selection: Selection;
  /** Consecutive failures by the id of the instance. */
  readonly #failures = new Map<string, number>();
  /**
   * The instances that are left out because their requests keep failing, in the order in which they were left out. Maps each id
   * to the time at which the instance is used again.
   */
  readonly #ejected = new Map<string, number>();
  /** The earliest time at which an instance that was left out after failed requests is used again. */
  #returnsMs = Number.POSITIVE_INFINITY;
  #balancer: Balancer;
  /** True if `#balancer` must be reloaded with all instances of the service before its next use. */
  #isStale = true;
  /** The addresses of this machine. They are read when a local instance needs them, and again after each change. */
  #ownAddresses: readonly string[] | undefined;
  #usesLastResort = false;

  constructor(core: Core, table: Table, selection: Selection) {
    this.#core = core;
    this.#table = table;
    this.#selection = selection;
    this.#balancer = this.#create();
  }

  /** @throws DisterError `DISTER_ERR_NO_HEALTHY_INSTANCE` with the cause, `DISTER_ERR_SERVICE_NOT_FOUND`. */
  pick(key?: string): FollowedInstance {
    const balancer = this.#current();
    if (balancer.count === 0) throw new DisterError("DISTER_ERR_SERVICE_NOT_FOUND", { name: this.#table.name });
    const chosen = balancer.pick(key);
    if (balancer.size === 0 && !this.#usesLastResort) {
      const details = { name: this.#table.name, reason: "using unreachable or silent instances as a last resort" };
      this.#core.tasks.report(new DisterError("DISTER_ERR_NO_HEALTHY_INSTANCE", details));
    }
    this.#usesLastResort = balancer.size === 0;
    return chosen;
  }

  /** Returns all instances that {@link pick} can return, in the order of the policy. */
  list(): FollowedInstance[] {
    const balancer = this.#current();
    return balancer.canPick ? balancer.pickMany(balancer.count) : [];
  }

  /**
   * Returns an instance for a retry, other than those in `tried`. If no other is left, it returns an instance that is being
   * avoided because of failed requests.
   */
  pickOther(tried: ReadonlySet<string>, key?: string): FollowedInstance | undefined {
    const balancer = this.#current();
    const chosen = balancer.canPick ? balancer.pickMany(tried.size + 1, key) : [];
    const id = [...this.#ejected.keys()].find((one) => !tried.has(one));
    return chosen.find((one) => !tried.has(one.id)) ?? (id === undefined ? undefined : this.#table.instances.get(id));
  }

  /**
   * Records the result of a request, and ejects an instance that keeps failing. At most half of the eligible instances stay
   * ejected, because if more fail, the cause lies elsewhere.
   */
  report(id: string, isSuccess: boolean): void {
    if (isSuccess) {
      this.#failures.delete(id);
      if (this.#ejected.delete(id)) this.#refresh(id);
      return;
    }
    if (this.#ejected.has(id) || !this.#table.instances.has(id)) return;
    const count = (this.#failures.get(id) ?? 0) + 1;
    this.#failures.set(id, count);
    if (count % FAILURES_MAX !== 0) return;
    const untilMs = this.#core.platform.clock.nowMs() + Math.min((EJECTION_MS * count) / FAILURES_MAX, EJECTION_MS_MAX);
    this.#ejected.set(id, untilMs);
    this.#returnsMs = Math.min(this.#returnsMs, untilMs);
    this.#refresh(id);
  }

  /**
   * Applies a change of the service's instances.
   * @param change - the change of one instance; undefined if the order of the instances or the settings of the service have
   * changed.
   */
  changed(change: InstanceChange<FollowedInstance> | undefined): void {
    this.#ownAddresses = undefined;
    if (change === undefined) {
      this.#isStale = true;
      this.#failures.clear();
      this.#ejected.clear();
      return;
    }
    // Forget the failures, because they may belong to an earlier process of this instance.
    this.#failures.delete(change.id);
    this.#ejected.delete(change.id);
    this.#apply(change);
  }

  #current(): Balancer {
    const table = this.#table;
    if (this.#isStale) {
      if (this.#balancer.service.slowStartMs !== table.slowStartMs) this.#balancer = this.#create();
      const instances = [...table.instances.values()].sort((a, b) => a.position - b.position);
      this.#balancer.update(instances, this.#measures());
      this.#isStale = false;
    }
    if (this.#ejected.size > 0) this.#endEjections();
    return this.#balancer;
  }

  /** Ends the ejections that have expired, and then the oldest ones while more than half of the instances are ejected. */
  #endEjections(): void {
    const nowMs = this.#core.platform.clock.nowMs();
    const isTooMany = (): boolean => this.#ejected.size > this.#balancer.size;
    if (nowMs < this.#returnsMs && !isTooMany()) return;
    for (const [id, untilMs] of this.#ejected) {
      if (untilMs > nowMs && !isTooMany()) continue;
      this.#ejected.delete(id);
      this.#refresh(id);
    }
    this.#returnsMs = Math.min(...this.#ejected.values());
  }

  #refresh(id: string): void {
    const instance = this.#table.instances.get(id)!;
    this.#apply({ id, instance, previous: instance });
  }

  #apply(change: InstanceChange<FollowedInstance>): void {
    if (!this.#isStale) this.#balancer.change(change, this.#measures());
  }

  #measures() {
    return { backSinceMs: this.#table.backSinceMs, ejected: this.#ejected };
  }

  #create(): Balancer {
    const { clock, rng } = this.#core.platform;
    const { name, slowStartMs } = this.#table;
    const isCallerAt = (address: string): boolean => {
      this.#ownAddresses ??= this.#core.platform.ownAddresses();
      return this.#ownAddresses.includes(address);
    };
    return new ServiceBalancer({ rng, nowMs: () => clock.nowMs(), isCallerAt }, { name, slowStartMs }, this.#selection);
  }
}
