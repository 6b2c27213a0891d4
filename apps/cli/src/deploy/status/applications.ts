// Reads the applications of a cluster for `dister ps` and `dister status`. The reads are local, so they work without a leader.

import type { Client, ReplyMetadata } from "@dister/client";
import {
  type Application,
  applicationOf,
  applicationProblem,
  isSupervised,
  readApplication,
} from "@dister/deploy/internal/browser";
import { processOfService } from "@dister/model";
import { isDisterError } from "@dister/types/internal";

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
  const all: (Awaited<ReturnType<typeof readLocally>> & { readonly isDenied?: true })[] = [];
  for (const name of [...names].filter((one) => applicationProblem(one) === undefined)) {
    try {
      all.push(await readLocally(client, name));
    } catch (error) {
      if (!isDisterError(error, "DISTER_ERR_DENIED")) throw error;
      all.push({ application: applicationOf(name, () => undefined, services), metadata: {}, isDenied: true });
    }
  }
  return all;
}
