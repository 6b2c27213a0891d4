import * as z from "zod";
import { isHexId } from "../base/ids.ts";
import { LIMITS } from "../base/limits.ts";
import { after, booleanText, integerText, waitText } from "../schema/query.ts";
import { internal } from "../schema/reply.ts";
import { SUBSCRIBER_NAME, serviceTarget, type WatchTarget } from "./events.ts";

const label = z.string().max(LIMITS.nameCharsMax).regex(SUBSCRIBER_NAME, { error: "printable ASCII without spaces" });
export const subscriberName = label.describe("Lists the caller as a subscriber with this name.");
export const subscriberId = label.describe("With `name`: an id that is unique among the subscribers of the token.");

const WatchedSchema = z.strictObject({
  key: z.string().min(1).optional().describe("Follows a key."),
  prefix: z.string().optional().describe("Follows all keys with this prefix."),
  service: z.string().min(1).optional().describe("Follows a service; `*`: all services."),
  named: internal(z.string().min(1).optional(), "Follows the services and the machine with a name, for client nodes."),
  lock: z.string().min(1).optional().describe("Follows a lock."),
  locks: z.string().optional().describe("Follows all locks with this prefix."),
  members: booleanText.describe("Follows the members of the cluster."),
  cluster: z
    .string()
    .refine(isHexId, "a cluster id")
    .optional()
    .describe("With `from`: the cluster that gave this log id. Any other cluster answers `compacted`."),
  previous: booleanText.describe("Includes the value before each change of a key, service, or instance."),
  records: internal(booleanText, "With `service`: the stored records, for client nodes."),
  recent: booleanText.describe("With `from`: skips all but the newest changes; never `compacted` for age."),
  name: subscriberName.optional(),
  subscriber: subscriberId.optional(),
});

export const FollowQuerySchema = WatchedSchema.extend({
  from: integerText(0).optional().describe("Only changes after this log id; default: first the current state."),
}).transform(withTarget);

export const StateQuerySchema = WatchedSchema.extend({ after }).transform(withTarget);

export const ChangesQuerySchema = WatchedSchema.extend({
  from: integerText(0).describe("Only changes after this log id."),
  waitMs: waitText.default(60_000).describe("Milliseconds to wait for a change; default: 60,000."),
}).transform(withTarget);

function withTarget<Query extends z.output<typeof WatchedSchema>>(query: Query, context: z.RefinementCtx) {
  const { key, prefix, service, named, lock, locks, members, ...options } = query;
  const { previous = false, records, recent = false, ...rest } = options;
  const targets: WatchTarget[] = [
    ...(key === undefined ? [] : [{ type: "key", name: key } as const]),
    ...(prefix === undefined ? [] : [{ type: "prefix", name: prefix } as const]),
    ...(service === undefined ? [] : [serviceTarget(service)]),
    ...(named === undefined ? [] : [{ type: "named", name: named } as const]),
    ...(lock === undefined ? [] : [{ type: "lock", name: lock } as const]),
    ...(locks === undefined ? [] : [{ type: "locks", name: locks } as const]),
    ...(members ? [{ type: "members" } as const] : []),
  ];
  if (targets.length === 1) return { target: targets[0]!, previous, ...(records && { records }), recent, ...rest };
  context.addIssue("exactly one of key, prefix, service, lock, locks, members");
  return z.NEVER;
}
