import type { Watches } from "@dister/model";
import type { Caller, Logger } from "@dister/types";
import { AnyQuerySchema, KvQuerySchema } from "@dister/types/schemas";
import type { FastifyReply, FastifyRequest } from "fastify";
import type { ApiNode, KeyReads, Operations, ServiceReads } from "../api/api-node.ts";
import type { Routes } from "../api/routes.ts";
import { nodeStateRoutes } from "../features/admin/cluster-routes.ts";
import { keyReply } from "../features/keys/kv-routes.ts";
import { balanceRoutes } from "../features/services/balance-routes.ts";
import { serviceReadRoutes } from "../features/services/service-routes.ts";
import { fresh, holdOpen, WAIT_MS } from "../features/watches/waiting-read.ts";
import { watchRoutes } from "../features/watches/watch-routes.ts";
import { tokenHeader } from "../transport/caller.ts";
import { SERVICES_BODY } from "../transport/json-body.ts";
import { pickHeaders } from "./forwarded.ts";
import { errorOf, type Forwarder } from "./forwarder.ts";

interface ClientRoutesNode extends Pick<ApiNode, "rng" | "clock" | "latencies" | "metrics"> {
  readonly reads: KeyReads & ServiceReads & { answered(logId: number): void };
  readonly operations: Pick<Operations, "health" | "status">;
  readonly watchesOf: (caller: Caller) => Watches;
  readonly follower: { readonly hasTokens: boolean };
  readonly logger: Logger;
}

/** Routes that this node can answer from its copy of the data. */
const CACHED: ReadonlySet<string | undefined> = new Set(["/kv", "/service", "/balance"]);
/** Routes with the state of this node itself. */
const OWN: ReadonlySet<string | undefined> = new Set(["/metrics", "/cluster/status"]);

/**
 * The API of a client node. The node answers requests for its own state and for known keys and services, and forwards
 * all others to a server.
 */
export function clientRoutes(server: Routes, node: ClientRoutesNode, forwarder: Pick<Forwarder, "send">): void {
  const { reads } = node;
  const forward = async (request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> => {
    const { method, url, headers } = request;
    const waitMs = waitOf(url);
    if (waitMs > 0) holdOpen(request, waitMs);
    const answer = await forwarder.send({
      ...{
        method,
        url,
        waitMs,
        headers: { ...pickHeaders(headers, ["content-type", "x-request-id"]), ...tokenHeader(request.permit.caller) },
      },
      body: (request.body as Uint8Array | undefined) ?? new Uint8Array(0),
    });
    const logId = answer.headers["x-dister-logid"];
    if (logId !== undefined) reads.answered(Number(logId));
    return reply.status(answer.status).headers(answer.headers).send(answer.body);
  };
  server.addHook("preHandler", async (request, reply) => {
    const {
      permit: { caller },
      routeOptions: { url },
    } = request;
    const needsServer = caller.secret !== undefined || node.follower.hasTokens;
    if (OWN.has(url) && needsServer) return assertOperator(forwarder, caller);
    // This node has only keys that it has read, and services without their log ids.
    const { index, minIndex } = request.query as Record<string, unknown>;
    if (CACHED.has(url) && (needsServer || (index ?? minIndex) !== undefined)) return forward(request, reply);
    return undefined;
  });
  nodeStateRoutes(server, node);
  serviceReadRoutes(server, node.reads);
  balanceRoutes(server, node);
  watchRoutes(server, node.watchesOf, node.logger);
  server.get("/kv", { schema: { querystring: KvQuerySchema } }, async (request, reply) => {
    const { k, meta, consistency, maxStale, history } = request.query;
    if (k === undefined || history !== undefined) return forward(request, reply);
    return keyReply(reply, fresh(await reads.kv(k, consistency), maxStale), meta);
  });
  server.get("/openapi.json", forward);
  const takesAnything = { config: { body: { ...SERVICES_BODY, isRaw: true } as const } };
  server.all("/*", { ...takesAnything, schema: { querystring: AnyQuerySchema } }, forward);
}

/** Lets a server verify the right `operate`, by a read that needs it. */
async function assertOperator(forwarder: Pick<Forwarder, "send">, caller: Caller): Promise<void> {
  const error = errorOf(
    await forwarder.send({ method: "GET", url: "/node", headers: tokenHeader(caller), body: new Uint8Array(0) }),
  );
  if (error !== undefined) throw error;
}

/** Milliseconds for which a server can hold the request. */
function waitOf(url: string): number {
  const query = new URLSearchParams(url.slice(url.indexOf("?")));
  const wait = Number(query.get("wait") ?? (query.has("index") ? WAIT_MS : 0));
  return Number.isFinite(wait) && wait > 0 ? wait : 0;
}
