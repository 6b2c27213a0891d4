import { compareText } from "@dister/model";
import {
  type ChangeEvent,
  type CommandOutcome,
  type Comparison,
  DisterError,
  type KvRecord,
  type Lease,
  type LeaseEndCommand,
  type LeaseId,
  type LeaseOptions,
  LIMITS,
  type Lock,
  NEW_LEASE,
  type TxnCommand,
  type TxnOperation,
} from "@dister/types";
import type { ChangedRows } from "../changed-rows.ts";
import type { KeyApplier, Steps } from "../keys/commands.ts";
import { rangeOf } from "../keys/key-range.ts";
import type { ServiceApplier } from "../services/apply-services.ts";
import type { State } from "../state.ts";

type TxnResult = Pick<CommandOutcome, "changed" | "failed" | "records">;

/** Applies transactions, and the end of leases. */
export class TxnApplier {
  readonly #state: State;
  readonly #rows: ChangedRows;
  readonly #events: ChangeEvent[];
  readonly #keys: KeyApplier;
  readonly #services: ServiceApplier;

  /** @param parts.events - list to which change events are appended. */
  constructor(parts: {
    state: State;
    rows: ChangedRows;
    events: ChangeEvent[];
    keys: KeyApplier;
    services: ServiceApplier;
  }) {
    this.#state = parts.state;
    this.#rows = parts.rows;
    this.#events = parts.events;
    this.#keys = parts.keys;
    this.#services = parts.services;
  }

  /**
   * @param owner - of a new lease.
   * @throws DisterError of the catalog before any change.
   */
  *run(command: TxnCommand, owner: string | undefined): Steps<TxnResult> {
    const failed = command.compare.findIndex((comparison) => !this.#isTrue(comparison));
    const operations = failed < 0 ? command.then : command.else;
    const ttlMs = failed < 0 ? command.ttlMs : undefined;
    this.#check(operations, ttlMs);
    const records: (KvRecord | null)[] = [];
    let changed = ttlMs === undefined ? 0 : this.addLease({ ttlMs }, owner);
    for (const operation of operations) {
      if (operation.type === "get") records.push(this.#state.keys.get(operation.key) ?? null);
      else if (operation.type !== "deletePrefix") changed += this.#change(operation);
      else changed += yield* this.#keys.deleteAll(this.#state.keys.keys(rangeOf(operation.prefix, "")));
      yield;
    }
    return { changed, ...(failed < 0 ? {} : { failed }), ...(records.length === 0 ? {} : { records }) };
  }

  /** @throws DisterError `DISTER_ERR_BUSY`. */
  addLease(options: LeaseOptions, owner: string | undefined): 1 {
    const { leases, appliedLogId: id } = this.#state;
    if (leases.size >= LIMITS.leasesMax) throw busy("the number of leases", LIMITS.leasesMax);
    this.#setLease(id, { id, ...options, ...(owner && { owner }) });
    return 1;
  }

  /** @returns the number of ended leases and granted locks. */
  *endLeases({ leases, isExpiry }: LeaseEndCommand, wallMs: number): Steps<number> {
    const keys = leases.reduce((sum, id) => sum + this.#state.leasedKeys.count(id), 0);
    if (leases.length > 1 && !isExpiry && keys > LIMITS.keysPerWriteMax) {
      const allowed = `leases with at most ${LIMITS.keysPerWriteMax} keys together`;
      throw new DisterError("DISTER_ERR_INVALID", { field: "leases", got: `${keys} keys`, allowed });
    }
    let changed = 0;
    for (const id of leases) {
      const lease = this.#state.leases.get(id);
      if (lease === undefined) continue;
      for (const key of this.#state.leasedKeys.of(id).sort(compareText)) {
        this.#detach(key, lease, isExpiry);
        yield;
      }
      for (const name of this.#state.locks.ofLease(id).sort(compareText)) this.#release(name, id, isExpiry);
      this.#services.endLease(id, wallMs);
      this.#setLease(id, null);
      changed++;
    }
    for (const name of this.#state.locks.due(this.#state.logTimeMs).sort(compareText)) {
      this.#lockChanged(name, this.#state.locks.endDelay(name, this.#moment));
      changed++;
    }
    return changed;
  }

  #detach(key: string, { keepsKeys, lockDelayMs }: Lease, isExpiry: boolean): void {
    const { keys, locks, logTimeMs } = this.#state;
    const { value, lease: _ended, ...attributes } = keys.get(key)!;
    if (keepsKeys) this.#keys.put(key, value, attributes);
    else this.#keys.delete(key, isExpiry);
    if (lockDelayMs) this.#lockChanged(key, locks.delay(key, logTimeMs + lockDelayMs));
  }

  #isTrue({ field, name, is, to }: Comparison): boolean {
    if (field !== "value") return holds(this.#numberOf(field, name, Number(to)) - Number(to), is);
    const record = this.#state.keys.get(name);
    return record === undefined ? is === "!=" : holds(compareText(record.value, String(to)), is);
  }

  /** @param expected - counting stops above it. */
  #numberOf(field: Exclude<Comparison["field"], "value">, name: string, expected: number): number {
    const { keys, locks, logTimeMs } = this.#state;
    if (field === "token") return locks.get(name)?.claims[0]?.token ?? 0;
    if (field === "delay") return Math.max(0, (locks.get(name)?.delayedUntilMs ?? 0) - logTimeMs);
    return field === "count" ? keys.count(rangeOf(name, ""), expected) : (keys.get(name)?.[field] ?? 0);
  }

  #check(operations: readonly TxnOperation[], ttlMs: number | undefined): void {
    const written = new Map<string, string>();
    const leased = new Map<LeaseId, number>();
    let deletable: number = LIMITS.keysPerWriteMax;
    let bytes = 0;
    for (const operation of operations) {
      if ("lease" in operation && operation.lease !== undefined) this.#checkLease(operation.lease, ttlMs);
      if (operation.type === "put") {
        const { key, value, lease } = operation;
        written.set(key, value);
        if (lease === undefined) continue;
        const count = (leased.get(lease) ?? this.#state.leasedKeys.count(lease)) + 1;
        if (count > LIMITS.leaseKeysMax) throw busy("the number of keys of a lease", LIMITS.leaseKeysMax);
        leased.set(lease, count);
      } else if (operation.type === "get") {
        const { key } = operation;
        bytes += Buffer.byteLength(key) + Buffer.byteLength(written.get(key) ?? this.#state.keys.get(key)?.value ?? "");
        this.#checkResult(bytes);
      } else if (operation.type === "deletePrefix") {
        deletable -= this.#state.keys.count(rangeOf(operation.prefix, ""), deletable);
        if (deletable < 0) throw tooManyKeys(operation.prefix);
      } else if (operation.type === "lock") this.#state.locks.assertRoom(operation.name);
    }
  }

  #checkResult(bytes: number): void {
    const allowed = LIMITS.txnReadBytesMax;
    if (bytes > allowed) throw new DisterError("DISTER_ERR_TOO_LARGE", { field: "result", bytes, allowed });
    if (this.#state.requests.recordBytes + bytes > LIMITS.txnRecordsBytesMax) {
      throw busy("the size of all retained results of transactions", LIMITS.txnRecordsBytesMax);
    }
  }

  #checkLease(id: LeaseId, ttlMs: number | undefined): void {
    const isKnown = id === NEW_LEASE ? ttlMs !== undefined : this.#state.leases.has(id);
    if (!isKnown) throw new DisterError("DISTER_ERR_LEASE_NOT_FOUND", { id });
  }

  /** @returns the number of changed keys or locks. */
  #change(operation: Exclude<TxnOperation, { type: "get" | "deletePrefix" }>): number {
    switch (operation.type) {
      case "put": {
        const { key, value, lease } = operation;
        this.#keys.put(key, value, lease === undefined ? operation : { ...operation, lease: this.#idOf(lease) });
        return 1;
      }
      case "delete":
        return this.#keys.delete(operation.key) ? 1 : 0;
      case "lock": {
        const { name, waits } = operation;
        const lease = this.#idOf(operation.lease);
        const known = this.#state.locks.get(name);
        const isOpen = known === undefined || (known.claims.length === 0 && !this.#isDelayed(known));
        const isOwn = known?.claims.some((claim) => claim.lease === lease);
        if (!waits && !isOpen && !isOwn) return 0;
        this.#lockChanged(name, this.#state.locks.claim({ ...operation, lease }, this.#moment));
        return 1;
      }
      case "unlock":
        return this.#release(operation.name, operation.lease) ? 1 : 0;
    }
  }

  #isDelayed({ delayedUntilMs }: Lock): boolean {
    return delayedUntilMs > this.#state.logTimeMs;
  }

