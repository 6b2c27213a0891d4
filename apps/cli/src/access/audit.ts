import type { Client } from "@dister/client";
import type { Reply } from "../terminal/output.ts";
import { simpleTable } from "../terminal/table.ts";
import { timeText } from "../terminal/units.ts";

/** Lists the audit records of a server. The table shows the newest record last, so that it is next to the prompt. */
export async function listAudit(client: Client): Promise<Reply> {
  const data = await client.audit();
  const rows = data.map(({ time, token, address, call, outcome, names, omitted, count }) => {
    const more = omitted > 0 ? [`${omitted} more`] : [];
    return [
      timeText(time),
      token,
      address,
      count ? `${call} (${count} times)` : call,
      outcome,
      [...names, ...more].join(", "),
    ];
  });
  return {
    data,
    text: simpleTable(["Time", "Token", "Address", "Call", "Outcome", "Names"], rows.reverse()) ?? "no records",
  };
}
