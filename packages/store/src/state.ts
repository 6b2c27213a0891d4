import type { AccessState } from "./access/table.ts";
import { Attachments } from "./core/attachments.ts";
import { RowMap } from "./core/row-map.ts";
import type { StateHead } from "./core/state-head.ts";
import { ChangeHistory } from "./history/change-history.ts";
import type { HistoryState } from "./history/table.ts";
import { KeyTable } from "./keys/key-table.ts";
import { KeyVersions } from "./keys/key-versions.ts";
import type { LeasesState } from "./leases/lease-changes.ts";
import { Locks } from "./leases/locks.ts";
import { RequestIds } from "./requests/request-ids.ts";
import { Services } from "./services/services.ts";

/** The replicated state. Its records are replaced and never modified, because readers and checkpoints share them. */
export interface State extends StateHead, LeasesState, AccessState, HistoryState {
  readonly requests: RequestIds;
}

export function emptyState(): State {
  return {
    applied: { index: 0, term: 0 },
    appliedLogId: 0,
    serviceLogId: 0,
    logTimeMs: 0,
    restoredFrom: { index: 0, term: 0 },
    membership: undefined,
    leases: new RowMap(),
    locks: new Locks(),
    keys: new KeyTable(),
    leasedKeys: new Attachments(),
    versions: new KeyVersions(),
    services: new Services(),
    requests: new RequestIds(),
    access: new RowMap(),
    history: new ChangeHistory(),
  };
}

/** Approximate memory of keys and services. */
export function bytesOfState({ keys, services }: State): number {
  return keys.bytes + services.bytes;
}
