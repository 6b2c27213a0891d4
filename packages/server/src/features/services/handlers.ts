import { type OperationReply, type ServiceConfig, type StateReader, withoutLoopback } from "@dister/types/internal";
import type { Call, Handlers } from "../../dispatch/call.ts";
import type { MemberWatches } from "../watches/member-watches.ts";
import type { ModeChanges, PropagationTracker } from "../watches/propagation.ts";
import { type BalanceParts, balanceHandlers } from "./balance-handlers.ts";
import { serviceReadHandlers } from "./read-handlers.ts";

interface ServiceParts extends BalanceParts {
  readonly state: StateReader;
  readonly watches: Pick<MemberWatches, "beforeRead">;
  readonly propagation: Pick<PropagationTracker, "waitUntilAcknowledged">;
}

export function serviceHandlers(parts: ServiceParts): Handlers<"service" | "instance" | "balance"> {
  const permitted = (services: readonly ServiceConfig[], { auth }: Call) =>
    auth.confirm().allows({ right: "checks" }, parts.state) ? services : services.map(withoutLoopback);
  return {
    ...serviceReadHandlers(parts.reads, parts.watches),
    ...balanceHandlers(parts),
    "service.set": ({ body }, call) => call.writeAndReply({ type: "serviceSet", services: permitted(body, call) }),
    "service.delete": ({ body }, call) => call.writeAndReply({ type: "serviceDelete", names: body }),
    "instance.set": ({ query, body }, call) =>
      call.writeAndReply({ type: "instanceSet", services: permitted(body, call), ...query }),
    "instance.delete": ({ body }, call) =>
      call.writeAndReply({ type: "instanceDelete", instances: body.map(({ name, id }) => ({ service: name, id })) }),
    "instance.setMode": async ({ query, body }, call) => {
      const changes = body.map(({ name, ...change }) => ({ service: name, ...change }));
      const written = await call.writeAndReply({ type: "instanceMode", changes });
      return withPropagation(parts.propagation, call, { written, changes, minWaitMs: query.minWait });
    },
  };
}

type ModeReply = OperationReply<"instance.setMode">;

/**
 * Returns the reply to a change of instance modes, such as a drain. If the request asks for it, first waits until all nodes and
 * the subscribers of the service have acknowledged the change.
 */
export async function withPropagation(
  tracker: ServiceParts["propagation"],
  { waitMs, signal }: Call,
  { written, changes, minWaitMs }: { written: ModeReply; changes: ModeChanges["changes"]; minWaitMs: number },
): Promise<ModeReply> {
  if (waitMs === 0) return written;
  const options = { waitMs, minWaitMs, signal };
  return { ...written, propagation: await tracker.waitUntilAcknowledged({ logId: written.logid, changes }, options) };
}
