import { once } from "node:events";
import type { ServerResponse } from "node:http";
import { follow, type Watches } from "@dister/model";
import { type Caller, DisterError, type Logger, type WatchBatch } from "@dister/types";
import { REPLIES, WatchQuerySchema } from "@dister/types/schemas";
import type { FastifyReply } from "fastify";
import { ok } from "../../api/reply.ts";
import type { Routes } from "../../api/routes.ts";
import { FORWARDED_HEADER } from "../../client-node/forwarded.ts";
import { asDisterError, refusalOf } from "../../transport/errors.ts";
import { holdOpen } from "./waiting-read.ts";

/** `/watch`: changes as server-sent events, or with `wait` as JSON. */
export function watchRoutes(server: Routes, watchesOf: (caller: Caller) => Watches, logger: Logger): void {
  const schema = {
    ...{ summary: "Follows keys, services, a lock, or the members", querystring: WatchQuerySchema },
    ...{ reply: REPLIES.events, otherTypes: ["text/event-stream"] },
  };
  server.get("/watch", { schema }, async (request, reply) => {
    const { wait, from, after, ...query } = request.query;
    const { permit } = request;
    const watches = watchesOf(permit.caller);
    if (wait !== undefined) {
      holdOpen(request, wait);
      if (from === undefined) return ok(await watches.state(query, after));
      return ok(await watches.changes(query, from, wait));
    }
    if (request.headers[FORWARDED_HEADER] !== undefined) {
      throw new DisterError("DISTER_ERR_INVALID", { field: "wait", got: "nothing", allowed: "milliseconds" });
    }
    const last = request.headers["last-event-id"];
    // A browser repeats the URL with the id of the last event when it reconnects.
    const resumed = typeof last === "string" && /^\d{1,16}$/.test(last) ? Number(last) : from;
    const batches = follow(watches, query, resumed);
    const next = async (): Promise<WatchBatch> => {
      const { value } = await batches.next();
      permit.confirm();
      return value;
    };
    // The first batch decides about the status of the reply.
    const first = await next();
    const response = startStream(reply);
    try {
      for (let batch = first; await send(response, batch); batch = await next());
    } catch (error) {
      const known = asDisterError(error, request);
      if (known.code === "DISTER_ERR_INTERNAL") logger.error("watch failed", { error });
      permit.end(known.code);
      response.write(`event: error\ndata: ${JSON.stringify(refusalOf(known))}\n\n`);
    }
    response.end();
    return reply;
  });
}

function startStream(reply: FastifyReply): ServerResponse {
  reply.hijack();
  const { raw } = reply;
  for (const [name, value] of Object.entries(reply.getHeaders())) if (value !== undefined) raw.setHeader(name, value);
  // `x-accel-buffering`: nginx passes on every event at once.
  raw.writeHead(200, { "content-type": "text/event-stream", "cache-control": "no-store", "x-accel-buffering": "no" });
  return raw;
}

/** Waits for a slow client. @returns false if it has disconnected. */
async function send(response: ServerResponse, batch: WatchBatch): Promise<boolean> {
  if (response.destroyed) return false;
  if (response.write(textOf(batch))) return true;
  const waiting = new AbortController();
  await Promise.race(["drain", "close"].map((event) => once(response, event, { signal: waiting.signal })));
  waiting.abort();
  return !response.destroyed;
}

/** Clients resume after the last id, so only the last event of a log entry has one. */
function textOf({ events, logid }: WatchBatch): string {
  const texts = events.map((event, at) => {
    const next = events[at + 1];
    const isEnd = logid !== undefined && next?.logid !== event.logid;
    return `${isEnd ? `id: ${next === undefined ? logid : event.logid}\n` : ""}data: ${JSON.stringify(event)}\n\n`;
  });
  return texts.join("");
}
