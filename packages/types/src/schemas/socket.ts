import * as z from "zod";
import { RequestIdSchema } from "./api.ts";

const id = z.union([z.int().min(0), z.string().min(1).max(64)], {
  error: "a number, or a text of up to 64 characters",
});

/** A message of a client on `/ws`. */
export const SocketCallSchema = z.discriminatedUnion(
  "method",
  [
    z.strictObject({
      id,
      method: z.enum(["GET", "POST", "PUT", "DELETE"]),
      path: z.string().startsWith("/").max(8_192).describe("Path and query of a call of the HTTP API."),
      body: z.unknown().optional(),
      requestId: RequestIdSchema.optional().describe("As the header `x-request-id`."),
    }),
    z.strictObject({ id, method: z.literal("CANCEL") }).describe("Ends the watch with this id."),
    z
      .strictObject({ id, method: z.literal("AUTH"), token: z.string().max(1_000) })
      .describe("Sets the token of all later calls."),
  ],
  { error: "GET, POST, PUT, DELETE, AUTH, or CANCEL" },
);
export type SocketCall = Exclude<z.output<typeof SocketCallSchema>, { method: "AUTH" | "CANCEL" }>;
