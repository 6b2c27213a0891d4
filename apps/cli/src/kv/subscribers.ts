import type { Client, Followed, SubscriberView } from "@dister/client";
import type { Reply } from "../terminal/output.ts";
import type { Column } from "../terminal/table.ts";
import { tableReply } from "../terminal/table-reply.ts";

const COLUMNS: readonly Column[] = [
  { title: "Name" },
  { title: "Token" },
  { title: "Address" },
  { title: "Node" },
  { title: "Behind", align: "right" },
  { title: "Acknowledges" },
];

/** Lists the subscribers of a key or a service as a table. */
export async function listSubscribers(client: Client, followed: Followed): Promise<Reply> {
  const list = await client.subscribers(followed);
  const { subscribers, omitted, unreachable } = list;
  return tableReply({
    data: list,
    columns: COLUMNS,
    rows: subscribers.map(cellsOf),
    below: [
      ...(omitted > 0 ? [`and ${omitted} more`] : []),
      ...unreachable.map((node) => `${node} is unreachable, so its subscribers are not listed`),
    ],
    empty: "no subscribers",
  });
}

function cellsOf({ name, token, address, node, connected, behind, acknowledges }: SubscriberView): string[] {
  const place = connected ? node : `${node} (disconnected)`;
  return [name, token ?? "-", address, place, String(behind), acknowledges ? "yes" : "no"];
}
