/**
 * The subscription of a client node: a set of *targets*, whose *items* a server keeps current at the node, for one token. Both are
 * texts that start with their type.
 *
 * | target | its items |
 * | --- | --- |
 * | `key NAME` | `key NAME` |
 * | `service NAME` | `service NAME` |
 * | `named NAME` | each service whose name, in lower case, is this one |
 * | `node NAME` | the machine with this name in lower case, and the machines whose names end in `.NAME` |
 * | `all` | all services and machines |
 */

import { type KvRecord, LIMITS, type LogId, type ServiceInstance } from "@dister/types";
import { type PublicMachine, type ServiceRecord, SUBSCRIBER_NAME } from "@dister/types/internal";
import * as z from "zod";

export const ALL_TARGET = "all";
export type Target = `${"key" | "service" | "named" | "node"} ${string}` | typeof ALL_TARGET;
export type ItemName = `${Item["type"]} ${string}`;

/** The longest time for which a server holds a call that waits for changes, in milliseconds. */
export const SUBSCRIPTION_WAIT_MS = 120_000;
/**
 * The time limit for a reply, in milliseconds. A server keeps a subscription without calls for as long. It is long because of slow
 * networks; the heartbeat detects a lost server sooner.
 */
export const SUBSCRIPTION_REPLY_MS = 20_000;

/** Lower case can make a name twice as long. */
const NAME_CHARS_MAX = 2 * LIMITS.nameCharsMax;

const textOf = <Text extends string>(pattern: RegExp, charsMax: number) =>
  z
    .string()
    .max(charsMax + "service ".length)
    .regex(pattern) as z.ZodType as z.ZodType<Text>;
const targets = z.array(textOf<Target>(/^(?:all$|(?:key|service|named|node) )/, LIMITS.keyBytesMax));
const subscriberName = z.string().max(LIMITS.nameCharsMax).regex(SUBSCRIBER_NAME);

export const SubscriptionCallSchema = z.object({
  /** Identifies the subscription among those of its connection. */
  id: z.int(),
  /** Present in the first call. */
  open: z
    .object({
      secret: z.string().max(200).optional(),
      /** The name under which the node is listed among subscribers, and an id that is the same at every server. */
      name: subscriberName,
      subscriber: subscriberName,
      /** The targets that the node has at `logId`, and those of their items that are no targets themselves. */
      held: targets,
      items: z.array(textOf<ItemName>(/^(?:service|machine) /, NAME_CHARS_MAX)),
    })
    .optional(),
  /** The node has all changes up to this log id. Drains wait until it has reached theirs. */
  logId: z.int().min(0),
  /** Absent in a call that waits for changes. A node has at most one open call of each kind. */
  ask: z.object({ remove: targets, add: targets, minLogId: z.int().min(0) }).optional(),
});
export type SubscriptionCall = z.output<typeof SubscriptionCallSchema>;

/** The present state of an item, without secrets and writers. `record` is null if the item does not exist. */
export type Item =
  | { readonly type: "key"; readonly name: string; readonly record: KvRecord | null }
  | { readonly type: "machine"; readonly name: string; readonly record: PublicMachine | null }
  | ServiceItem;

export interface ServiceItem {
  readonly type: "service";
  readonly name: string;
  readonly record: ServiceRecord | null;
  /** If false, the instances that are not named have not changed. */
  readonly isWhole: boolean;
  readonly instances: readonly (readonly [id: string, instance: ServiceInstance | null])[];
}

export interface SubscriptionReply {
  /** Counts the replies of a subscription from 1. They must be applied in this order. */
  readonly number: number;
  /**
   * Null if further items of the same *update* follow. Otherwise, the replies so far have all items as they are at this log id, for all
   * targets that the set had at the first reply of the update.
   */
  readonly logId: LogId | null;
  /** The targets that the server has left out or dropped, because of the token's rights or of its account. */
  readonly refused: readonly (readonly [target: Target, reason: string])[];
  readonly items: readonly Item[];
}

/** Splits a target or the name of an item. */
export function parseName<Text extends Target | ItemName>(
  text: Text,
): { readonly type: Text extends `${infer Type} ${string}` ? Type : Text; readonly name: string };
export function parseName(text: string): { readonly type: string; readonly name: string } {
  const space = text.indexOf(" ");
  return space < 0 ? { type: text, name: "" } : { type: text.slice(0, space), name: text.slice(space + 1) };
}

/** Returns every target that an item belongs to. */
export function targetsOf(item: ItemName): Target[] {
  const { type, name } = parseName(item);
  if (type === "key") return [`key ${name}`];
  if (type === "service") return [`service ${name}`, `named ${name.toLowerCase()}`, ALL_TARGET];
  const targets: Target[] = [`node ${name}`];
  for (let dot = name.indexOf("."); dot >= 0; dot = name.indexOf(".", dot + 1))
    targets.push(`node ${name.slice(dot + 1)}`);
  return [...targets, ALL_TARGET];
}
