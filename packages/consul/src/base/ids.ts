import { escapedId, nodeNameOf, unescapedId } from "@dister/model/consul-catalog";
import { type InstanceConfig, SERVICE_NAME } from "@dister/types/internal";
import { ConsulError } from "./errors.ts";

/**
 * Converts a Consul service name into its name in dister. It is lowercased, because Consul ignores case, and characters that
 * dister does not allow are percent-encoded.
 */
export function foldedName(name: string): string {
  const encoded = (character: string): string =>
    SERVICE_NAME.test(character) ? character : Buffer.from(character).toString("hex").replaceAll(/../g, "%$&");
  return name.toLowerCase().replaceAll(/[^\w.:-]/gu, encoded);
}

/** Returns the service name as it was spelled in the instance's registration. The name of another service is ignored. */
export function serviceNameOf({ service, instance }: { service: { name: string }; instance: InstanceConfig }): string {
  const name = instance.consul?.name;
  return name !== undefined && foldedName(name) === foldedName(service.name) ? name : service.name;
}

/**
 * Builds dister's instance id, `id@node`, from a Consul service id. A Consul id is unique only on its node, and usually the same
 * on all nodes, while a dister id must be unique in its service.
 */
export function instanceIdOf(id: string, node: string): string {
  return `${escapedId(id)}@${escapedId(node)}`;
}

/** Reverses {@link instanceIdOf}. An instance whose id does not have that form has the same id in both APIs. */
export function serviceIdOf(instance: InstanceConfig): string {
  const suffix = instanceIdOf("", nodeNameOf(instance));
  return instance.id.endsWith(suffix) ? unescapedId(instance.id.slice(0, -suffix.length)) : instance.id;
}

/** Returns the id that Consul gives to a check that was registered without one. */
export function defaultCheckId(serviceId: string, at: number, count: number): string {
  return count === 1 ? `service:${serviceId}` : `service:${serviceId}:${at + 1}`;
}

export function decodedPath(path: string): string {
  try {
    return path.includes("%") ? decodeURIComponent(path) : path;
  } catch {
    throw new ConsulError(400, "Invalid URL path: expected UTF-8 in percent-encoding");
  }
}

/** Returns a request's URL without its query. */
export function pathOf(url: string): string {
  const end = url.indexOf("?");
  return end < 0 ? url : url.slice(0, end);
}
