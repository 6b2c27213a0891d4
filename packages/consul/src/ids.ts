import { nodeNameOf } from "@dister/model";
import type { InstanceConfig } from "@dister/types";

/** Ids of Consul can have spaces, those of dister cannot. */
export function escapedId(id: string): string {
  return id.replaceAll(/[ %@]/g, encodeURIComponent);
}

export function unescapedId(id: string): string {
  return id.replaceAll(/%(?:20|25|40)/g, decodeURIComponent);
}

/** An id of Consul is unique on its node, and usually the same on all nodes. One of dister is unique in its service. */
export function instanceIdOf(id: string, node: string): string {
  return `${escapedId(id)}@${escapedId(node)}`;
}

/** Reverses {@link instanceIdOf}; other instances have the same id in both APIs. */
export function serviceIdOf(instance: InstanceConfig): string {
  const suffix = instanceIdOf("", nodeNameOf(instance));
  return instance.id.endsWith(suffix) ? unescapedId(instance.id.slice(0, -suffix.length)) : instance.id;
}

/** The id of a check that has none of its own. */
export function defaultCheckId(serviceId: string, at: number, count: number): string {
  return count === 1 ? `service:${serviceId}` : `service:${serviceId}:${at + 1}`;
}
