import type { Client } from "@dister/client";
import { formatDuration } from "../arguments.ts";
import type { Reply } from "../output.ts";
import { formatTable } from "../table.ts";
import { durationText, timeText } from "./units.ts";

type Cell = string | number | null | undefined;

export async function listLocks(client: Client, prefix: string): Promise<Reply> {
  const data = await client.locks({ prefix });
  const rows = data.map(({ name, holder, waiting }) => [name, holder?.value, holder?.token, holder?.lease, waiting]);
  return { data, text: table(["Name", "Value", "Token", "Lease", "Waiting"], rows) ?? "no locks" };
}

export async function listLeases(client: Client): Promise<Reply> {
  const data = await client.leases();
  const rows = data.map(({ id, owner, ttl, left, keyCount, instanceCount }) => {
    const times = left === null ? [null, null] : [formatDuration(ttl), durationText(left)];
    return [id, owner, ...times, keyCount, instanceCount];
  });
  return { data, text: table(["Id", "Owner", "TTL", "Left", "Keys", "Instances"], rows) ?? "no leases" };
}

/** The table has the newest record last, next to the prompt. */
export async function listAudit(client: Client): Promise<Reply> {
  const data = await client.audit();
  const rows = data.map(({ time, token, address, call, outcome, names, omitted }) => {
    const more = omitted > 0 ? [`${omitted} more`] : [];
    return [timeText(time), token, address, call, outcome, [...names, ...more].join(", ")];
  });
  return {
    data,
    text: table(["Time", "Token", "Address", "Call", "Outcome", "Names"], rows.reverse()) ?? "no records",
  };
}

/** Undefined without rows. */
function table(titles: readonly string[], rows: readonly (readonly Cell[])[]): string | undefined {
  if (rows.length === 0) return undefined;
  return formatTable(
    titles.map((title) => ({ title })),
    rows.map((row) => row.map((cell) => String(cell ?? "") || "-")),
  );
}
