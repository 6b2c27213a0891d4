import { isAbsent, isAvailable } from "@dister/model";
import type { Clock, InstanceChange } from "@dister/types";
import type { FollowedInstance } from "./followed-instance.ts";

/** Long enough for the restart of a node, and short enough that an address rarely has another use by then. */
const KEPT_MS = 120_000;

/**
 * The instances of a service that were in use when their leases expired. A lease also expires if only the node of its process is
 * paused, so they are the last resort of a balancer. Any other loss of an instance, such as a drain, removes all of them.
 */
export class ExpiredInstances {
  readonly #clock: Pick<Clock, "nowMs">;
  /** The oldest first. */
  readonly #kept = new Map<string, { readonly instance: FollowedInstance; readonly untilMs: number }>();
  #list: readonly FollowedInstance[] | undefined;

  constructor(clock: Pick<Clock, "nowMs">) {
    this.#clock = clock;
  }

  /** Sorted by position; the same array until they change. */
  list(): readonly FollowedInstance[] {
    for (const [id, { untilMs }] of this.#kept) {
      if (untilMs > this.#clock.nowMs()) break;
      this.#delete(id);
    }
    this.#list ??= Array.from(this.#kept.values(), ({ instance }) => instance).sort((a, b) => a.position - b.position);
    return this.#list;
  }

  changed({ id, instance, previous }: InstanceChange<FollowedInstance>, isExpiry: boolean): void {
    const wasInUse = previous !== null && isAvailable(previous);
    if (isExpiry) {
      if (wasInUse) this.#add(previous);
    } else if (instance?.mode !== "active" || isAbsent(instance) || (wasInUse && !isAvailable(instance))) this.clear();
    // An instance that registers again remains here until its first check has a result.
    else if (instance.checked || isAvailable(instance)) this.#delete(id);
  }

  clear(): void {
    this.#kept.clear();
    this.#list = undefined;
  }

  #add(old: FollowedInstance): void {
    this.#delete(old.id);
    const instance = { ...old, shown: { ...old.shown, expired: true } } as const;
    this.#kept.set(old.id, { instance, untilMs: this.#clock.nowMs() + KEPT_MS });
  }

  #delete(id: string): void {
    this.#kept.delete(id);
    this.#list = undefined;
  }
}
