import { defaultQuota, stateVersionOf } from "@dister/types/internal";
import { RemovedNodes } from "./access/removed-nodes.ts";
import type { AccessState } from "./access/table.ts";
import { StoredTokens } from "./access/tokens.ts";
import { getAccess } from "./core/access-row.ts";
import { Attachments } from "./core/attachments.ts";
import { Ledger } from "./core/ledger.ts";
import { RowMap } from "./core/row-map.ts";
import type { StateHead } from "./core/state-head.ts";
import { ChangeHistory } from "./history/change-history.ts";
import type { HistoryState } from "./history/table.ts";
import { KeyTable } from "./keys/key-table.ts";
import { KeyVersions } from "./keys/key-versions.ts";
import type { LeasesState } from "./leases/lease-changes.ts";
import { Leases } from "./leases/leases.ts";
import { Locks } from "./leases/locks.ts";
import { RequestIds } from "./requests/request-ids.ts";
import { Machines } from "./services/machines.ts";
import { Services } from "./services/services.ts";

/** The replicated state. Its records are replaced and never modified, because readers and checkpoints share them. */
export interface State extends StateHead, LeasesState, AccessState, HistoryState {
  readonly requests: RequestIds;
  readonly history: ChangeHistory;
}

export function emptyState(): State {
  const access: State["access"] = new RowMap();
  const tokens = new StoredTokens((owner) => ledger.quotaChanged(owner));
  const ledger: Ledger = new Ledger(
    (owner) => tokens.quotaOf(owner, getAccess({ access }).roles),
    (resource) => defaultQuota(resource, quotaMachineCount(state), getAccess({ access }).stateBytesMax),
  );
  const leases = new Leases();
  const vacatedLeases: State["vacatedLeases"] = new Set();
  const machines = new Machines(ledger, {
    drainChanged: (key) => services.drainChanged(key),
    machineZoneChanged: (key) => services.machineZoneChanged(key),
    zoneDrainChanged: (zone) => services.zoneDrainChanged(zone),
  });
  const services: Services = new Services(ledger, new Attachments(vacatedLeases), machines);
  const state: State = {
    applied: { index: 0, term: 0 },
    appliedLogId: 0,
    serviceLogId: 0,
    logTimeMs: 0,
    restoredFrom: { index: 0, term: 0 },
    membership: undefined,
    ledger,
    leases,
    vacatedLeases,
    locks: new Locks(ledger, leases, new Attachments(vacatedLeases)),
    keys: new KeyTable(),
    leasedKeys: new Attachments(vacatedLeases),
    versions: new KeyVersions(ledger),
    machines,
    services,
    requests: new RequestIds(ledger),
    access,
    tokens,
    removedNodes: new RemovedNodes(),
    history: new ChangeHistory(),
  };
  return state;
}

/** The first state version in which the default quotas grow with the fleet. */
const FLEET_QUOTAS_VERSION = 6;

/** Machines that are away count, because their instances still use a quota. Otherwise, a fleet could not return after an outage. */
function quotaMachineCount({ membership, machines }: State): number {
  return stateVersionOf(membership) < FLEET_QUOTAS_VERSION ? 0 : machines.agentCount;
}
