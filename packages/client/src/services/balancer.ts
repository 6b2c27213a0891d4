import type { Selection } from "@dister/balance/internal";
import { DisterError } from "@dister/types";
import type { Core } from "../connection/core.ts";
import { Listeners } from "../connection/listeners.ts";
import { assertFunction, assertOptions, checkedName, invalid } from "../connection/settings.ts";
import { BALANCE_POLICIES, type BalancePolicy, type Instance } from "./instances.ts";
import type { ServiceTable, ServiceTables } from "./service-table.ts";

/** Which instances of a service a caller uses. */
export interface InstanceFilters {
  /** Only instances with all of these tags. */
  readonly tags?: readonly string[] | undefined;
  /** Only instances with all of these values in their `meta`. */
  readonly meta?: Readonly<Record<string, string>> | undefined;
  /** For policy `first`, invalid for others: tags in order of preference. Instances without any of them come last. */
  readonly prefer?: readonly string[] | undefined;
  /**
   * The zone in which choices stay while it has at least half the weight of an average zone, or `*` for none. Default: the zone
   * that the node of this machine prefers (`PreferZone`). The policies `hash` and `first` ignore it.
   */
  readonly zone?: string | undefined;
}

/** Options for choosing an instance within this process: which instances qualify, and the load-balancing policy. */
export interface ChoiceOptions extends InstanceFilters {
  /** Default: `weighted`. */
  readonly policy?: BalancePolicy | undefined;
}

/** Options of `balancer`. */
export interface BalancerOptions extends ChoiceOptions {
  /** Ends the wait for the instances. */
  readonly signal?: AbortSignal | undefined;
}

/** Chooses instances of a service in this process, without a request. It does not keep the process alive. */
export interface Balancer extends Disposable {
  /**
   * The eligible instances that match the filters; with policy `first`, in order of preference. While choices stay in a
   * zone, it lists only that zone. If none is eligible, it lists the
   * silent instances that serve as a last resort. An instance that is ejected after failed requests stays in the list. The list
   * is empty until the instances are known, and each change creates a new array.
   */
  readonly instances: readonly Instance[];
  /**
   * Calls a listener after each change of {@link instances}, until the returned function is called. If the listener returns a
   * promise, the drain of each instance that has left the list waits for that promise. The next
   * call does not wait for it. Errors of the listener go to `onError` of the client.
   * @see docs/guides/applications.md for a gRPC channel and a database pool.
   */
  onChange(listener: (instances: readonly Instance[]) => unknown): () => void;
  /**
   * Calls `work` with an instance from {@link pick}, and returns its result. A drain of that instance waits until the work has ended.
   * @throws DisterError as {@link pick}, and the error of `work`, which is neither retried nor reported.
   */
  use<Result>(work: (instance: Instance) => Result | PromiseLike<Result>, key?: string): Promise<Result>;
  /**
   * Returns an eligible instance. `lastResort` is set if the instance is unreachable or silent, and there is no other instance.
   * @param key - required for policy `hash`.
   * @throws DisterError `DISTER_ERR_NO_HEALTHY_INSTANCE` with the cause; `DISTER_ERR_SERVICE_NOT_FOUND` without any instance.
   */
  pick(key?: string): Instance;
  /** Reports the result of a request to an instance, so that this process avoids it after failures, before its checks fail. */
  report(instance: Pick<Instance, "id">, isSuccess: boolean): void;
  /** Stops following the service. */
  close(): void;
}

export const CHOICE_OPTIONS = ["policy", "tags", "meta", "prefer", "zone"] as const;

export async function openBalancer(
  core: Core,
  tables: ServiceTables,
  name: string,
  options: BalancerOptions = {},
): Promise<Balancer> {
  assertOptions(options, [...CHOICE_OPTIONS, "signal"]);
  const selection = selectionOf(options);
  const table = tables.acquire(name);
  const list = new InstanceList(core, table, selection);
  let isOpen = true;
  const pick = (key?: string): Instance => {
    if (!isOpen) throw new DisterError("DISTER_ERR_CLOSED", { sent: false }, { message: "the balancer is closed" });
    return table.pick(selection, key).shown;
  };
  const close = (): void => {
    list.close();
    if (isOpen) table.release();
    isOpen = false;
  };
  try {
    await table.started(options.signal);
  } catch (error) {
    close();
    throw error;
  }
  return {
    get instances() {
      return list.instances;
    },
    onChange: (listener) => list.onChange(listener),
    async use(work, key) {
      assertFunction(work, "work");
      await table.started();
      const instance = pick(key);
      return await table.track(instance.id, Promise.resolve(work(instance)));
    },
    pick,
    report: ({ id }, isSuccess) => table.report(selection, id, isSuccess),
    close,
    [Symbol.dispose]: close,
  };
}

