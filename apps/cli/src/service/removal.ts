// `dister service rm`. A program that holds a lease registers its instance again, so a removal alone does not end that instance.

import type { Client, Instance } from "@dister/client";
import { countText } from "@dister/model/text";
import { isDisterError } from "@dister/types";
import type { Applications } from "../session/applications.ts";
import type { Io } from "../terminal/io.ts";
import { warn } from "../terminal/output.ts";

/**
 * Warns of the instances that will return. A single instance can always be removed, because its machine may be dead.
 * @param ids - default: the whole service is removed.
 * @throws CommandError for a whole service that `dister run` is running.
 */
export async function checkRemoval(
  client: Client,
  { name, ids }: { readonly name: string; readonly ids: readonly string[] | undefined },
  io: Io,
  applications: Applications,
): Promise<void> {
  const instances = await readableInstances(client, name);
  const leased = instances.filter(({ id, lease }) => lease !== undefined && (ids?.includes(id) ?? true));
  if (leased.length === 0) return;
  if (ids === undefined) applications.assertRemovable(name, leased);
  warn(
    io,
    `${countText(leased.length, "instance")} of ${name} can return, because a running program registers again. Stop the program too`,
  );
}

/** A token may have the right to remove a service without the right to read it. */
async function readableInstances(client: Client, name: string): Promise<readonly Instance[]> {
  try {
    return (await client.services.get(name))?.instances ?? [];
  } catch (error) {
    if (isDisterError(error, "DISTER_ERR_DENIED")) return [];
    throw error;
  }
}
