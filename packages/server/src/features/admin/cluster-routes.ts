import { REPLIES, TransferSchema } from "@dister/types/schemas";
import type { FastifyReply, FastifyRequest } from "fastify";
import type { ApiNode, Operations } from "../../api/api-node.ts";
import { ok } from "../../api/reply.ts";
import type { Routes } from "../../api/routes.ts";
import type { Metrics } from "../../metrics/metrics.ts";

/** Status of a node with any role. */
interface NodeState {
  readonly operations: Pick<Operations, "health" | "status">;
  readonly metrics: Pick<Metrics, "registry" | "text">;
}

/** `/health`, `/metrics` and `/cluster/status`: the state of this node. */
export function nodeStateRoutes(server: Routes, { operations, metrics }: NodeState): void {
  // Live: the process responds. Ready: the node accepts requests. Both use only local memory, so that they are always fast.
  const ready = (_request: FastifyRequest, reply: FastifyReply): FastifyReply => {
    const { leader, reason, code } = operations.health();
    const data = { live: true, ready: reason === null, leader, reason };
    if (reason === null) return reply.send(ok(data));
    return reply.status(503).header("retry-after", "1").send({ result: 0, message: reason, data, code });
  };
  const live = { summary: "Whether the process responds", reply: REPLIES.live };
  server.get("/health/live", { schema: live }, () => ok({ live: true }));
  const health = { schema: { summary: "Whether the node can serve", reply: REPLIES.health } };
  server.get("/health/ready", health, ready);
  server.get("/health", health, ready);

  server.get(
    "/metrics",
    { schema: { summary: "Returns metrics", otherTypes: ["text/plain"] } },
    async (_request, reply) => {
      reply.header("content-type", metrics.registry.contentType);
      return metrics.text();
    },
  );

  const status = { summary: "Returns the state of this node", reply: REPLIES.status };
  server.get("/cluster/status", { schema: status }, async ({ permit }) => ok(await operations.status(permit.caller)));
}

/** `/cluster/transfer`: leadership transfer. */
export function clusterRoutes(server: Routes, { operations }: Pick<ApiNode, "operations">): void {
  const schema = { summary: "Transfers leadership", body: TransferSchema, reply: REPLIES.transfer };
  server.post("/cluster/transfer", { schema }, async (request) =>
    ok({ to: await operations.transfer(request.body?.to ?? null) }),
  );
}
