import { compareText } from "@dister/model/collections";
import { definitionOf, redactInstance } from "@dister/model/services";
import type { ServiceInstance } from "@dister/types";
import type { InstanceConfig, ServiceSettings } from "@dister/types/internal";
import { assertRevision, REVISION_CHARS, type Revised, revisionOf } from "../core/revisions.ts";

/** A service without the definitions of its instances. */
export interface ServiceOutline {
  readonly settings: ServiceSettings;
  readonly instances: Iterable<Pick<ServiceInstance, "id" | "expired">>;
}

/**
 * The revision of a service has two halves, for its settings and for the ids of its instances. So instances that come and go do not
 * stand in the way of a write that removes none.
 */
export function serviceRevision(service: ServiceOutline): string {
  return revisionOf(revisedSettings(service)) + revisionOf(revisedIds(service));
}

/** As {@link assertRevision}. @param written - the service as the write would leave it; no `instances` if it keeps them all. */
export function assertServiceRevision(
  revision: string,
  old: ServiceOutline,
  written: { readonly settings: ServiceSettings; readonly instances: readonly InstanceConfig[] | undefined },
): void {
  assertRevision(revision.slice(0, REVISION_CHARS), revisedSettings(old), written.settings);
  if (written.instances === undefined) return;
  const kept = new Set(written.instances.map(({ id }) => id));
  const stored = revisedIds(old);
  const remaining = stored.content.filter((id) => kept.has(id));
  assertRevision(revision.slice(REVISION_CHARS), stored, remaining);
}

function revisedSettings({ settings: { name, lastResort, slowStartMs, forgetMs } }: ServiceOutline): Revised {
  return { name: `the service ${name}`, content: { name, lastResort, slowStartMs, forgetMs } };
}

function revisedIds({ settings, instances }: ServiceOutline): Revised & { readonly content: readonly string[] } {
  const ids = [...instances].filter(({ expired }) => !expired).map(({ id }) => id);
  return { name: `the list of instances of ${settings.name}`, content: ids.sort(compareText) };
}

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
