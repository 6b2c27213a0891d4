// Tells the user when a new rule does not grant what they have probably meant.

import type { Client } from "@dister/client";
import { asPrefix, isExact } from "@dister/model/access";
import { isDisterError } from "@dister/types";
import type { Rule } from "@dister/types/internal";
import type { Reply } from "../terminal/output.ts";
import { printable } from "../terminal/table.ts";

/**
 * Returns a note for each exact name that the cluster has stored as a prefix, or that matches nothing but begins other names.
 * @param rules - as the user has given them, and as the cluster shows them now.
 */
export async function ruleNotes(
  client: Client,
  { given, stored }: { readonly given: readonly Rule[]; readonly stored: readonly Rule[] },
): Promise<string[]> {
  const notes = given.filter(isExact).map(async (rule) => {
    if (!stored.includes(rule) && stored.includes(asPrefix(rule)))
      return `'${rule}' is stored as '${asPrefix(rule)}', because exact names need dister upgrade finish`;
    const [right] = rule.split(" ", 1) as [string];
    const name = rule.slice(right.length + 1);
    const names = await namesFrom(client, right, name).catch(noNamesIfUnavailable);
    if (names.length === 0 || names.includes(name)) return [];
    return `'${rule}' is for exactly that name, which does not exist. To cover ${names[0]}, write '${asPrefix(rule)}'`;
  });
  return (await Promise.all(notes)).flat().map(printable);
}

export function withNotes(reply: Reply, notes: readonly string[]): Reply {
  return notes.length === 0 ? reply : { ...reply, note: [reply.note ?? [], notes].flat().join("\n") };
}

/** Returns names that begin with a prefix, in the order in which the prefix itself would come first. */
async function namesFrom(client: Client, right: string, prefix: string): Promise<string[]> {
  if (right.startsWith("kv:")) return (await client.kv.page(prefix, { limit: 1 })).items.map(({ key }) => key);
  if (right.startsWith("service:")) return (await client.services.list({ prefix })).map(({ name }) => name);
  const machines = await client.nodes.machines({ contains: prefix });
  return machines.map(({ name }) => name.toLowerCase()).filter((name) => name.startsWith(prefix));
}

/** The rule has been written by now, and an administrator's token need not be able to read. So no failure may hide the result. */
function noNamesIfUnavailable(error: unknown): string[] {
  if (isDisterError(error)) return [];
  throw error;
}