/**
 * Maintains the array `Balancer.instances`, and calls the `onChange` listeners. It starts to track the changes of the service's
 * instances only when the application first uses the array or adds a listener, so an application that only calls `pick` avoids
 * that work.
 */
class InstanceList {
  readonly #table: ServiceTable;
  readonly #selection: Selection;
  readonly #listeners: Listeners<readonly Instance[]>;
  #instances: readonly Instance[] | undefined;

  constructor(core: Core, table: ServiceTable, selection: Selection) {
    this.#table = table;
    this.#selection = selection;
    this.#listeners = new Listeners(core.tasks);
  }

  get instances(): readonly Instance[] {
    return this.#instances ?? this.#follow();
  }

  onChange(listener: (instances: readonly Instance[]) => unknown): () => void {
    if (this.#instances === undefined) this.#follow();
    return this.#listeners.add(listener);
  }

  close(): void {
    this.#table.observers.delete(this.#update);
    this.#instances = [];
  }

  #follow(): readonly Instance[] {
    this.#table.observers.add(this.#update);
    this.#instances = this.#read();
    return this.#instances;
  }

  #read(): readonly Instance[] {
    return Object.freeze(this.#table.list(this.#selection).map(({ shown }) => shown));
  }

  readonly #update = (): void => {
    const before = this.#instances!;
    const now = this.#read();
    // Also compare the content, because after an outage the table contains new objects for unchanged instances.
    const isSame = (one: Instance, at: number) =>
      one === before[at] || JSON.stringify(one) === JSON.stringify(before[at]);
    if (now.length === before.length && now.every(isSame)) return;
    this.#instances = now;
    const handled = this.#listeners.emit(now);
    const remaining = new Set(now.map(({ id }) => id));
    for (const { id } of before) if (!remaining.has(id)) void this.#table.track(id, handled);
  };
}

/** @throws DisterError `DISTER_ERR_INVALID` with the name of the option. */
export function selectionOf({ policy = "weighted", ...filters }: ChoiceOptions): Selection {
  if (!BALANCE_POLICIES.includes(policy)) throw invalid("policy", policy, `one of ${BALANCE_POLICIES.join(", ")}`);
  if (filters.prefer !== undefined && policy !== "first") {
    throw invalid(
      "prefer",
      `policy ${policy}`,
      "policy first; tags filters for every policy",
      `the option prefer needs the policy first, not ${policy}. To filter by tags with any policy, use the option tags`,
    );
  }
  return { policy, ...checkedFilters(filters) };
}

/**
 * Validates and copies the filters. An empty filter becomes undefined.
 * @throws DisterError `DISTER_ERR_INVALID` with the name of the option.
 */
export function checkedFilters({ tags = [], meta = {}, prefer = [], zone }: InstanceFilters): InstanceFilters {
  const isRecord = typeof meta === "object" && meta !== null && !Array.isArray(meta);
  if (!isRecord || Object.values(meta).some((value) => typeof value !== "string")) {
    throw invalid("meta", isRecord ? "another value than a string" : typeof meta, "an object of strings");
  }
  return {
    tags: checkedTags(tags, "tags"),
    meta: Object.keys(meta).length === 0 ? undefined : { ...meta },
    prefer: checkedTags(prefer, "prefer"),
    zone: zone === undefined ? undefined : checkedName(zone, "zone"),
  };
}

function checkedTags(tags: readonly string[], field: string): string[] | undefined {
  if (!Array.isArray(tags)) throw invalid(field, typeof tags, "an array of strings");
  return tags.length === 0 ? undefined : tags.map((tag: string) => checkedName(tag, field));
}
