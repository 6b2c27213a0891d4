import type { Access, Lease, LeaseId, Lock, Membership, Service } from "@dister/types";
import { accessText } from "./access/table.ts";
import { membershipJson } from "./codec/membership-json.ts";
import type { ChangedVersions } from "./keys/key-versions.ts";
import { rowOfVersions } from "./keys/table.ts";
import { rowOfLock } from "./leases/table.ts";
import { freeze, type Session } from "./requests/request-ids.ts";
import { rowOfSession } from "./requests/table.ts";
import { rowOfService, stateRowOfService } from "./services/service-row.ts";
import {
  leasePut,
  lockPut,
  positionPut,
  type RowChange,
  requestPut,
  servicePut,
  serviceStatePut,
  versionPut,
} from "./sqlite/row-writer.ts";
import type { Positions } from "./sqlite/rows.ts";

/**
 * Changes of the state that the database does not have yet. Each row is written once, however often it has changed.
 * Records and services are never modified, so the changes remain consistent while later entries are applied.
 */
export class ChangedRows {
  readonly leases = new Map<LeaseId, Lease | null>();
  readonly locks = new Map<string, Lock | null>();
  readonly requests = new Map<string, Session | null>();
  access: Access | undefined;
  membership: Membership | undefined;
  readonly #services = new Map<string, { readonly service: Service | null; readonly isDefined: boolean }>();

  /** @param isDefined - true if the definition has changed, not only the state of the instances. */
  setService(service: Service, isDefined: boolean): void {
    const known = this.#services.get(service.name);
    this.#services.set(service.name, { service, isDefined: isDefined || known?.isDefined === true });
  }

  deleteService(name: string): void {
    this.#services.set(name, { service: null, isDefined: true });
  }

  /** Iterates over the changes that lead to the state at these positions. */
  *changes(positions: Positions, keys: Iterable<RowChange>, versionsOfKeys: ChangedVersions): Generator<RowChange> {
    for (const session of this.requests.values()) if (session !== null) freeze(session);
    yield* keys;
    for (const [name, { service, isDefined }] of this.#services) {
      if (service === null) {
        yield ["serviceDelete", name];
        yield ["serviceStateDelete", name];
      } else if (isDefined) yield* servicePut(rowOfService(service));
      else yield serviceStatePut({ name, ...stateRowOfService(service) });
    }
    for (const [key, versions] of versionsOfKeys) {
      yield versions === undefined ? ["versionDelete", key] : versionPut(rowOfVersions(key, versions));
    }
    for (const [id, lease] of this.leases) yield lease === null ? ["leaseDelete", id] : leasePut(lease);
    for (const [name, lock] of this.locks) yield lock === null ? ["lockDelete", name] : lockPut(rowOfLock(lock));
    for (const [id, session] of this.requests)
      yield session === null ? ["requestDelete", id] : requestPut(rowOfSession(session));
    if (this.access !== undefined) yield ["accessPut", accessText(this.access)];
    if (this.membership !== undefined) yield ["membershipPut", membershipJson(this.membership)];
    yield positionPut(positions);
  }
}
