import type { OperationInput, OperationReply } from "@dister/types/internal";
import { containsText, sortedPageOf } from "../../dispatch/page.ts";
import type { ClientNodes } from "../client-nodes/client-nodes.ts";

/** Returns the content of `GET /api/v1/cluster/clients`, sorted by name. */
export function clientsPage(
  { connected, problems }: Pick<ClientNodes, "connected" | "problems">,
  query: OperationInput<"cluster.clients">["query"],
): OperationReply<"cluster.clients"> {
  const problemsByName = Map.groupBy(problems, ({ node }) => node);
  const matching = connected
    .map((client) => ({ ...client, problems: [...new Set(problemsByName.get(client.name)?.map(({ type }) => type))] }))
    .filter((one) => containsText([one.name, one.ip, one.version, ...one.problems], query.contains ?? ""));
  return { ...sortedPageOf(matching, query, ({ name, ip, id }) => `${name} ${ip} ${id}`), total: matching.length };
}
