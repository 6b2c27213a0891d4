import { readFile } from "node:fs/promises";
import {
  type Client,
  type ReadOptions,
  ReplyError,
  type Service,
  type ServiceDefinition,
  type WriteOptions,
} from "@dister/client";
import { withoutField } from "@dister/client/internal";
import { parseJsonFile } from "@dister/model/json";
import { fromOriginal, originalService } from "@dister/model/original-names";
import { commandLine, decodeText, invalidFile } from "@dister/model/text";
import { DisterError, isDisterError } from "@dister/types";
import { type WithMetadata, withMetadata } from "../session/with-metadata.ts";
import { refused, usageError } from "../terminal/failure.ts";
import { done, indented, type Reply, removed, withMetadataText } from "../terminal/output.ts";

/** All services as the legacy command `services` prints them. */
export async function listServices(client: Client): Promise<Reply> {
  const { value: services, metadata } = await withMetadata((onMetadata) => client.services.list({ onMetadata }));
  return withMetadataText(indented(byName(services, asOriginal)), metadata);
}

type View = (service: Service) => unknown;
const asItIs: View = (service) => service;

/** Returns a service in the form of 2018. */
export function asOriginal(service: Service): unknown {
  const original = originalService(service);
  return { ...original, node: [...original.node] };
}

/** The service and its instances have their revisions, so that an edited copy cannot undo another change. */
export async function getService(client: Client, name: string, view = asItIs): Promise<Reply> {
  const { value: service, metadata } = await serviceNamed(client, name, { revisions: view === asItIs });
  return withMetadataText(indented(view(service)), metadata);
}

/** Services by name. */
export function byName(services: readonly Service[], view = asItIs): Readonly<Record<string, unknown>> {
  return Object.fromEntries(services.map((service) => [service.name, view(service)]));
}

/** Reads the service with this name. @throws DisterError `DISTER_ERR_SERVICE_NOT_FOUND` if there is none. */
export async function serviceNamed(
  client: Client,
  name: string,
  { revisions = false } = {},
): Promise<WithMetadata<Service>> {
  const { value, metadata } = await withMetadata((onMetadata) =>
    revisions ? serviceWithRevisions(client, name, { onMetadata }) : client.services.get(name, { onMetadata }),
  );
  if (value === undefined) throw new DisterError("DISTER_ERR_SERVICE_NOT_FOUND", { name });
  return { value, metadata };
}

export function serviceWithRevisions(client: Client, name: string, options: ReadOptions): Promise<Service | undefined> {
  const get = (more?: { revisions: true }) => client.services.get(name, { ...options, ...more });
  return get({ revisions: true }).catch(withoutField("revisions", get));
}

/** Registers the services of a file and removes their other instances. */
export async function replaceServices(client: Client, path: string | undefined, options: WriteOptions): Promise<Reply> {
  return done(await client.services.replace(await servicesIn(path), options));
}

/** As {@link replaceServices}, for the legacy command `addservice`, whose files have the words of 2018. */
export async function replaceOriginal(client: Client, path: string | undefined, options: WriteOptions): Promise<Reply> {
  const { services, originalField } = await fromOriginal(await servicesIn(path));
  try {
    return done(await client.services.replace(asDefinitions(services as object), options));
  } catch (error) {
    if (error instanceof ReplyError && typeof error.details["field"] === "string")
      error.message = error.message.replace(error.details["field"], originalField);
    throw error;
  }
}

export async function removeServices(client: Client, names: readonly string[], options: WriteOptions): Promise<Reply> {
  return removed(await client.services.remove(names, options), new Set(names).size);
}

/**
 * Reads a service or a list of services from a file.
 * @throws DisterError `DISTER_ERR_INVALID` for a missing path, an unreadable file, and invalid JSON.
 */
export async function servicesIn(path = ""): Promise<ServiceDefinition | readonly ServiceDefinition[]> {
  if (path.endsWith(".hcl"))
    throw usageError(`HCL is a format of Consul. Use "${commandLine("service import", path)}"`);
  return await readServiceFile(path, (bytes) => {
    const services = parseJsonFile(decodeText(bytes, path), path, { isLoose: true });
    if (typeof services === "object" && services !== null) return asDefinitions(services);
    throw invalidFile(path, "expected a service or a list of services");
  });
}

/** @throws DisterError `DISTER_ERR_INVALID` for a missing path, an unreadable file, and an error of `parse`. */
export async function readServiceFile<Content>(path: string, parse: (bytes: Uint8Array) => Content): Promise<Content> {
  if (path === "") throw usageError("please specify the service config file path");
  if (path === "-") throw usageError("services cannot be read from -. Give the path of a file");
  try {
    return parse(await readFile(path));
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === "ENOENT") throw refused("service config file does not exist");
    // Without a field, the error is no wrong usage, and has the exit code of a refused registration.
    const text = isDisterError(error) ? message : invalidFile(path, message).message;
    throw new DisterError("DISTER_ERR_INVALID", {}, { message: text });
  }
}

/**
 * Casts unvalidated services to the library's type. That is safe, because the library sends them unchanged, and
 * the node validates them.
 */
export function asDefinitions(services: object): ServiceDefinition | readonly ServiceDefinition[] {
  return services as ServiceDefinition | readonly ServiceDefinition[];
}
