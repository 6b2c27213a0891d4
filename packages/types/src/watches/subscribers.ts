import * as z from "zod";
import { LIMITS } from "../base/limits.ts";
import { each } from "../base/permission.ts";
import { operation } from "../schema/operation.ts";
import { booleanText, integerText, waitText } from "../schema/query.ts";
import { count, internal, listOf, logId } from "../schema/reply.ts";
import type { SubscriberList } from "./events.ts";
import { subscriberId, subscriberName } from "./schemas.ts";

const service = z.string().min(1).max(LIMITS.nameCharsMax).describe("Name of the service.");

const SubscriberListSchema: z.ZodType<SubscriberList> = z.object({
  subscribers: listOf(
    z.object({
      name: z.string(),
      token: z.string().nullable().describe("Name of its token; null in a cluster without tokens."),
      address: z.string(),
      node: z.string().describe("Name of the member that it uses."),
      connected: z.boolean().describe("False for a few seconds after its last call."),
      acknowledges: z.boolean().describe("True if drains wait for it."),
      behind: count.describe("Log entries from its position to the last change."),
    }),
  ),
  omitted: count.describe("Number of further subscribers."),
  unreachable: listOf(z.string()).describe("Members whose subscribers are missing."),
});

/**
 * The API operations that list the subscribers of a key or a service, and with which subscribers acknowledge that they have
 * stopped using a drained instance.
 */
export const SUBSCRIBER_OPERATIONS = {
  "subscriber.list": operation({
    summary: "Returns the subscribers of a key or a service",
    query: z
      .strictObject({
        key: z.string().min(1).max(LIMITS.keyBytesMax).optional().describe("A key."),
        service: service.optional(),
      })
      .transform(({ key, service }, context) => {
        if (key !== undefined && service === undefined) return { type: "key", name: key } as const;
        if (key === undefined && service !== undefined) return { type: "service", name: service } as const;
        context.addIssue("exactly one of key, service");
        return z.NEVER;
      }),
    reply: SubscriberListSchema,
    rights: "`kv:read` for the key, or `service:read` for the service",
    needs: ({ query }) => each(query.type === "key" ? "kv:read" : "service:read", [query.name]),
  }),
  "subscriber.acknowledge": operation({
    summary: "Reports the position of a caller of a service, and waits until a drain needs a later one",
    query: z.strictObject({
      service: service.describe("Name of the service; `*`: all services."),
      name: subscriberName,
      subscriber: subscriberId,
      logId: integerText(0).describe("The caller chooses by the state at this log id."),
      busy: z
        .string()
        .max(LIMITS.instanceIdCharsMax)
        .default("")
        .describe("Ids of the instances out of use to which it still has requests, separated by commas; `*`: any."),
      waitMs: waitText.default(0).describe("Milliseconds to wait."),
      named: internal(booleanText, "The caller follows `service` with the parameter `named`, as client nodes do."),
      leave: booleanText.describe("Drains no longer wait for this caller."),
    }),
    reply: z.object({
      logId: logId.describe("The caller has every change of the service from this log id on."),
      isCorrecting: z
        .literal(true)
        .exactOptional()
        .describe("Present while the node corrects its answers in an outage."),
    }),
    rights: "`service:read` for the service",
    needs: ({ query }) => each("service:read", [query.service === "*" || query.named ? "" : query.service]),
    waitMs: ({ waitMs }) => waitMs,
  }),
};