  #release(name: string, lease: LeaseId, isExpiry = false): boolean {
    const lock = this.#state.locks.release(name, lease, this.#moment, isExpiry);
    if (lock === undefined) return false;
    this.#lockChanged(name, lock);
    return true;
  }

  #idOf(lease: LeaseId): LeaseId {
    return lease === NEW_LEASE ? this.#state.appliedLogId : lease;
  }

  get #moment() {
    return { logId: this.#state.appliedLogId, timeMs: this.#state.logTimeMs };
  }

  #setLease(id: LeaseId, lease: Lease | null): void {
    if (lease === null) this.#state.leases.delete(id);
    else this.#state.leases.set(id, lease);
    this.#rows.leases.set(id, lease);
    this.#events.push({ type: "lease", logId: this.#state.appliedLogId, id, lease });
  }

  #lockChanged(name: string, lock: Lock | null): void {
    this.#rows.locks.set(name, lock);
    this.#events.push({ type: "lock", logId: this.#state.appliedLogId, name, lock });
  }
}

function holds(order: number, is: Comparison["is"]): boolean {
  if (is === "=") return order === 0;
  if (is === "!=") return order !== 0;
  return is === "<" ? order < 0 : order > 0;
}

function tooManyKeys(got: string): DisterError {
  const allowed = `prefixes with at most ${LIMITS.keysPerWriteMax} keys together`;
  return new DisterError("DISTER_ERR_INVALID", { field: "prefix", got, allowed });
}

function busy(what: string, limit: number): DisterError {
  return new DisterError("DISTER_ERR_BUSY", { what, limit });
}
