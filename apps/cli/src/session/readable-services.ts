import type { Client, ReadOptions, Service } from "@dister/client";
import { grantedPrefixes } from "@dister/model";

/** Returns the services that the token can read. */
export async function readableServices(client: Client, options: ReadOptions = {}): Promise<Service[]> {
  const { rules } = await client.tokens.self({ signal: options.signal });
  const lists = grantedPrefixes(rules, "service:read").map((prefix) => client.services.list({ ...options, prefix }));
  return (await Promise.all(lists)).flat();
}
