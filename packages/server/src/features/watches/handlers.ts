import { follow, type Watches } from "@dister/model";
import type { WatchEvent } from "@dister/types";
import type { Call, Handlers } from "../../dispatch/call.ts";
import { share } from "../../dispatch/json-chunks.ts";
import { Shared } from "../../dispatch/shared.ts";

type Events = readonly WatchEvent[];

/** @param watchesOf - returns the watches for a call; their waits end with the signal. */
export function watchHandlers(watchesOf: (call: Call, signal: AbortSignal) => Watches): Handlers<"watch"> {
  const sharedLists = new WeakMap<Events, Shared<Events>>();
  /** Watches that get the same list send the same bytes. */
  const shared = (events: Events): Events | Shared<Events> => {
    const list = sharedLists.get(events) ?? share(events);
    if (list instanceof Shared) sharedLists.set(events, list.addReply());
    return list;
  };

  return {
    "watch.changes": async ({ query }, call) => {
      const changes = await watchesOf(call, call.signal).changes(query, query.from ?? 0, call.waitMs);
      return changes.compacted ? changes : { ...changes, events: shared(changes.events) };
    },
    "watch.state": ({ query }, call) => watchesOf(call, call.signal).state(query, query.after),
    async *"watch.follow"({ query }, call) {
      const room = call.request.account.queueRoom();
      const options = { from: call.request.resumeFrom ?? query.from, room, signal: call.signal };
      for await (const batch of follow((signal) => watchesOf(call, signal), query, options))
        yield batch.logid === undefined ? batch : { ...batch, events: shared(batch.events) };
    },
  };
}
