import type { InstanceChange, ServiceChange, ServiceRecord } from "@dister/types";

/** After more changes, the reader starts again: that limits their memory, and costs a few instances for each. */
const CHANGES_MAX = 1_000;

/** The changes of a service since the last use of something that is derived from its instances, such as a balancer. */
export class PendingChanges {
  /** The version of the service that the changes lead to; 0 for none. */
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
   * Returns the changes from the service of the last call to this one, oldest first. Instances keep their places, and new ones
   * are last. Undefined: the caller must read all instances.
   */
  take({ modifyIndex }: ServiceRecord): readonly InstanceChange[] | undefined {
    const changes = modifyIndex === this.#modifyIndex ? this.#changes : undefined;
    this.#modifyIndex = modifyIndex;
    this.#changes = [];
    return changes;
  }
}
