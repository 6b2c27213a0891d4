// Stores the metadata that an agent has sent for its machine.

import { isDeepStrictEqual } from "node:util";
import { zoneOfMachine } from "@dister/model/services";
import { ZONES_VERSION } from "@dister/store/internal";
import { isDisterError, type Member, type Membership } from "@dister/types";
import { type Machine, stateVersionOf } from "@dister/types/internal";
import type { HostNetwork } from "../../cluster/discovery/host-network.ts";
import type { WriteSource, Writes } from "../../dispatch/writes.ts";
import type { MetaOutcome, SentMeta } from "../../peers/agent-messages.ts";
import { resolvedMachine } from "./member-machine.ts";
import { isRefusal } from "./service-directory.ts";

export interface AgentMetaParts {
  readonly membership: () => Membership;
  readonly network: Pick<HostNetwork, "lookup">;
  readonly writes: Writes;
}

interface Sender {
  readonly machine: Machine;
  /** Undefined for a client node. */
  readonly member: Member | undefined;
  /** The addresses of the machine's network interfaces. */
  readonly addresses: readonly string[];
  readonly writer: WriteSource | undefined;
}

export function takesAgentMeta({ membership }: AgentMetaParts): boolean {
  return stateVersionOf(membership()) >= ZONES_VERSION;
}

/** A refusal, such as that of a quota, is an outcome and not an error, because the agent must still get its checks. */
export async function storeAgentMeta(
  { values, isComplete }: SentMeta,
  { machine, member, addresses, writer }: Sender,
  parts: AgentMetaParts,
): Promise<MetaOutcome> {
  // An agent without metadata leaves that of `catalog/register` alone.
  if (!machine.hasAgentMeta && Object.keys(values).length === 0) return { is: "stored" };
  if (!takesAgentMeta(parts)) return { is: "tooEarly" };
  const meta = isComplete || !machine.hasAgentMeta ? values : { ...machine.meta, ...values };
  const resolved = member && (await resolvedMachine(member, machine, parts.network));
  // After a move, the agent can know the new address before the membership does.
  const aliases = resolved && [...new Set([...resolved.aliases, machine.address])];
  const reportedAddresses = zoneOfMachine({ meta }) && addresses.length > 0 ? addresses.toSorted() : undefined;
  const isSame =
    isDeepStrictEqual({ ...meta }, machine.meta) &&
    isDeepStrictEqual(reportedAddresses, machine.reportedAddresses) &&
    isDeepStrictEqual(aliases ?? machine.aliases, machine.aliases);
  if (machine.hasAgentMeta && isSame) return { is: "stored" };
  try {
    await parts.writes.write({ type: "machineMeta", name: machine.name, meta, aliases, reportedAddresses }, writer);
    return { is: "stored" };
  } catch (error) {
    if (!isRefusal(error) || isDisterError(error, "DISTER_ERR_UNKNOWN_OUTCOME")) throw error;
    return { is: "refused", reason: (error as Error).message };
  }
}
