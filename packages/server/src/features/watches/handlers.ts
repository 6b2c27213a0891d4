import { follow, PROGRESS_MS, type Watches } from "@dister/model/watches";
import { type OperationInput, serviceTarget, type WatchEvent, type WatchQuery } from "@dister/types/internal";
import type { Call, Handlers } from "../../dispatch/call.ts";
import { share } from "../../dispatch/json-chunks.ts";
import { Shared } from "../../dispatch/shared.ts";
import type { Reads } from "../../gateway/reads.ts";
import type { PropagationTracker } from "./propagation.ts";
import type { SubscriberCall, Subscribers } from "./subscribers.ts";

type Events = readonly WatchEvent[];

/**
 * Returns the handlers of the watch operations.
 * @param watchesOf - returns the watches for a call; their waits end with the signal.
 * @param subscribers - the list of subscribers. Absent on a client node, because the servers list its subscribers.
 */
export function watchHandlers(
  watchesOf: (call: Call, signal: AbortSignal) => Watches,
  subscribers?: Subscribers,
): Handlers<"watch"> {
  const open = ({ target, name, subscriber }: WatchQuery, call: Call): SubscriberCall | undefined =>
    name === undefined ? undefined : subscribers?.open({ target, name, subscriber }, call);
  const sharedLists = new WeakMap<Events, Shared<Events>>();
  /** Lets watches that get the same list of events share its encoded bytes. */
  const shared = (events: Events): Events | Shared<Events> => {
    const list = sharedLists.get(events) ?? share(events);
    if (list instanceof Shared) sharedLists.set(events, list.addReply());
    return list;
  };

  return {
    "watch.changes": async ({ query }, call) => {
      const subscriber = open(query, call);
      try {
        subscriber?.sent(query.from);
        // The cache of a client node trusts a token for as long as this call is open, and no change tells it of an expiry.
        const waitMs = call.waitMs > PROGRESS_MS ? Math.min(call.waitMs, call.auth.validMs()) : call.waitMs;
        const changes = await watchesOf(call, call.signal).changes(query, query.from, waitMs);
        return { ...changes, events: changes.compacted ? [] : shared(changes.events) };
      } finally {
        subscriber?.end();
      }
    },
    "watch.state": ({ query }, call) => watchesOf(call, call.signal).state(query, query.after),
    async *"watch.follow"({ query }, call) {
      const room = call.request.account.queueRoom();
      const options = { from: call.request.resumeFrom ?? query.from, room, signal: call.signal };
      const subscriber = open(query, call);
      try {
        subscriber?.sent(options.from ?? 0);
        for await (const batch of follow((signal) => watchesOf(call, signal), query, options)) {
          yield batch.logId === undefined ? batch : { ...batch, events: shared(batch.events) };
          subscriber?.sent(batch.logId ?? 0);
        }
      } finally {
        subscriber?.end();
      }
    },
  };
}

export function subscriberHandlers(parts: {
  readonly subscribers: Subscribers;
  readonly propagation: Pick<PropagationTracker, "list">;
  readonly reads: Pick<Reads, "ready">;
  readonly onAcknowledge: (query: OperationInput<"subscriber.acknowledge">["query"], call: Call) => unknown;
  readonly correctingField: () => Promise<{ isCorrecting?: true }>;
}): Handlers<"subscriber"> {
  return {
    "subscriber.list": ({ query }) => parts.propagation.list(query),
    "subscriber.acknowledge": async (input, call) => {
      const { service, name, subscriber, logId, busy, leave, named } = input.query;
      await parts.reads.ready("local");
      parts.onAcknowledge(input.query, call);
      const target = named ? ({ type: "named", name: service } as const) : serviceTarget(service);
      const query = { target, name, subscriber };
      const neededLogId = await parts.subscribers.acknowledge(query, leave ? undefined : { logId, busy }, call);
      return { logId: neededLogId, ...(await parts.correctingField()) };
    },
  };
}
