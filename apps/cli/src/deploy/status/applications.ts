// Reads the applications of a cluster for `dister ps` and `dister status`. The reads are local, so they work without a leader.

import type { Client, Instance, ReplyMetadata } from "@dister/client";
import {
  type Application,
  addedProblems,
  applicationOf,
  applicationProblem,
  isSupervised,
  readApplication,
} from "@dister/deploy/internal/browser";
import { processOfService } from "@dister/model/deploys";
import { commandLine } from "@dister/model/text";
import { DisterError, isDisterError, type NodeProblem } from "@dister/types";
import { refused } from "../../terminal/failure.ts";

/** The number of applications that are read concurrently, with four calls each. */
const READ_AT_ONCE = 8;

/** Reads one application, and the metadata that says whether a leader has confirmed that data lately. */
export async function readLocally(
  client: Client,
  service: string,
): Promise<{ application: Application; metadata: ReplyMetadata }> {
  let metadata: ReplyMetadata = {};
  const onMetadata = (received: ReplyMetadata): void => {
    if (!metadata.stale) metadata = received;
  };
  const application = await readApplication(client, service, { consistency: "local", onMetadata });
  return { application, metadata };
}

/**
 * Reads each application that has an instance which the token can read. If the token cannot read its records, the result has only
 * what the list of services says, and `isDenied`.
 */
export async function readAllLocally(client: Client) {
  const services = await client.services.listReadable();
  const supervised = services.filter(({ instances }) => instances.some(isSupervised));
  const names = new Set(supervised.map(({ name }) => processOfService(name).application));
  const readOne = (name: string): Promise<Awaited<ReturnType<typeof readLocally>> & { readonly isDenied?: true }> =>
    readLocally(client, name).catch((error: unknown) => {
      if (!isDisterError(error, "DISTER_ERR_DENIED")) throw error;
      return { application: applicationOf(name, () => undefined, services), metadata: {}, isDenied: true };
    });
  const valid = [...names].filter((one) => applicationProblem(one) === undefined);
  const all: Awaited<ReturnType<typeof readOne>>[] = [];
  for (let at = 0; at < valid.length; at += READ_AT_ONCE)
    all.push(...(await Promise.all(valid.slice(at, at + READ_AT_ONCE).map(readOne))));
  return all;
}

/** @throws DisterError `DISTER_ERR_SERVICE_NOT_FOUND` if an application has neither a version nor an instance. */
export function assertKnown({ service, head, instances, others }: Application): void {
  if (head === undefined && instances.length + others.length === 0)
    throw new DisterError("DISTER_ERR_SERVICE_NOT_FOUND", { name: service });
}

export async function readProblems(client: Client, listed: readonly NodeProblem[]): Promise<NodeProblem[]> {
  const applications = (await readAllLocally(client)).map(({ application }) => application);
  return addedProblems(applications, listed);
}

/** @throws CommandError if `dister run` is running one of these instances of a service. */
export function assertRemovable(name: string, leased: readonly Instance[]): void {
  if (!leased.some(isSupervised)) return;
  const destroy = commandLine("destroy", processOfService(name).application);
  throw refused(
    `nothing was removed, because dister run is running ${name}, and would register it again. Stop it first, or remove the whole application with "${destroy}"`,
  );
}
