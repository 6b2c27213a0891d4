// An instance that another one has replaced is no last resort, so that a former primary does not return when its successor fails.

import { compareText, isHealthy } from "@dister/model";
import { type ChangeEvent, type InstanceChange, joinTags, type ServiceInstance } from "@dister/types/internal";
import { changeInstances } from "./apply-services.ts";
import { afterEvent } from "./health.ts";
import { withoutReports } from "./instance-changes.ts";
import type { Context } from "./service-edit.ts";

/** Ends the last resorts that a command has replaced. @param events - those of that command. */
export function endReplacedLastResorts(context: Context, events: readonly ChangeEvent[]): void {
  for (const event of events) {
    if (event.type !== "service") continue;
    const service = context.state.services.get(event.name);
    if (service === undefined || service.inDoubt.size === 0) continue;
    const successors = event.instances.filter((change) => beginsToPass(change) || givenTags(change).length > 0);
    if (successors.length === 0) continue;
    const lastResorts = Array.from(service.inDoubt, (id) => service.instances.get(id)!);
    const names = replacedBy(successors, lastResorts).map((id) => ({ service: event.name, id }));
    changeInstances(context, names, (old, settings) => {
      const ended = afterEvent(context, settings, old, "timeUp");
      return ended.away ? withoutReports(context, ended) : ended;
    });
  }
}

/**
 * Returns the sorted ids of the last resorts whose place an instance takes:
 * - the only last resort with its tags, if the instance begins to pass with all those tags;
 * - the only last resort with one tag, if the instance is given that tag.
 *
 * Several last resorts with the same tags stay, because one instance says nothing about a hundred.
 */
function replacedBy(changes: readonly InstanceChange[], lastResorts: readonly ServiceInstance[]): string[] {
  const ofTagSet = soleHolders(lastResorts, ({ tags = [] }) => [joinTags(tags.toSorted())]);
  const ofTag = soleHolders(lastResorts, ({ tags = [] }) => tags);
  const replaced = changes.flatMap((change) => {
    const { id, tags = [], local } = change.instance!;
    const hasTagsOf = (other: ServiceInstance): boolean => (other.tags ?? []).every((tag) => tags.includes(tag));
    const byPassing = beginsToPass(change) ? [...ofTagSet.values()].filter(hasTagsOf) : [];
    const byTag = givenTags(change).flatMap((tag) => ofTag.get(tag) ?? []);
    // An instance at loopback serves only the callers on its own machine.
    return [...byPassing, ...byTag].filter(
      (other) => other.id !== id && (local === undefined || local === other.local),
    );
  });
  return [...new Set(replaced.map(({ id }) => id))].sort(compareText);
}

/** Returns the instance for each key that exactly one instance has. */
function soleHolders(
  instances: readonly ServiceInstance[],
  keysOf: (instance: ServiceInstance) => readonly string[],
): Map<string, ServiceInstance> {
  const holders = new Map<string, ServiceInstance>();
  const shared = new Set<string>();
  for (const instance of instances) {
    for (const key of new Set(keysOf(instance))) {
      if (holders.has(key)) shared.add(key);
      holders.set(key, instance);
    }
  }
  for (const key of shared) holders.delete(key);
  return holders;
}

function beginsToPass({ instance, previous }: InstanceChange): boolean {
  return instance !== null && isHealthy(instance) && !(previous !== null && isHealthy(previous));
}

/** The tags that a registration has added to an existing instance. */
function givenTags({ instance, previous }: InstanceChange): string[] {
  if (instance?.tags === undefined || previous === null || instance.tags === previous.tags) return [];
  return instance.tags.filter((tag) => !previous.tags?.includes(tag));
}
