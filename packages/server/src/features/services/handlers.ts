import type { ServiceSpec, StateReader } from "@dister/types";
import { type OperationInput, type OperationReply, withoutLoopback } from "@dister/types/internal";
import type { MemberState } from "../../cluster/member-state.ts";
import type { Call, Handlers } from "../../dispatch/call.ts";
import type { Writes } from "../../dispatch/writes.ts";
import type { Gateway } from "../../gateway/gateway.ts";
import type { MemberWatches } from "../watches/member-watches.ts";
import type { ModeChanges, PropagationTracker } from "../watches/propagation.ts";
import { type BalanceParts, balanceHandlers } from "./balance-handlers.ts";
import { serviceReadHandlers } from "./read-handlers.ts";
import { assertResumable } from "./resume.ts";

interface ServiceParts extends BalanceParts {
  readonly state: StateReader;
  readonly writes: Writes;
  readonly member: MemberState<{ readonly gateway: Pick<Gateway, "readBarrier"> }>;
  readonly watches: Pick<MemberWatches, "beforeRead">;
  readonly propagation: Pick<PropagationTracker, "waitUntilAcknowledged">;
}

export function serviceHandlers(parts: ServiceParts): Handlers<"service" | "instance" | "balance"> {
  const { writes } = parts;
  const permitted = (services: readonly ServiceSpec[], { auth }: Call) =>
    auth.confirm().allows({ right: "checks" }, parts.state) ? services : services.map(withoutLoopback);
  const register = ({ query, body }: OperationInput<"service.set"> | OperationInput<"service.setMany">, call: Call) =>
    writes.writeAndReply({ type: query.replace ? "serviceSet" : "instanceSet", services: permitted(body, call) }, call);
  return {
    ...serviceReadHandlers(parts.reads, parts.watches),
    ...balanceHandlers(parts),
    "service.set": register,
    "service.setMany": register,
    "service.delete": ({ query }, call) => writes.writeAndReply({ type: "serviceDelete", names: query.name }, call),
    "instance.set": ({ query: { ifLease }, body }, call) =>
      writes.writeAndReply({ type: "instanceSet", services: permitted(body, call), ifLease }, call),
    "instance.delete": ({ query }, call) =>
      writes.writeAndReply(
        { type: "instanceDelete", instances: query.id.map((id) => ({ service: query.name, id })) },
        call,
      ),
    "instance.deleteMany": ({ body }, call) =>
      writes.writeAndReply(
        { type: "instanceDelete", instances: body.map(({ name, id }) => ({ service: name, id })) },
        call,
      ),
    "instance.setMode": async ({ query, body }, call) => {
      if (body.mode === "active" && body.lease === undefined) {
        await parts.member.services.gateway.readBarrier();
        for (const id of query.id) assertResumable(parts.state, query.name, id);
      }
      const changes = query.id.map((id) => ({ service: query.name, id, ...body }));
      const written = await writes.writeAndReply({ type: "instanceMode", changes }, call);
      return withPropagation(parts.propagation, call, { written, changes, minWaitMs: query.minWaitMs });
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
  return { ...written, propagation: await tracker.waitUntilAcknowledged({ logId: written.logId, changes }, options) };
}
