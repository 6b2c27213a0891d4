import {
  type Access,
  DisterError,
  decodeMembership,
  isDisterError,
  type KvRecord,
  type Lease,
  type LeaseId,
  type LogId,
  type LogPosition,
  type Membership,
  NO_ACCESS_CONTROL,
} from "@dister/types";
import { accessOf } from "./access/table.ts";
import { BytesError } from "./codec/bytes.ts";
import { Attachments } from "./core/attachments.ts";
import { KeyTable } from "./keys/key-table.ts";
import { KeyVersions } from "./keys/key-versions.ts";
import { versionsOf } from "./keys/table.ts";
import { Locks } from "./leases/locks.ts";
import { lockOf } from "./leases/table.ts";
import { RequestIds } from "./requests/request-ids.ts";
import { sessionOf } from "./requests/table.ts";
import { serviceOf } from "./services/service-row.ts";
import { Services } from "./services/services.ts";
import type { Tables } from "./sqlite/row-reader.ts";
import type { LockRow, Positions, RequestRow, ServiceRow, VersionRow } from "./sqlite/rows.ts";

/**
 * The replicated state. Records and services are replaced and never modified, because readers share them. The database
 * has an earlier version, see {@link ChangedRows}.
 */
export interface State {
  applied: LogPosition;
  appliedLogId: LogId;
  serviceLogId: LogId;
  /** Log time: the highest timestamp of all commands, milliseconds since founding. */
  logTimeMs: number;
  restoredFrom: LogPosition;
  membership: Membership | undefined;
  access: Access;
  readonly keys: KeyTable;
  readonly versions: KeyVersions;
  readonly leases: Map<LeaseId, Lease>;
  readonly leasedKeys: Attachments;
  readonly locks: Locks;
  readonly services: Services;
  readonly requests: RequestIds;
}

/** Approximate memory of keys and services. */
export function bytesOfState({ keys, services }: State): number {
  return keys.bytes + services.bytes;
}

/**
 * Loads the state from the tables.
 * @throws DisterError `DISTER_ERR_STORE` for an invalid row.
 */
export function loadState(tables: Tables): State {
  return readable(() => {
    const builder = new StateBuilder();
    for (const row of tables.everyLease()) builder.lease(row);
    for (const row of tables.everyLock()) builder.lock(row);
    for (const record of builder.keys.restore(tables.everyKeyBlock())) builder.attach(record);
    for (const row of tables.everyVersion()) builder.versions(row);
    for (const row of tables.everyService()) builder.service(row);
    for (const row of tables.everyRequest()) builder.request(row);
    for (const text of tables.everyAccess()) builder.access(text);
    return builder.finish(tables.positions(), tables.membershipJson());
  });
}

/** Builds a state row by row. Call it inside {@link readable}, which converts its errors. */
export class StateBuilder {
  readonly keys: KeyTable = new KeyTable();
  readonly #services = new Services();
  readonly #requests = new RequestIds();
  readonly #versions = new KeyVersions();
  readonly #leases = new Map<LeaseId, Lease>();
  readonly #leasedKeys = new Attachments();
  readonly #locks = new Locks();
  #access = NO_ACCESS_CONTROL;

  access(text: string): void {
    this.#access = accessOf(text);
  }

  lease(lease: Lease): void {
    if (this.#leases.has(lease.id)) throw new BytesError("duplicate lease");
    this.#leases.set(lease.id, lease);
  }

  lock(row: LockRow): void {
    if (this.#locks.get(row.name) !== undefined) throw new BytesError("duplicate lock");
    const lock = lockOf(row);
    for (const { lease } of lock.claims) this.#assertLease(lease);
    this.#locks.restore(lock);
  }

  key(record: KvRecord): void {
    const { size } = this.keys;
    this.keys.set(record);
    if (this.keys.size === size) throw new BytesError("duplicate key");
    this.attach(record);
  }

  /** Adds a key to its lease, if it has one. */
  attach({ key, lease }: KvRecord): void {
    if (lease === undefined) return;
    this.#assertLease(lease);
    this.#leasedKeys.add(lease, key);
  }

  versions(row: VersionRow): void {
    if (this.#versions.of(row.key).length > 0) throw new BytesError("duplicate versions");
    this.#versions.restore(versionsOf(row));
  }

  service(row: ServiceRow): void {
    if (this.#services.get(row.name) !== undefined) throw new BytesError("duplicate service");
    this.#services.set(serviceOf(row), row.definition);
  }

  request(row: RequestRow): void {
    if (this.#requests.has(row.session)) throw new BytesError("duplicate session");
    this.#requests.restore(sessionOf(row));
  }

  finish(positions: Positions, membershipJson: string | undefined): State {
    this.#requests.startAt(positions.logTimeMs);
    const membership = membershipJson === undefined ? undefined : decodeMembership(Buffer.from(membershipJson));
    const parts = { keys: this.keys, services: this.#services, requests: this.#requests };
    this.#versions.restored();
    const leases = { versions: this.#versions, leases: this.#leases, leasedKeys: this.#leasedKeys, locks: this.#locks };
    return { ...positions, membership, access: this.#access, ...parts, ...leases };
  }

  #assertLease(id: LeaseId): void {
    if (!this.#leases.has(id)) throw new BytesError(`unknown lease ${id}`);
  }
}

/** Runs a function that reads rows. @throws DisterError `DISTER_ERR_STORE` for an invalid row. */
export function readable<T>(read: () => T): T {
  try {
    return read();
  } catch (cause) {
    if (!(cause instanceof BytesError || isDisterError(cause, "DISTER_ERR_COMMAND"))) throw cause;
    throw new DisterError("DISTER_ERR_STORE", { reason: `invalid row: ${cause.message}` }, { cause });
  }
}
