import * as z from "zod";
import { LIMITS } from "../base/limits.ts";

/** Request id of a client, in the header `Idempotency-Key`. */
export const RequestIdSchema = z
  .string()
  .min(1)
  .max(LIMITS.requestIdCharsMax)
  .regex(/^[\x21-\x7e]+$/, { error: "visible ASCII characters" });

const id = z.union([z.int().min(0), z.string().min(1).max(64)], {
  error: "a number, or a string of up to 64 characters",
});
const body = z.unknown().optional();
const requestId = z.string().optional().describe("Same as the header `Idempotency-Key`.");
const numberedId = z.string().optional().describe("Internal: a request id that the library has numbered.");

/** A message of a client on the WebSocket. */
export const SocketMessageSchema = z.discriminatedUnion(
  "method",
  [
    z.strictObject({
      id,
      method: z.undefined().optional(),
      op: z.string(),
      query: z.unknown().optional(),
      body,
      requestId,
      numberedId,
    }),
    z.strictObject({
      id,
      method: z.enum(["GET", "POST", "PUT", "DELETE"]),
      body,
      requestId,
      numberedId,
      path: z.string().startsWith("/").max(8_192).describe("Path and query of a call of the HTTP API."),
    }),
    z.strictObject({ id, method: z.literal("CANCEL") }).describe("Ends the call with this id."),
    z.strictObject({ id, method: z.literal("PING") }).describe("The reply contains only the id."),
    z
      .strictObject({ id, method: z.literal("AUTH"), token: z.string().max(1_000) })
      .describe("Sets the token of all later calls."),
  ],
  { error: "GET, POST, PUT, DELETE, AUTH, CANCEL, or PING; or no method with op" },
);
export type SocketMessage = z.output<typeof SocketMessageSchema>;
