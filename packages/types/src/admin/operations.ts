// The names are passed only so that they appear in the audit trail: the right `operate` cannot be limited to a prefix.

import * as z from "zod";
import { each, only } from "../base/permission.ts";
import { SnapshotQuerySchema } from "../cluster/backup-schema.ts";
import { NamesSchema, TransferSchema } from "../cluster/schemas.ts";
import { jsonBody, operation } from "../schema/operation.ts";
import { PageQuerySchema, pollMs, several, WAITING_READ } from "../schema/query.ts";
import { countedListOf, pagedListOf } from "../schema/reply.ts";
import { ClientNodeViewSchema, NodeViewSchema, StatusSchema } from "./status.ts";

/** Members, the cluster, and the node itself. */
export const ADMIN_OPERATIONS = {
  "member.list": operation({
    summary: "Returns a page of members",
    query: PageQuerySchema.extend(WAITING_READ),
    reply: pagedListOf(NodeViewSchema),
    rights: "`observe`",
    needs: only("observe"),
    waitMs: pollMs,
  }),
  "member.add": operation({
    summary: "Adds members by address",
    body: jsonBody(z.strictObject({ addresses: NamesSchema.describe("Each as `host` or `host:raftPort`.") })),
    reply: z.null(),
    rights: "`operate`",
    needs: ({ body }) => each("operate", body.addresses),
    worksAlone: true,
  }),
  "member.remove": operation({
    summary: "Removes a member, or another machine",
    query: z.strictObject({ name: several(NamesSchema.element.describe("Its name, id, or address."), 1_000) }),
    reply: z.null(),
    rights: "`operate`",
    needs: ({ query }) => each("operate", query.name),
  }),
  "cluster.transfer": operation({
    summary: "Transfers leadership",
    body: jsonBody(TransferSchema),
    reply: z.object({ to: z.string().describe("Id of the next leader.") }),
    rights: "`operate`",
    needs: only("operate"),
  }),
  "cluster.upgrade": operation({
    summary: "Raises the state version to the newest one that all members support",
    reply: z.object({ stateVersion: z.int().describe("The active state version.") }),
    rights: "`operate`",
    needs: only("operate"),
  }),
  "cluster.status": operation({
    summary: "Returns the state of this node",
    reply: StatusSchema,
    rights: "`observe`",
    needs: only("observe"),
  }),
  "cluster.clients": operation({
    summary: "Returns a page of the client nodes that follow this member, or the server of this client node",
    query: PageQuerySchema.extend({
      contains: z
        .string()
        .optional()
        .describe("Only those whose name, address, version, or problem contains this text, ignoring case."),
    }),
    reply: countedListOf(ClientNodeViewSchema),
    rights: "`observe`",
    needs: only("observe"),
  }),
  "cluster.snapshot": operation({
    summary: "Returns a backup",
    query: SnapshotQuerySchema,
    reply: z.custom<Uint8Array>(),
    rights: "`admin`",
    needs: only("admin"),
    stream: "bytes",
  }),
  "node.live": operation({
    summary: "Reports whether the process responds",
    reply: z.object({
      live: z.literal(true),
      preferredZone: z
        .string()
        .exactOptional()
        .describe("With `PreferZone`, for a caller on the node's machine: its zone."),
    }),
    rights: "none; the call needs no token",
    needs: "public",
  }),
  "node.ready": operation({
    summary: "Reports whether the node can serve",
    reply: z.object({
      live: z.literal(true),
      ready: z.boolean(),
      leader: z.string().nullable().describe("Id of the current leader."),
      reason: z.string().nullable().describe("Why the node is not ready; null if it is."),
    }),
    rights: "none; the call needs no token",
    needs: "public",
  }),
  "node.metrics": operation({
    summary: "Returns metrics",
    reply: z.string(),
    rights: "`observe`",
    needs: only("observe"),
    mediaType: "text/plain; version=0.0.4; charset=utf-8",
  }),
  "node.openapi": operation({
    summary: "Returns this API as an OpenAPI 3.1 document",
    reply: z.looseObject({}).describe("An OpenAPI document."),
    rights: "none; the call needs no token",
    needs: "public",
  }),
};
