import * as z from "zod";
import { isHexId } from "../base/ids.ts";
import { LIMITS } from "../base/limits.ts";
import { integerText, waitText } from "../schema/query.ts";
import { SUBSCRIBER_NAME, serviceTarget, type WatchTarget } from "./events.ts";

const label = z.string().max(LIMITS.nameCharsMax).regex(SUBSCRIBER_NAME, { error: "printable ASCII without spaces" });
export const subscriberName = label.describe("Lists the caller as a subscriber with this name.");
export const subscriberId = label.describe("With `name`: an id that is unique among the subscribers of the token.");

/** Query of `GET /watch`. */
export const WatchQuerySchema = z
  .strictObject({
    k: z.string().min(1).optional().describe("Follows a key."),
    prefix: z.string().optional().describe("Follows all keys with this prefix."),
    service: z.string().min(1).optional().describe("Follows a service; `*`: all services."),
    lock: z.string().min(1).optional().describe("Follows a lock."),
    locks: z.string().optional().describe("Follows all locks with this prefix."),
    members: z.literal("1").optional().describe("1: follows the members of the cluster."),
    from: integerText(0).optional().describe("Only changes after this log id; default: first the current state."),
    cluster: z
      .string()
      .refine(isHexId, "a cluster id")
      .optional()
      .describe("With `from`: the cluster that gave this log id. Any other cluster answers `compacted`."),
    previous: z
      .literal("1")
      .optional()
      .describe("1: includes the value before each change of a key, service, or instance."),
    records: z.literal("1").optional().describe("1, with `service`: the stored records, for client nodes."),
    recent: z
      .literal("1")
      .optional()
      .describe("1, with `from`: skips all but the newest changes; never `compacted` for age."),
    wait: waitText
      .optional()
      .describe("Returns the next changes as JSON instead of a stream, after at most this many milliseconds."),
    after: z.string().optional().describe("With `wait`, without `from`: continues the state after `next`."),
    name: subscriberName.optional(),
    subscriber: subscriberId.optional(),
  })
  .transform(({ k, prefix, service, lock, locks, members, previous, records, recent, ...rest }, context) => {
    const targets: WatchTarget[] = [
      ...(k === undefined ? [] : [{ type: "key", name: k } as const]),
      ...(prefix === undefined ? [] : [{ type: "prefix", name: prefix } as const]),
      ...(service === undefined ? [] : [serviceTarget(service)]),
      ...(lock === undefined ? [] : [{ type: "lock", name: lock } as const]),
      ...(locks === undefined ? [] : [{ type: "locks", name: locks } as const]),
      ...(members === undefined ? [] : [{ type: "members" } as const]),
    ];
    if (targets.length !== 1) {
      context.addIssue("exactly one of k, prefix, service, lock, locks, members");
      return z.NEVER;
    }
    const flags = {
      previous: previous !== undefined,
      ...(records && { records: true }),
      recent: recent !== undefined,
    };
    return { target: targets[0]!, ...flags, ...rest };
  });
