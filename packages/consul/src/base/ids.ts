import { CATALOG_META, escapedId, nodeNameOf } from "@dister/model";
import { type InstanceConfig, SERVICE_NAME } from "@dister/types";
import { ConsulError } from "./errors.ts";

/** The name of a service in dister: in lower case, because Consul ignores it, and with other characters encoded as in a URL. */
export function foldedName(name: string): string {
  const encoded = (character: string): string =>
    SERVICE_NAME.test(character) ? character : Buffer.from(character).toString("hex").replaceAll(/../g, "%$&");
  return name.toLowerCase().replaceAll(/[^\w.:-]/gu, encoded);
}

/** The name with which an instance was registered. Its metadata cannot name another service. */
export function serviceNameOf({ service, instance }: { service: { name: string }; instance: InstanceConfig }): string {
  const name = instance.meta?.[CATALOG_META.name];
  return name !== undefined && foldedName(name) === foldedName(service.name) ? name : service.name;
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

export function decodedPath(path: string): string {
  try {
    return decodeURIComponent(path);
  } catch {
    throw new ConsulError(400, "Invalid URL path: expected UTF-8 in percent-encoding");
  }
}
