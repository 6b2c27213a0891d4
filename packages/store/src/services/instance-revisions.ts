import { definitionOf, redactInstance } from "@dister/model/services";
import type { ServiceInstance } from "@dister/types";
import type { InstanceConfig } from "@dister/types/internal";
import { assertRevision, type Revised, revisionOf } from "../core/revisions.ts";

/** The revision of an instance covers its definition, without the secrets that a reader could otherwise try to guess. */
export function instanceRevision(service: string, instance: ServiceInstance): string {
  return revisionOf(revised(service, instance.id, instance));
}

/** As {@link assertRevision}. @param old - the stored instance with the id of `given`. */
export function assertInstanceRevision(
  service: string,
  { revision, draining: _draining, ...given }: InstanceConfig,
  old: ServiceInstance | undefined,
): void {
  if (revision !== undefined) assertRevision(revision, revised(service, given.id, old), redactInstance(given));
}

function revised(service: string, id: string, instance: ServiceInstance | undefined): Revised {
  // No list shows an expired instance.
  const content = instance === undefined || instance.expired ? undefined : redactInstance(definitionOf(instance));
  return { name: `the instance ${id} of ${service}`, content };
}
