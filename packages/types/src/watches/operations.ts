import * as z from "zod";
import { allBelow, type Permission } from "../base/permission.ts";
import { MemberSchema } from "../cluster/schemas.ts";
import { KeyRecordSchema } from "../keys/replies.ts";
import { LockViewSchema } from "../leases/replies.ts";
import { operation } from "../schema/operation.ts";
import { count, internal, listOf, logId, next } from "../schema/reply.ts";
import { HEALTH_STATES, INSTANCE_MODES, MACHINE_CHECK_RESULTS } from "../services/records.ts";
import { InstanceViewSchema, SettingsViewSchema } from "../services/replies.ts";
import type { WatchEvent, WatchQuery } from "./events.ts";
import { ChangesQuerySchema, FollowQuerySchema, StateQuerySchema } from "./schemas.ts";

const name = z.string();
const previous = KeyRecordSchema.nullable().exactOptional().describe("With `previous`: the record before the change.");
const cluster = z.string().describe("Id of the cluster that the log id belongs to.");
const settings = SettingsViewSchema.nullable();
const instance = InstanceViewSchema.nullable();
const record = z.any().describe("With `records`. Its fields can change in any version.");
const balancing = z.object({
  position: count,
  definedIndex: count,
  mode: z.enum(INSTANCE_MODES),
  health: z.enum(HEALTH_STATES),
  machineChecks: z.enum(MACHINE_CHECK_RESULTS).exactOptional(),
  sinceMs: count,
});
const EventSchema: z.ZodType<WatchEvent> = z
  .discriminatedUnion("type", [
    KeyRecordSchema.extend({ type: z.literal("put"), logId, previous }).meta({
      id: "PutEvent",
      description: "A key was written.",
    }),
    z
      .object({ type: z.enum(["delete", "expire"]), logId, key: name, previous })
      .meta({ id: "DeleteEvent", description: "A key was deleted. With `expire`, its lease has expired." }),
    z.object({ type: z.literal("settings"), logId, name, settings, previous: settings.exactOptional() }).meta({
      id: "SettingsEvent",
      description: "A service is new, has other settings, or was deleted. After a deletion, `settings` is null.",
    }),
    z
      .object({
        type: z.literal("instance"),
        logId,
        name,
        id: name,
        instance,
        previous: instance.exactOptional(),
        balancing: internal(balancing.exactOptional(), "In a watch of one service: what a choice depends on."),
        expired: z
          .literal(true)
          .exactOptional()
          .describe("The instance was removed or is absent because its lease has expired."),
        lastResort: InstanceViewSchema.exactOptional().describe(
          "A removed instance that is still the last resort. Another event without this field ends that.",
        ),
        time: z.string().exactOptional().describe("With `recent`: the time of the change."),
        output: z.string().exactOptional().describe("With `recent`: the output of a failing check."),
      })
      .meta({
        id: "InstanceEvent",
        description: "An instance of the service `name` has changed. After a removal, `instance` is null.",
      }),
    internal(
      z.object({
        type: z.literal("record"),
        logId,
        name,
        id: name.nullable(),
        record,
        previous: record.exactOptional(),
      }),
      "With `records`, which client nodes use, it replaces the events `settings` and `instance`. `id` is null for the service itself.",
    ).meta({ id: "RecordEvent" }),
    internal(
      z.object({ type: z.literal("machine"), logId, machine: name, record }),
      "With `records`, in a watch of all services or of a name: a machine has changed.",
    ).meta({ id: "MachineEvent" }),
    z.object({ type: z.literal("lock"), logId, name, lock: LockViewSchema.nullable() }).meta({
      id: "LockEvent",
      description:
        "A lock has changed; `lock` is null if it is free. A state of more than 500 locks can lack those that change while it is sent, whose changes follow.",
    }),
    z
      .object({ type: z.literal("members"), logId, members: listOf(MemberSchema) })
      .meta({ id: "MembersEvent", description: "Lists all members." }),
    z.object({ type: z.enum(["progress", "compacted"]), logId }).meta({
      id: "PositionEvent",
      description:
        "`progress` comes at least every 10 seconds: all changes up to `logId` were sent. After `compacted`, changes may be missing: discard what you have. The current state follows, and then `progress`.",
    }),
  ])
  .meta({ id: "Event" });
const events = listOf(EventSchema);

const watches = {
  rights: "`kv:read` for keys and locks, `service:read` for services, `observe` for the members",
  needs: ({ query: { target } }: { query: WatchQuery }): Permission[] => {
    if (target.type === "members") return [{ right: "observe" }];
    if (target.type === "services" || target.type === "named") return [{ right: "service:read" }];
    if (target.type === "prefix" || target.type === "locks") return allBelow("kv:read", target.name);
    return [{ right: target.type === "service" ? "service:read" : "kv:read", name: target.name }];
  },
};

/** Watches of keys, services, locks, or the members. */
export const WATCH_OPERATIONS = {
  "watch.changes": operation({
    ...watches,
    summary: "Waits for the next changes",
    query: ChangesQuerySchema,
    reply: z.object({
      compacted: z.boolean().describe("Changes are missing, and `events` is empty. Read the state again."),
      events,
      logId,
      cluster,
    }),
    waitMs: ({ waitMs }) => waitMs,
  }),
  "watch.state": operation({
    ...watches,
    summary: "Returns a page of the current state as events",
    query: StateQuerySchema,
    reply: z.object({ events, logId, next, cluster }),
  }),
  "watch.follow": operation({
    ...watches,
    summary: "Follows keys, services, locks, or the members",
    query: FollowQuerySchema,
    reply: z.object({ events, logId: logId.exactOptional(), cluster: cluster.exactOptional() }),
    stream: "events",
  }),
};
