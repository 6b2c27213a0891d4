import { follow, type Watches } from "@dister/model";
import type { Call, Handlers } from "../../dispatch/call.ts";

/** @param watchesOf - returns the watches for a call; their waits end with its signal. */
export function watchHandlers(watchesOf: (call: Call) => Watches): Handlers<"watch"> {
  return {
    "watch.changes": ({ query }, call) => watchesOf(call).changes(query, query.from ?? 0, call.waitMs),
    "watch.state": ({ query }, call) => watchesOf(call).state(query, query.after),
    "watch.follow": ({ query }, call) => follow(watchesOf(call), query, call.request.resumeFrom ?? query.from),
  };
}
