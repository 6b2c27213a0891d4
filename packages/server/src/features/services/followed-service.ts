import type { OperationInput } from "@dister/types/internal";
import type { Call } from "../../dispatch/call.ts";
import type { BalanceParts } from "./balance-handlers.ts";

/**
 * Counts an acknowledgment of the library as a question for its service, so that this node can correct the service in an outage.
 * The library chooses from a watch, and asks nothing else until then. A client node thereby also gets the service into the cache of
 * the caller's token, which it could not do without a server. Never rejects.
 */
export async function noteFollowedService(
  { reads, corrections }: Pick<BalanceParts, "reads" | "corrections">,
  { service, named, leave }: OperationInput<"subscriber.acknowledge">["query"],
  call: Call,
): Promise<void> {
  if (service === "*" || named || leave) return;
  const answer = await reads.service(service, "local", call).catch(() => undefined);
  if (answer?.value !== undefined) corrections.corrected(answer.value);
}
