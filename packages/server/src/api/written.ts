import type { IncomingHttpHeaders } from "node:http";
import type { Command, CommandOutcome, LogId } from "@dister/types";
import { parseOrThrow, RequestIdSchema } from "@dister/types/schemas";
import type { FastifyReply, FastifyRequest } from "fastify";
import type { WriteSource, Writes } from "./api-node.ts";

/** A request with its reply. */
export interface Exchange {
  readonly request: FastifyRequest;
  readonly reply: FastifyReply;
}

/**
 * Writes with the request id of the client, if any, and returns the log id in `x-dister-logid`.
 * @throws DisterError as {@link Writes.write}.
 */
export async function outcomeOf(
  writes: Writes,
  command: Command,
  { request, reply }: Exchange,
): Promise<CommandOutcome> {
  const outcome = await writes.write(command, sourceOf(request));
  reply.header("x-dister-logid", outcome.logId);
  return outcome;
}

/** As {@link outcomeOf}, for replies. */
export async function written(
  writes: Writes,
  command: Command,
  exchange: Exchange,
): Promise<{ logid: LogId; changed: number }> {
  const { logId: logid, changed } = await outcomeOf(writes, command, exchange);
  return { logid, changed };
}

export function sourceOf({ permit, headers }: Pick<FastifyRequest, "permit" | "headers">): Required<WriteSource> {
  return { address: permit.caller.address, requestId: requestIdOf(headers), permit };
}

/** @throws DisterError `DISTER_ERR_INVALID`. */
function requestIdOf(headers: IncomingHttpHeaders): string | undefined {
  const id = headers["x-request-id"];
  return id === undefined ? undefined : parseOrThrow(RequestIdSchema, id, "x-request-id");
}
