import { followsZones, type Selection, ServiceBalancer } from "@dister/balance/internal";
import { isHealthy, zoneOf } from "@dister/model/services";
import { DisterError } from "@dister/types";
import type { InstanceChange } from "@dister/types/internal";
import type { Core } from "../connection/core.ts";
import { ejectionMs, FAILURES_MAX } from "./ejection.ts";
import type { FollowedInstance } from "./followed-instance.ts";
import type { NodeZone } from "./node-zone.ts";
import { ZoneEjection } from "./zone-ejection.ts";

type Balancer = ServiceBalancer<FollowedInstance>;

/** The current state of a followed service. */
interface Table {
  readonly name: string;
  readonly instances: ReadonlyMap<string, FollowedInstance>;
  readonly slowStartMs: number;
  readonly backSinceMs: ReadonlyMap<string, number> | undefined;
  readonly nodeZone: Pick<NodeZone, "resolve">;
}

/** After this many failed attempts of one request, its retries go to the other zones first, because the whole zone may have failed. */
const ZONE_ATTEMPTS_MAX = 2;

/**
 * Chooses among this process's copy of a service's instances, with one policy and one set of filters. It follows the same rules
 * as balancing at a node. In addition, it *ejects* an instance whose requests keep failing, which means that it leaves the
 * instance out for a while. It does the same with the preferred zone.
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
  #zoneEjection: ZoneEjection | undefined;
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
    const elsewhere = this.#currentZoneEjection()?.isEjected() ? balancer.pickElsewhere(1, key)[0] : undefined;
    const chosen = elsewhere ?? balancer.pick(key);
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
    const leavesZone = tried.size >= ZONE_ATTEMPTS_MAX || this.#currentZoneEjection()?.isSuspect();
    const chosen = leavesZone ? (elsewhere() ?? here()) : (here() ?? elsewhere());
    const id = [...this.#ejected.keys()].find((one) => !tried.has(one));
    return chosen ?? (id === undefined ? undefined : this.#table.instances.get(id));
  }

  /**
   * Records the result of a request, and ejects an instance that keeps failing. At most half of the eligible instances stay
   * ejected, because if more fail, the cause lies elsewhere.
   */
  report(id: string, isSuccess: boolean): void {
    this.#reportToZone(id, isSuccess);
    if (isSuccess) {
      this.#failures.delete(id);
      if (this.#ejected.delete(id)) this.#refresh(id);
      return;
    }
    if (this.#ejected.has(id) || !this.#table.instances.has(id)) return;
    const count = (this.#failures.get(id) ?? 0) + 1;
    this.#failures.set(id, count);
    if (count % FAILURES_MAX !== 0) return;
    const untilMs = this.#core.platform.clock.nowMs() + ejectionMs(count / FAILURES_MAX);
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
      this.#zoneEjection = undefined;
      return;
    }
    // Forget the failures, because they may belong to an earlier process of this instance.
    this.#failures.delete(change.id);
    this.#ejected.delete(change.id);
    const { instance } = change;
    if (instance && isHealthy(instance) && zoneOf(instance) === this.#zoneEjection?.zone)
      this.#zoneEjection = undefined;
    this.#apply(change);
  }

  #reportToZone(id: string, isSuccess: boolean): void {
    const ejection = this.#currentZoneEjection();
    const instance = ejection && this.#table.instances.get(id);
    if (ejection === undefined || instance === undefined) return;
    const target = { id, zone: zoneOf(instance) };
    if (isSuccess) ejection.succeeded(target);
    else ejection.failed(target);
  }

  /** Undefined if no zone is preferred. */
  #currentZoneEjection(): ZoneEjection | undefined {
    const zone = this.#preferredZone();
    if (zone !== this.#zoneEjection?.zone) {
      this.#zoneEjection = zone === undefined ? undefined : new ZoneEjection(zone, this.#core.platform.clock);
    }
    return this.#zoneEjection;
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
    const { policy, zone } = this.#selection;
    return followsZones(policy) ? this.#table.nodeZone.resolve(zone) : undefined;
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
    const selection = { ...this.#selection, zone: this.#zone };
    return new ServiceBalancer({ rng, nowMs: () => clock.nowMs(), isCallerAt }, { name, slowStartMs }, selection);
  }
}
