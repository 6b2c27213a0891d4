import * as z from "zod";
import { ERRORS, type ErrorCode } from "../base/errors.ts";
import { NodeInfoSchema } from "../cluster/schemas.ts";
import { ServiceNodeSchema } from "../services/instance-schema.ts";
import { ServiceConfigSchema } from "../services/service-schema.ts";

const count = z.int().min(0);
const logid = count.describe("Log id of the state or the write.");
const next = z.string().nullable().describe("The next page starts `after` this name; null on the last one.");

const ReplySchema = z
  .object({
    result: z.literal(1),
    message: z.literal("ok"),
    cached: z.literal(true).optional().describe("From the cache of a client node."),
    stale: z
      .literal(true)
      .optional()
      .describe("From a node without a leader or server: recent changes can be missing."),
    ageMs: count.optional().describe("With `cached` or `stale`: milliseconds since the data was last confirmed."),
    logid: logid.optional(),
    encoding: z.literal("base64").optional().describe("The value is bytes in base64."),
    protected: z.literal(true).optional().describe("Critical instances remain in use during a mass failure."),
  })
  .meta({ id: "Reply" });

/** A successful reply with its data. */
const replyOf = (data: z.ZodType) => z.intersection(ReplySchema, z.object({ data }));

/** A reply with an error. */
export const ErrorReplySchema = z.object({
  result: z.literal(0),
  message: z.string(),
  data: z.unknown().describe("Null, except for `/health`."),
  code: z.enum(Object.keys(ERRORS) as ErrorCode[]),
});

const KeyRecordSchema = z
  .object({
    key: z.string(),
    value: z.string(),
    encoding: z.literal("base64").optional().describe("The value is bytes in base64."),
    lease: count.optional().describe("Lease that deletes or releases the key when it ends."),
    flags: z.string().optional().describe("A number from 1 to 2^64 - 1."),
    lockIndex: count.optional().describe("How often sessions of the Consul API have acquired the key."),
    owner: z.string().optional().describe("Name of the first token that wrote the key."),
    author: z.string().optional().describe("Name of the token that wrote this version."),
    createIndex: count,
    modifyIndex: count,
    version: count.describe("Number of writes since the key was created."),
  })
  .meta({ id: "KeyRecord" });
const KeyVersionSchema = KeyRecordSchema.extend({
  untilIndex: count.describe("Log entry that replaced or deleted this version."),
  until: z.string().describe("Time of that."),
});
const KeyItemSchema = KeyRecordSchema.partial({ createIndex: true, modifyIndex: true, version: true });

const WrittenSchema = z.object({
  logid,
  changed: count.describe("Number of changed keys, services, or instances."),
  lease: count.optional().describe("With `ttl`: id of the new lease."),
});

const LeaseSchema = z
  .object({
    id: count,
    ttl: count.describe("Milliseconds; 0 for a session of the Consul API without a TTL."),
    owner: z.string().optional().describe("Name of the token that created it."),
  })
  .meta({ id: "Lease" });
const token = count.describe("Fencing token, higher than that of every earlier holder.");
const LockSchema = z
  .object({
    name: z.string(),
    holder: z.object({ lease: count, token, value: z.string() }).nullable(),
    waiting: count.describe("Number of leases that wait for the lock."),
  })
  .meta({ id: "Lock" });

const name = z.string();
const previous = KeyRecordSchema.nullable().optional().describe("With `previous=1`: the record before the change.");
const MemberSchema = z.object({ id: name, name, role: count, voter: z.boolean(), stateVersion: count.optional() });
const service = ServiceConfigSchema.nullable();
const instance = ServiceNodeSchema.nullable();
const EventSchema = z
  .discriminatedUnion("type", [
    KeyRecordSchema.extend({ type: z.literal("put"), logid, previous }),
    z.object({ type: z.enum(["delete", "expire"]), logid, key: name, previous }),
    z.object({ type: z.literal("service"), logid, name, service, previous: service.optional() }),
    z.object({ type: z.literal("instance"), logid, name, id: name, instance, previous: instance.optional() }),
    z.object({ type: z.literal("lock"), logid, name, lock: LockSchema.nullable() }),
    z.object({ type: z.literal("members"), logid, members: z.array(MemberSchema) }),
    z.object({ type: z.enum(["progress", "compacted"]), logid }),
  ])
  .meta({ id: "Event" });

const NodeSchema = NodeInfoSchema.extend({
  voter: z.boolean(),
  lag: count.nullable().describe("Log entries that it has not stored yet."),
  silentMs: z.number().nullable().describe("Milliseconds since its last message."),
  mark: z.enum(["damaged", "lost data"]).nullable().describe("Damage of its log."),
}).meta({ id: "Node" });

