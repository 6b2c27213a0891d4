import * as z from "zod";
import { allBelow, type Permission } from "../base/permission.ts";
import { MemberSchema } from "../cluster/schemas.ts";
import { KeyRecordSchema } from "../keys/replies.ts";
import { LockViewSchema } from "../leases/replies.ts";
import { operation } from "../schema/operation.ts";
import { count, listOf, logid, next } from "../schema/reply.ts";
import { INSTANCE_MODES } from "../services/records.ts";
import { InstanceViewSchema, SettingsViewSchema } from "../services/replies.ts";
import type { WatchEvent, WatchQuery } from "./events.ts";
import { WatchQuerySchema } from "./schemas.ts";

const name = z.string();
const previous = KeyRecordSchema.nullable()
  .exactOptional()
  .describe("With `previous=1`: the record before the change.");
const cluster = z.string().describe("Id of the cluster that the log id belongs to.");
const settings = SettingsViewSchema.nullable();
const instance = InstanceViewSchema.nullable();
const record = z.any().describe("With `records=1`. Its fields can change in any version.");
const balancing = z.object({
  position: count,
  definedIndex: count,
  mode: z.enum(INSTANCE_MODES),
  status: z.literal([0, 1]),
  checked: z.boolean(),
  retained: z.boolean(),
  sinceMs: count,
  lastResortUntilMs: count.exactOptional(),
});
const EventSchema: z.ZodType<WatchEvent> = z
  .discriminatedUnion("type", [
    KeyRecordSchema.extend({ type: z.literal("put"), logid, previous }).meta({ id: "PutEvent" }),
    z.object({ type: z.enum(["delete", "expire"]), logid, key: name, previous }).meta({ id: "DeleteEvent" }),
    z
      .object({ type: z.literal("settings"), logid, name, settings, previous: settings.exactOptional() })
      .meta({ id: "SettingsEvent" }),
    z
      .object({
        type: z.literal("instance"),
        logid,
        name,
        id: name,
        instance,
        previous: instance.exactOptional(),
        balancing: balancing.exactOptional().describe("In a watch of one service: what a choice depends on."),
        expired: z
          .literal(true)
          .exactOptional()
          .describe("The instance was removed or is absent because its lease has expired."),
        lastResort: InstanceViewSchema.exactOptional().describe("A removed instance that is still the last resort."),
        time: z.string().exactOptional().describe("With `recent=1`: the time of the change."),
        output: z.string().exactOptional().describe("With `recent=1`: the output of a failing check."),
      })
      .meta({ id: "InstanceEvent" }),
    z
      .object({ type: z.literal("record"), logid, name, id: name.nullable(), record, previous: record.exactOptional() })
      .meta({ id: "RecordEvent" }),
    z.object({ type: z.literal("machine"), logid, machine: name, record }).meta({ id: "MachineEvent" }),
    z.object({ type: z.literal("lock"), logid, name, lock: LockViewSchema.nullable() }).meta({ id: "LockEvent" }),
    z.object({ type: z.literal("members"), logid, members: listOf(MemberSchema) }).meta({ id: "MembersEvent" }),
    z.object({ type: z.enum(["progress", "compacted"]), logid }).meta({ id: "PositionEvent" }),
  ])
  .meta({ id: "Event" });
const events = listOf(EventSchema);

const watches = {
  query: WatchQuerySchema,
  needs: ({ query: { target } }: { query: WatchQuery }): Permission[] => {
    if (target.type === "members") return [{ right: "observe" }];
    if (target.type === "services") return [{ right: "service:read" }];
    if (target.type === "prefix" || target.type === "locks") return allBelow("kv:read", target.name);
    return [{ right: target.type === "service" ? "service:read" : "kv:read", name: target.name }];
  },
};

/** Watches of keys, services, locks, or the members. */
export const WATCH_OPERATIONS = {
  "watch.changes": operation({
    ...watches,
    summary: "Returns the next changes",
    when: ({ wait, from }) => wait !== undefined && from !== undefined,
    reply: z.union([
      z.object({ compacted: z.literal(false), events, logid, cluster }).meta({ id: "WatchChanges" }),
      z.object({ compacted: z.literal(true), logid, cluster }).meta({ id: "WatchCompacted" }),
    ]),
    waitMs: ({ wait = 0 }) => wait,
  }),
  "watch.state": operation({
    ...watches,
    summary: "Returns a part of the current state as events",
    when: ({ wait }) => wait !== undefined,
    reply: z.object({ events, logid, next, cluster }),
  }),
  "watch.follow": operation({
    ...watches,
    summary: "Follows keys, services, locks, or the members",
    reply: z.object({ events, logid: logid.exactOptional(), cluster: cluster.exactOptional() }),
    stream: "events",
  }),
};
