import { REST_MS_PER_MACHINE } from "../../peers/client-messages.ts";

/** The share of the client nodes that a server waits for. The others may have died a moment ago. */
const AWAITED_SHARE = 0.9;

/** What a server knows some time after its start. */
export interface FleetReturn {
  /** True if the term is still the one in which the server has stopped. The other servers have then served the fleet all along. */
  readonly isSameTerm: boolean;
  readonly sinceStartMs: number;
  readonly connectedCount: number;
  /** The machines that have a lease, without the members. */
  readonly clientCount: number;
}

/**
 * Returns why a restarted server is not ready yet; undefined if it is. Its client nodes spread their handshakes over time, and until
 * they are back, the restart of the next server can take their last connection. After an election, no server waits, because the fleet
 * may have no other.
 */
export function fleetReturnReason({
  isSameTerm,
  sinceStartMs,
  connectedCount,
  clientCount,
}: FleetReturn): string | undefined {
  if (!isSameTerm || sinceStartMs >= clientCount * REST_MS_PER_MACHINE.further) return undefined;
  if (connectedCount >= Math.floor(AWAITED_SHARE * clientCount)) return undefined;
  return `${connectedCount} of ${clientCount} client nodes have connected again`;
}
