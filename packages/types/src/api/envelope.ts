import * as z from "zod";
import { ERRORS, type ErrorCode } from "../base/errors.ts";
import { count, logid } from "../schema/reply.ts";

/** The fields of a successful reply, apart from its `data`. */
export const EnvelopeSchema = z
  .object({
    result: z.literal(1),
    message: z.literal("ok"),
    cached: z.literal(true).optional().describe("From the cache of a client node."),
    stale: z
      .literal(true)
      .optional()
      .describe("Recent changes may be missing: the node has no leader or server, or has fallen behind."),
    ageMs: count.optional().describe("With `cached` or `stale`: milliseconds since the data was last confirmed."),
    logid: logid.optional(),
    encoding: z.literal("base64").optional().describe("The value is bytes in base64."),
  })
  .meta({ id: "Reply" });

/** A reply with an error. */
export const ErrorReplySchema = z
  .object({
    result: z.literal(0),
    message: z.string(),
    data: z.unknown().describe("Null, except for `/health`."),
    code: z.enum(Object.keys(ERRORS) as ErrorCode[]).meta({ id: "ErrorCode" }),
    details: z.record(z.string(), z.unknown()).optional().describe("The variable parts of the message."),
  })
  .meta({ id: "ErrorReply" });
