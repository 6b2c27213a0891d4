import type { InstanceChange, ServiceChange, ServiceRecord } from "@dister/types/internal";

/**
 * The most changes that are kept. Beyond it, the reader rereads all instances, which limits memory and costs only a few instances
 * per change.
 */
const CHANGES_MAX = 1_000;

/** The changes of a service since the last use of something that is derived from its instances, such as a balancer. */
export class PendingChanges {
  /**
   * The `modifyIndex` of the service after the changes in `#changes`. It is 0 if the next caller of `take` must read all
   * instances again.
   */
  #modifyIndex = 0;
  #changes: InstanceChange[] = [];

  add({ service, previous, instances }: ServiceChange): void {
    if (previous?.modifyIndex !== this.#modifyIndex || service === null) return;
    const keepsOrder = ({ instance, previous: old }: InstanceChange): boolean =>
      instance === null || (old ? old.position === instance.position : instance.position >= previous.nextPosition);
    const isUsable = this.#changes.length + instances.length <= CHANGES_MAX && instances.every(keepsOrder);
    this.#modifyIndex = isUsable ? service.modifyIndex : 0;
    if (isUsable) this.#changes.push(...instances);
    else this.#changes = [];
  }

  /**
   * Returns the changes since the previous call, oldest first. In them, instances keep their order, and new instances come last.
   * Returns undefined if the caller must read all instances instead.
   */
  take({ modifyIndex }: ServiceRecord): readonly InstanceChange[] | undefined {
    const changes = modifyIndex === this.#modifyIndex ? this.#changes : undefined;
    this.#modifyIndex = modifyIndex;
    this.#changes = [];
    return changes;
  }
}
