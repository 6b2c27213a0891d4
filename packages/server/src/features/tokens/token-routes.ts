import { ANONYMOUS, DisterError, type Token, type TokenView } from "@dister/types";
import { NewTokenSchema, REPLIES, RoleNamesSchema, RoleSchema, TokenIdsSchema } from "@dister/types/schemas";
import type { ApiNode } from "../../api/api-node.ts";
import { ok } from "../../api/reply.ts";
import type { Routes } from "../../api/routes.ts";
import { type Exchange, written } from "../../api/written.ts";
import type { RecentAudit } from "../../dispatch/recent-audit.ts";
import { newToken } from "../../dispatch/token-secret.ts";

type TokenNode = Pick<ApiNode, "writes" | "readAccess" | "rng" | "clock">;

/** `/token`: the tokens of the cluster. */
export function tokenRoutes(server: Routes, node: TokenNode): void {
  const { writes, rng, clock } = node;
  const add = async (
    { token, secret }: ReturnType<typeof newToken>,
    isFirst: boolean,
    { request, reply }: Exchange,
  ) => {
    const { permit } = request;
    // Without the request id of the client: a repetition has another secret, so it must not get the first outcome.
    const from = { address: request.ip, requestId: undefined, ...(!isFirst && { permit }) };
    permit.created = token.id;
    const { logId } = await writes.write({ type: "tokenAdd", token, isFirst }, from);
    reply.headers({ "x-dister-logid": logId, "cache-control": "no-store" });
    return ok({ ...viewToken(token), secret });
  };

  const bootstraps = { summary: "Creates the first token and turns access control on", reply: REPLIES.newToken };
  server.post("/token/bootstrap", { schema: bootstraps }, async (request, reply) => {
    if (request.permit.caller.channel !== "loopback")
      throw forbidden("bootstrap needs the loopback address of a server");
    // Any local program can send this request, which must not fill the log.
    if ((await node.readAccess()).tokens.size > 0) throw forbidden("the cluster already has tokens");
    request.permit.isAudited = true;
    return add(newToken(rng), true, { request, reply });
  });
  const creates = { summary: "Creates a token", body: NewTokenSchema, reply: REPLIES.newToken };
  server.post("/token", { schema: creates }, async (request, reply) => {
    if (request.permit.caller.secret === undefined) throw forbidden("run `dister token bootstrap` first");
    const { ttl, ...settings } = request.body;
    const expiresMs = ttl === undefined ? 0 : clock.wallMs() + ttl;
    return add(newToken(rng, { ...settings, expiresMs }), false, { request, reply });
  });
  server.get("/token", { schema: { summary: "Returns the tokens", reply: REPLIES.tokens } }, async () =>
    ok([...(await node.readAccess()).tokens.values()].map(viewToken)),
  );
  server.get(
    "/token/self",
    { schema: { summary: "Returns the rules of the caller", reply: REPLIES.caller } },
    async (request) => {
      const { token, rules } = request.permit.confirm();
      return ok({ id: token?.id ?? null, name: token?.name ?? ANONYMOUS, rules });
    },
  );
  const revokes = { summary: "Revokes tokens", body: TokenIdsSchema, reply: REPLIES.written };
  server.delete("/token", { schema: revokes }, async (request, reply) =>
    ok(await written(writes, { type: "tokenDelete", ids: request.body }, { request, reply })),
  );
}

/** `/role`: names for lists of rules. */
export function roleRoutes(server: Routes, node: TokenNode): void {
  server.get("/role", { schema: { summary: "Returns the roles", reply: REPLIES.roles } }, async () =>
    ok([...(await node.readAccess()).roles.values()]),
  );
  const sets = { summary: "Creates or replaces a role", body: RoleSchema, reply: REPLIES.written };
  server.post("/role", { schema: sets }, async (request, reply) =>
    ok(await written(node.writes, { type: "roleSet", role: request.body }, { request, reply })),
  );
  const removes = { summary: "Removes roles", body: RoleNamesSchema, reply: REPLIES.written };
  server.delete("/role", { schema: removes }, async (request, reply) =>
    ok(await written(node.writes, { type: "roleDelete", names: request.body }, { request, reply })),
  );
}

/** `/audit`: the end of the audit trail of this node. */
export function auditRoutes(server: Routes, audit: RecentAudit): void {
  const schema = { summary: "Returns the newest audit records of this node", reply: REPLIES.audit };
  server.get("/audit", { schema }, async () => ok(audit.newestFirst()));
}

function viewToken({ id, name, rules, roles, expiresMs }: Token): TokenView {
  return { id, name, rules, roles, expires: expiresMs === 0 ? null : new Date(expiresMs).toISOString() };
}

function forbidden(reason: string): DisterError {
  return new DisterError("DISTER_ERR_FORBIDDEN", { reason });
}
