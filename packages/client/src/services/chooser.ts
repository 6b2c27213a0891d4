import { type Selection, ServiceBalancer } from "@dister/balance/internal";
import { DisterError } from "@dister/types";
import type { InstanceChange } from "@dister/types/internal";
import type { Core } from "../connection/core.ts";
import type { FollowedInstance } from "./followed-instance.ts";
import type { NodeZone } from "./node-zone.ts";

type Balancer = ServiceBalancer<FollowedInstance>;

/** The current state of a followed service. */
interface Table {
  readonly name: string;
  readonly instances: ReadonlyMap<string, FollowedInstance>;
  readonly slowStartMs: number;
  readonly backSinceMs: ReadonlyMap<string, number> | undefined;
  readonly nodeZone: Pick<NodeZone, "resolve">;
}

/** Consecutive failures after which an instance is ejected. */
const FAILURES_MAX = 5;
/**
 * Duration of an instance's first ejection. Each further ejection without a success in between adds the same time, up to the
 * maximum.
 */
const EJECTION_MS = 10_000;
const EJECTION_MS_MAX = 60_000;
/** After this many failed attempts of one request, its retries go to the other zones first, because the whole zone may have failed. */
const ZONE_ATTEMPTS_MAX = 2;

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
  /**
   * Present after so many instances have failed that an ejection was ended early: the time at which it would have ended. Until
   * then no zone is preferred, because the failing instance would keep choices in its zone.
   */
  #ignoresZoneUntilMs: number | undefined;
  /** The zone that `#balancer` prefers. */
  #zone: string | undefined;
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
    const isUntried = ({ id }: FollowedInstance): boolean => !tried.has(id);
    const here = () => (balancer.canPick ? balancer.pickMany(tried.size + 1, key).find(isUntried) : undefined);
    const elsewhere = () =>
      this.#zone === undefined ? undefined : balancer.pickElsewhere(tried.size + 1, key).find(isUntried);
    const chosen = tried.size < ZONE_ATTEMPTS_MAX ? (here() ?? elsewhere()) : (elsewhere() ?? here());
    const id = [...this.#ejected.keys()].find((one) => !tried.has(one));
    return chosen ?? (id === undefined ? undefined : this.#table.instances.get(id));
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
    if (this.#isStale) this.#reload();
    if (this.#ejected.size > 0) this.#endEjections();
    if (this.#zone !== this.#preferredZone()) this.#reload();
    return this.#balancer;
  }

  #reload(): void {
    const table = this.#table;
    const zone = this.#preferredZone();
    if (this.#zone !== zone || this.#balancer.service.slowStartMs !== table.slowStartMs) {
      this.#zone = zone;
      this.#balancer = this.#create();
    }
    const instances = [...table.instances.values()].sort((a, b) => a.position - b.position);
    this.#balancer.update(instances, this.#measures());
    this.#isStale = false;
  }

  #preferredZone(): string | undefined {
    const untilMs = this.#ignoresZoneUntilMs;
    if (untilMs !== undefined && this.#core.platform.clock.nowMs() < untilMs) return undefined;
    this.#ignoresZoneUntilMs = undefined;
    return this.#table.nodeZone.resolve(this.#selection.zone);
  }

  /** Ends the ejections that have expired, and then the oldest ones while more than half of the instances are ejected. */
  #endEjections(): void {
    const nowMs = this.#core.platform.clock.nowMs();
    const isTooMany = (): boolean => this.#ejected.size > this.#balancer.size;
    if (nowMs < this.#returnsMs && !isTooMany()) return;
    for (const [id, untilMs] of this.#ejected) {
      if (untilMs > nowMs && !isTooMany()) continue;
      if (untilMs > nowMs) this.#ignoresZoneUntilMs = Math.max(untilMs, this.#ignoresZoneUntilMs ?? 0);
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
    const selection = { ...this.#selection, zone: this.#zone };
    return new ServiceBalancer({ rng, nowMs: () => clock.nowMs(), isCallerAt }, { name, slowStartMs }, selection);
  }
}
