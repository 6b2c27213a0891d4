import { Readable } from "node:stream";
import { type ErrorCode, isDisterError } from "@dister/types";
import type { FastifyInstance, FastifyReply, FastifyRequest, RouteOptions } from "fastify";
import { callOf, HEARTBEATS, rightOf, WITHOUT_COMMAND } from "../access/route-rights.ts";
import { type AccessControl, Permit } from "../dispatch/permit.ts";
import { callerOf } from "../transport/caller.ts";
import { headersOf, refusalOf } from "../transport/errors.ts";

declare module "fastify" {
  interface FastifyRequest {
    permit: Permit;
    /** Set by the error handler. */
    outcome: "ok" | ErrorCode;
    /** True for a read that has been allowed. */
    isReading: boolean;
  }
}

/**
 * Enforces `ROUTE_RIGHTS`: the token before the body is read, the needs after the validation, and those of a read again before
 * its reply. Call it after the validation is installed, and before all other hooks.
 */
export function controlAccess(server: FastifyInstance, control: AccessControl): void {
  server.decorateRequest("permit").decorateRequest("outcome", "ok").decorateRequest("isReading", false);
  server.addHook("onRequest", (request, _reply, done) => {
    request.permit = new Permit(control, callerOf(request.raw), nameOf(request));
    done();
  });
  server.addHook("onRoute", (route) => protect(route, control));
  server.addHook("onSend", async (request, reply, payload) => {
    const sent = request.isReading ? unlessRevoked(request, reply, payload) : payload;
    request.permit.end(request.outcome, Number(reply.getHeader("x-dister-logid") ?? 0));
    return sent;
  });
}

function nameOf({ method, routeOptions }: FastifyRequest): string {
  return callOf(method, routeOptions.url ?? "unknown");
}

function protect(route: RouteOptions, { authority }: AccessControl): void {
  const rights = [route.method].flat().map((method) => rightOf(callOf(method, route.url)));
  if (rights.every((right) => right === "public")) return;
  route.onRequest = async ({ permit }) => permit.require([]);
  const authorize = async (request: FastifyRequest): Promise<void> => {
    const call = nameOf(request);
    const right = rightOf(call);
    const needs = right === "public" ? [] : right(request as never);
    const isRead = call.startsWith("GET ");
    request.permit.isAudited = isRead ? needs[0]?.right === "admin" : !HEARTBEATS.has(call);
    if (WITHOUT_COMMAND.has(call)) await authority.refresh();
    await request.permit.require(needs);
    request.isReading = isRead;
  };
  route.preHandler = [route.preHandler ?? [], authorize].flat();
}

/** Replaces the reply of a read, also an error, if the caller has lost a right while the read was waiting. */
function unlessRevoked(request: FastifyRequest, reply: FastifyReply, payload: unknown): unknown {
  try {
    request.permit.confirm();
    return payload;
  } catch (error) {
    if (!isDisterError(error)) throw error;
    if (payload instanceof Readable) payload.destroy();
    request.outcome = error.code;
    reply.status(error.status).headers(headersOf(error)).type("application/json; charset=utf-8");
    reply.removeHeader("x-dister-logid");
    return JSON.stringify(refusalOf(error));
  }
}