const state = z.enum(["passing", "warning", "critical", "unknown", "draining", "maintenance"]);
const since = z.string().optional().describe("Time of the last status change by checks.");
const ObserverSchema = z.object({
  ...{ node: name, state, output: z.string(), checks: count },
  latencyMs: z.number().nullable(),
});
const InstanceChecksSchema = z.object({
  ...{ id: name, state, since, status: count, retained: z.boolean() },
  observers: z.array(ObserverSchema),
  checks: z.array(z.object({ id: name, type: name, state, observers: z.array(ObserverSchema) })).optional(),
});

const CandidateSchema = z.object({
  ...{ id: name, host: name.nullable(), port: count.nullable(), weight: z.number(), effectiveWeight: z.number() },
  excluded: z.string().nullable().describe("Why it cannot be chosen."),
  chosen: count.nullable().describe("Its position among the chosen instances, from 1."),
  summary: z.string(),
});
const ExplanationSchema = z.object({
  policy: z.string(),
  chosen: z.array(ServiceNodeSchema),
  candidates: z.array(CandidateSchema),
  totalWeight: z.number(),
  draws: z.array(z.string()),
});

const rules = z.array(z.string());
const AuditSchema = z.object({
  time: z.string(),
  token: name.nullable(),
  address: z.string(),
  call: z.string(),
  names: z.array(z.string()),
  omitted: count.describe("Number of names that are not in `names`."),
  outcome: z.string().describe("`ok`, or the code of the error."),
});
const TokenSchema = z.object({ id: name, name, rules, roles: z.array(name), expires: name.nullable() });

/**
 * Replies of the HTTP API, for its OpenAPI document. New versions can add fields. The tests validate the replies of real
 * nodes.
 */
export const REPLIES = {
  nothing: replyOf(z.null()),
  key: replyOf(z.union([z.string(), KeyRecordSchema])),
  keys: replyOf(
    z.union([
      z.string(),
      KeyRecordSchema,
      z.object({ current: KeyRecordSchema.nullable(), versions: z.array(KeyVersionSchema) }),
      z.object({ items: z.array(KeyItemSchema), folders: z.array(z.string()).optional(), next }),
      z.record(z.string(), z.string()),
    ]),
  ),
  written: replyOf(WrittenSchema),
  txn: replyOf(
    WrittenSchema.extend({
      succeeded: z.boolean().describe("All comparisons were true."),
      results: z.array(KeyRecordSchema.nullable()).describe("Records of the `get` operations; null for missing keys."),
    }),
  ),
  newLease: replyOf(LeaseSchema.extend({ logid })),
  renewed: replyOf(z.array(LeaseSchema)),
  leases: replyOf(z.union([LeaseSchema, z.array(LeaseSchema)])),
  acquired: replyOf(z.object({ name, lease: count, token, logid })),
  locks: replyOf(z.union([LockSchema, z.array(LockSchema)])),
  events: replyOf(
    z.object({ events: z.array(EventSchema), logid, next: next.optional(), compacted: z.boolean().optional() }),
  ),
  services: z.union([
    replyOf(
      z.union([
        ServiceConfigSchema,
        z.object({ items: z.array(ServiceConfigSchema), next }),
        z.record(z.string(), ServiceConfigSchema),
      ]),
    ),
    z
      .array(z.object({ targets: z.array(z.string()), labels: z.record(z.string(), z.string()) }))
      .describe("With `format=prometheus-sd`."),
  ]),
  modes: replyOf(
    WrittenSchema.extend({
      propagation: z.object({ acknowledged: count, pending: z.array(z.string()) }).optional(),
    }),
  ),
  reported: replyOf(z.object({ taken: count.describe("Number of reports.") })),
  checks: replyOf(
    z.object({ name, type: name.optional(), protected: z.boolean(), instances: z.array(InstanceChecksSchema) }),
  ),
  balance: replyOf(z.union([ServiceNodeSchema, z.array(ServiceNodeSchema), ExplanationSchema])),
  nodes: replyOf(z.array(NodeSchema)),
  tokens: replyOf(z.array(TokenSchema)),
  newToken: replyOf(TokenSchema.extend({ secret: z.string().describe("The token itself; only in this reply.") })),
  caller: replyOf(z.object({ id: name.nullable(), name, rules: rules.describe("Including those of its roles.") })),
  audit: replyOf(z.array(AuditSchema)),
  roles: replyOf(z.array(z.object({ name, rules }))),
  live: replyOf(z.object({ live: z.literal(true) })),
  health: replyOf(
    z.object({ live: z.literal(true), ready: z.boolean(), leader: name.nullable(), reason: name.nullable() }),
  ),
  status: replyOf(z.looseObject({}).describe("For people; new versions can change it.")),
  transfer: replyOf(z.object({ to: name.describe("Id of the next leader.") })),
  document: z.looseObject({}).describe("An OpenAPI document."),
};
