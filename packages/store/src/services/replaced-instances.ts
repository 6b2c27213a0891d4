// An instance that another one has replaced is no last resort, so that a former primary does not return when its successor fails.

import { compareText } from "@dister/model/collections";
import { isHealthy } from "@dister/model/services";
import type { ChangeEvent, ServiceInstance } from "@dister/types";
import type { InstanceChange } from "@dister/types/internal";
import { changeInstances } from "./apply-services.ts";
import { withoutLastResort } from "./instance-changes.ts";
import type { LastResorts } from "./last-resorts.ts";
import type { Context } from "./service-edit.ts";

/** Ends the last resorts that a command has replaced. @param events - those of that command. */
export function endReplacedLastResorts(context: Context, events: readonly ChangeEvent[]): void {
  for (const event of events) {
    if (event.type !== "service") continue;
    const service = context.state.services.get(event.name);
    if (service === undefined || service.lastResorts.isEmpty) continue;
    const successors = event.instances.filter((change) => beginsToPass(change) || givenTags(change).length > 0);
    if (successors.length === 0) continue;
    const names = replacedBy(successors, service.lastResorts).map((id) => ({ service: event.name, id }));
    changeInstances(context, names, (old, settings) => withoutLastResort(context, settings, old));
  }
}

/**
 * Returns the sorted ids of the last resorts whose place an instance takes:
 * - the only last resort with its tags, if the instance begins to pass with all those tags;
 * - the only last resort with one tag, if the instance is given that tag.
 *
 * Several last resorts with the same tags stay, because one instance says nothing about a hundred.
 */
function replacedBy(changes: readonly InstanceChange[], lastResorts: LastResorts): string[] {
  const withUniqueTags = lastResorts.withUniqueTags();
  const replaced = changes.flatMap((change) => {
    const { id, tags = [], local } = change.instance!;
    const hasTagsOf = (other: ServiceInstance): boolean => (other.tags ?? []).every((tag) => tags.includes(tag));
    const byPassing = beginsToPass(change) ? withUniqueTags.filter(hasTagsOf) : [];
    const byTag = givenTags(change).flatMap((tag) => lastResorts.aloneWith(tag));
    // An instance at loopback serves only the callers on its own machine.
    return [...byPassing, ...byTag].filter(
      (other) => other.id !== id && (local === undefined || local === other.local),
    );
  });
  return [...new Set(replaced.map(({ id }) => id))].sort(compareText);
}

function beginsToPass({ instance, previous }: InstanceChange): boolean {
  return instance !== null && isHealthy(instance) && !(previous !== null && isHealthy(previous));
}

/** The tags that a registration has added to an existing instance. */
function givenTags({ instance, previous }: InstanceChange): string[] {
  if (instance?.tags === undefined || previous === null || instance.tags === previous.tags) return [];
  return instance.tags.filter((tag) => !previous.tags?.includes(tag));
}
