// What a node keeps across its restart, so that its answers are right in an outage and after it.

import type { PortStore } from "../health/reachable-ports.ts";
import type { PortState, StaleInstance } from "./correct.ts";
import type { Address } from "./port-watch.ts";

/** An instance as it was while the state was stale, and what the node has last found at its port. */
export interface SavedInstance extends StaleInstance {
  readonly service: string;
  readonly address: Address;
  readonly state: PortState;
}

export interface SavedOutage {
  /** It sets the pace of the connections, and a client node forgets it with a restart. */
  readonly machineCount: number;
  readonly instances: readonly SavedInstance[];
}

export interface OutageStore {
  /** Undefined unless the last process has ended in an outage. */
  readonly saved: SavedOutage | undefined;
  /** For how long a member was down before this start, in milliseconds. Undefined at its first start. */
  readonly downMs?: number | undefined;
  readonly ports?: PortStore | undefined;
  /** Replaces what is saved, without waiting for the disk. It is also called every ten seconds while nothing changes. */
  save(outage: SavedOutage | undefined): void;
}
