import { ACCESS_TABLE, REMOVED_NODE_TABLE, TOKEN_TABLE } from "./access/table.ts";
import type { StateHead } from "./core/state-head.ts";
import type { Table } from "./core/table.ts";
import { HISTORY_TABLE } from "./history/table.ts";
import { KEY_TABLE, VERSION_TABLE } from "./keys/table.ts";
import { LEASE_TABLE, LOCK_TABLE } from "./leases/table.ts";
import { MACHINE_TABLE } from "./machines/table.ts";
import { REQUEST_TABLE } from "./requests/table.ts";
import { INSTANCE_TABLE, SERVICE_TABLE } from "./services/table.ts";
import type { State } from "./state.ts";

/**
 * The tables that save each part of the state; a part without an entry does not compile. They are restored in this order:
 * locks, keys, machines, and instances refer to leases.
 */
const TABLES_BY_PART: Readonly<Record<Exclude<keyof State, keyof StateHead>, readonly Table<State>[]>> = {
  // Derived from all rows.
  ledger: [],
  leases: [LEASE_TABLE],
  // Not saved, because it matters only while a command is being applied.
  vacatedLeases: [],
  locks: [LOCK_TABLE],
  keys: [KEY_TABLE],
  // Derived from the keys.
  leasedKeys: [],
  versions: [VERSION_TABLE],
  machines: [MACHINE_TABLE],
  services: [SERVICE_TABLE, INSTANCE_TABLE],
  requests: [REQUEST_TABLE],
  access: [ACCESS_TABLE],
  tokens: [TOKEN_TABLE],
  removedNodes: [REMOVED_NODE_TABLE],
  history: [HISTORY_TABLE],
};

/** Every kind of state. Checkpoints, loading, snapshots, and digests loop over this list. */
export const TABLES: readonly Table<State>[] = Object.values(TABLES_BY_PART).flat();
