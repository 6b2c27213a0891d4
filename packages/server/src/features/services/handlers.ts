import type { Handlers } from "../../dispatch/call.ts";
import type { MemberWatches } from "../watches/member-watches.ts";
import type { PropagationTracker } from "../watches/propagation.ts";
import { type BalanceParts, balanceHandlers } from "./balance-handlers.ts";
import { serviceReadHandlers } from "./read-handlers.ts";
import { withAllowedReports } from "./report-rights.ts";

interface ServiceParts extends BalanceParts {
  readonly watches: Pick<MemberWatches, "beforeRead">;
  readonly propagation: Pick<PropagationTracker, "waitUntilAcknowledged">;
}

export function serviceHandlers(parts: ServiceParts): Handlers<"service" | "instance" | "balance"> {
  return {
    ...serviceReadHandlers(parts.reads, parts.watches),
    ...balanceHandlers(parts),
    "service.set": ({ body }, call) =>
      call.writeAndReply({ type: "serviceSet", services: withAllowedReports(body, call.auth.confirm().rules) }),
    "service.delete": ({ body }, call) => call.writeAndReply({ type: "serviceDelete", names: body }),
    "instance.set": ({ query, body }, call) =>
      call.writeAndReply({
        type: "instanceSet",
        services: withAllowedReports(body, call.auth.confirm().rules),
        ...query,
      }),
    "instance.delete": ({ body }, call) =>
      call.writeAndReply({ type: "instanceDelete", instances: body.map(({ name, id }) => ({ service: name, id })) }),
    "instance.setMode": async ({ query, body }, call) => {
      const changes = body.map(({ name, ...change }) => ({ service: name, ...change }));
      const written = await call.writeAndReply({ type: "instanceMode", changes });
      if (call.waitMs === 0) return written;
      const options = { waitMs: call.waitMs, minWaitMs: query.minWait, signal: call.signal };
      const propagation = await parts.propagation.waitUntilAcknowledged({ logId: written.logid, changes }, options);
      return { ...written, propagation };
    },
  };
}
