import type { Client } from "@dister/client";
import { durationText, formatDuration } from "@dister/model/text";
import type { Reply } from "../terminal/output.ts";
import { simpleTable } from "../terminal/table.ts";

export async function listLocks(client: Client, prefix: string): Promise<Reply> {
  const data = await client.locks({ prefix });
  const rows = data.map(({ name, holder, waiting }) => {
    // A lock without a holder is listed only during its delay.
    const state = holder === null ? "delayed" : "held";
    return [name, holder?.value, holder?.token, holder?.lease, waiting, state];
  });
  return { data, text: simpleTable(["Name", "Value", "Token", "Lease", "Waiting", "State"], rows) ?? "no locks" };
}

export async function listLeases(client: Client): Promise<Reply> {
  const data = await client.leases();
  const rows = data.map(({ id, owner, ttlMs, leftMs, keyCount, instanceCount }) => {
    const times = leftMs === null ? [null, null] : [formatDuration(ttlMs), durationText(leftMs)];
    return [id, owner, ...times, keyCount, instanceCount];
  });
  return { data, text: simpleTable(["Id", "Owner", "TTL", "Left", "Keys", "Instances"], rows) ?? "no leases" };
}
