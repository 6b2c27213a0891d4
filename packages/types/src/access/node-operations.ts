import * as z from "zod";
import { LIMITS } from "../base/limits.ts";
import { each, only } from "../base/permission.ts";
import { jsonBody, operation } from "../schema/operation.ts";
import { count, listOf } from "../schema/reply.ts";
import { NODE_NAME } from "./records.ts";
import { tokenIdOf } from "./token-secret.ts";

/** The most services in an invitation. Each service becomes a rule of the node's token, which needs three further rules. */
const SERVICES_MAX = LIMITS.rulesMax - 3;
const WEEK_MS = 7 * 86_400_000;

const nodeName = z.string().regex(NODE_NAME, { error: "1 to 64 lower-case letters, digits, and . _ -" });
const RoleNameSchema = z.enum(["server", "client", "monitor"], { error: "server, client or monitor" });

const InvitationSchema = z
  .strictObject({
    role: RoleNameSchema.default("server"),
    name: nodeName.optional().describe("The name of the node; with `reusable`, the start of each name."),
    services: z
      .array(
        z
          .string()
          .max(LIMITS.nameCharsMax)
          .regex(/^[^\s\p{C}*]+$/u, { error: "the whole name of a service" }),
      )
      .max(SERVICES_MAX)
      .default([])
      .describe("The services of which the node can register instances."),
    reusable: z.boolean().default(false).describe("Any number of client nodes can use it."),
    ttlMs: z
      .int()
      .min(1_000)
      .max(522 * WEEK_MS)
      .optional()
      .describe("Milliseconds until it expires. Default: an hour; with `reusable`, never."),
  })
  .refine(({ reusable, role }) => !reusable || role === "client", {
    path: ["role"],
    error: "client for a reusable invitation",
  })
  .refine(({ reusable, ttlMs = 0 }) => reusable || ttlMs <= WEEK_MS, {
    path: ["ttlMs"],
    error: "at most a week, unless the invitation is reusable",
  });

const pem = z.string().describe("PEM.");
const texts = listOf(z.string());

const CredentialsSchema = z.object({
  group: z.string(),
  name: z.string(),
  role: RoleNameSchema,
  cert: pem,
  ca: pem,
  authority: z
    .object({ generation: count, cert: pem, key: pem, bridge: pem })
    .exactOptional()
    .describe("For a server or monitor: the CA, with its key encrypted by the `Secret`."),
  servers: listOf(z.object({ host: z.string(), raft: count, api: count })).describe("With their ports."),
  secrets: z
    .object({ Secret: texts, ClientSecret: texts })
    .exactOptional()
    .describe("Only for an hour after the join. `Secret` is empty for a client node."),
});

/** The operations with which nodes join a cluster created by `dister init`, and renew their certificates. */
export const NODE_OPERATIONS = {
  "invitation.create": operation({
    summary: "Creates a join token",
    body: jsonBody(InvitationSchema),
    reply: z.object({
      id: z.string().describe("The id with which the token is revoked."),
      role: RoleNameSchema,
      expires: z.string().nullable(),
      token: z.string().describe("The token for `dister join`; only in this reply."),
    }),
    rights: "`admin`",
    needs: ({ body }) => each("admin", [body.role]),
  }),
  "invitation.use": operation({
    summary: "Creates the token of a node from the invitation of the caller",
    body: jsonBody(
      z.strictObject({
        name: nodeName,
        role: RoleNameSchema,
        secret: z
          .string()
          .refine((text) => tokenIdOf(text) !== undefined, { error: "a token" })
          .describe("The new token, made by the node."),
      }),
    ),
    reply: z.null(),
    rights: "an invitation as the token",
    needs: () => [],
  }),
  "certificate.issue": operation({
    summary: "Returns a certificate for the node whose token the caller has",
    query: z.strictObject({
      key: z.string().max(200).describe("Its public key on the curve P-256: SubjectPublicKeyInfo in base64url."),
    }),
    reply: CredentialsSchema,
    rights: "the token that a node got from `dister join`",
    needs: () => [],
  }),
  "certificate.rotate": operation({
    summary: "Replaces the CA",
    reply: z.object({ generation: count, ca: pem }),
    rights: "`admin`",
    needs: only("admin"),
  }),
};
