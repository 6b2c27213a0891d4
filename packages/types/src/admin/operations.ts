// The names are passed only so that they appear in the audit trail: the right `operate` cannot be limited to a prefix.

import * as z from "zod";
import { each, only } from "../base/permission.ts";
import { SnapshotQuerySchema } from "../cluster/backup-schema.ts";
import { NamesSchema, TransferSchema } from "../cluster/schemas.ts";
import { jsonBody, operation } from "../schema/operation.ts";
import { pollMs, WAITING_READ } from "../schema/query.ts";
import { listOf } from "../schema/reply.ts";
import { NodeViewSchema, StatusSchema } from "./status.ts";

const operatesEach = ({ body }: { body: readonly string[] }) => each("operate", body);

/** Members, the cluster, and the node itself. */
export const ADMIN_OPERATIONS = {
  "member.list": operation({
    summary: "Returns the members",
    query: z.strictObject(WAITING_READ),
    reply: listOf(NodeViewSchema),
    needs: only("observe"),
    waitMs: pollMs,
  }),
  "member.add": operation({
    summary: "Adds members by address",
    body: jsonBody(NamesSchema),
    reply: z.null(),
    needs: operatesEach,
    worksAlone: true,
  }),
  "member.remove": operation({
    summary: "Removes members",
    body: jsonBody(NamesSchema),
    reply: z.null(),
    needs: operatesEach,
  }),
  "cluster.transfer": operation({
    summary: "Transfers leadership",
    body: jsonBody(TransferSchema),
    reply: z.object({ to: z.string().describe("Id of the next leader.") }),
    needs: only("operate"),
  }),
  "cluster.upgrade": operation({
    summary: "Raises the state version to the newest one that all members support",
    reply: z.object({ stateVersion: z.int().describe("The active state version.") }),
    needs: only("operate"),
  }),
  "cluster.status": operation({
    summary: "Returns the state of this node",
    reply: StatusSchema,
    needs: only("observe"),
  }),
  "cluster.snapshot": operation({
    summary: "Returns a backup",
    query: SnapshotQuerySchema,
    reply: z.custom<Uint8Array>(),
    needs: only("admin"),
    stream: "bytes",
  }),
  "node.live": operation({
    summary: "Whether the process responds",
    reply: z.object({ live: z.literal(true) }),
    needs: "public",
  }),
  "node.ready": operation({
    summary: "Whether the node can serve",
    reply: z.object({
      live: z.literal(true),
      ready: z.boolean(),
      leader: z.string().nullable().describe("Id of the current leader."),
      reason: z.string().nullable().describe("Why the node is not ready."),
    }),
    needs: "public",
  }),
  "node.metrics": operation({
    summary: "Returns metrics",
    reply: z.string(),
    needs: only("observe"),
    bare: "text/plain; version=0.0.4; charset=utf-8",
  }),
  "node.openapi": operation({
    summary: "Returns this document",
    reply: z.looseObject({}).describe("An OpenAPI document."),
    needs: "public",
    bare: "application/json; charset=utf-8",
  }),
};
