import { NamesSchema, NodeQuerySchema, REPLIES } from "@dister/types/schemas";
import type { ApiNode } from "../../api/api-node.ts";
import { ok } from "../../api/reply.ts";
import type { Routes } from "../../api/routes.ts";
import { parsePeerAddress } from "../../cluster/discovery/peer-address.ts";
import { waitForState } from "../watches/waiting-read.ts";

/** `/node`: the members of the cluster. */
export function nodeRoutes(server: Routes, node: Pick<ApiNode, "members" | "watches" | "applied">): void {
  const { members } = node;
  const lists = { summary: "Returns the members", querystring: NodeQuerySchema, reply: REPLIES.nodes };
  server.get("/node", { schema: lists }, async (request) => {
    await waitForState(node, { type: "members" }, request);
    return ok(await members.list());
  });

  const adds = { summary: "Adds members by address", body: NamesSchema, reply: REPLIES.nothing };
  server.post("/node", { schema: adds }, async (request) => {
    await members.add(request.body.map((address, position) => parsePeerAddress(address, String(position))));
    return ok(null);
  });

  const removes = { summary: "Removes members", body: NamesSchema, reply: REPLIES.nothing };
  server.delete("/node", { schema: removes }, async (request) => {
    await members.remove(request.body);
    return ok(null);
  });
}
