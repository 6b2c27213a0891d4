import { isDeepStrictEqual } from "node:util";
import { parseRequestId } from "@dister/model/access";
import {
  type ChangeEvent,
  type Command,
  type CommandOutcome,
  DisterError,
  ENTRY_KIND,
  entryLogId,
  isDisterError,
  type KeyVersion,
  type KvRecord,
  type Lease,
  type LeaseId,
  LIMITS,
  type Lock,
  type LogEntry,
  type Membership,
  type Service,
  type ServiceInstance,
  type ServiceSpec,
} from "@dister/types";
import {
  type CheckState,
  decodeMembership,
  type InstanceName,
  LOG_START,
  type LockClaim,
  type StatusChange,
  type TxnCommand,
  type TxnOperation,
} from "@dister/types/internal";
import { decodeCommand } from "../src/index.ts";
import { becomes, isDoubtful, type Moment, replacedIn } from "./naive-health.ts";
import {
  afterLease,
  afterModeChange,
  afterResult,
  assertInstances,
  assertLeases,
  isMissing,
  isOverdue,
  registered,
} from "./naive-instances.ts";
import { confirmedError, purge } from "./naive-outcomes.ts";
import { compareBytes, find, givenAttributes, holds, isUsed, recordOf } from "./naive-records.ts";

/**
 * The state in plain maps, a literal implementation of the documented rules for comparison with the store. Supports
 * only the content of the histories in `history.ts`, so it has no size limits.
 */
export class NaiveState {
  readonly events: ChangeEvent[] = [];
  #applied = LOG_START;
  #appliedLogId = 0;
  #serviceLogId = 0;
  #membership: Membership | undefined;
  readonly #kv = new Map<string, KvRecord>();
  #services = new Map<string, Service>();
  /** Each service in its last event. */
  readonly #published = new Map<string, Service | null>();
  readonly #sessions = new Map<string, { lastMs: number; openFrom: number; outcomes: Map<number, CommandOutcome> }>();
  /** Log time. */
  #nowMs = 0;
  #wallMs = 0;
  #changed = new Set<string>();
  readonly #leases = new Map<LeaseId, Lease>();
  readonly #versions = new Map<string, KeyVersion[]>();
  readonly #locks = new Map<string, { claims: LockClaim[]; delayedUntilMs: number }>();

  kvVersions = (key: string) => this.#versions.get(key) ?? [];
  leases = () => [...this.#leases.values()];
  locks(): Lock[] {
    const locks = [...this.#locks].map(([name, lock]) => ({ name, ...lock }));
    return locks.sort((a, b) => compareBytes(a.name, b.name));
  }
  applied = () => this.#applied;
  appliedLogId = () => this.#appliedLogId;
  serviceLogId = () => this.#serviceLogId;
  membership = () => this.#membership;
  kvCount = () => this.#kv.size;
  service = (name: string) => this.#services.get(name);
  services = () => [...this.#services.values()].sort((a, b) => compareBytes(a.name, b.name));
  outcome(requestId: string): CommandOutcome | undefined {
    const { session, number } = parseRequestId(requestId);
    const known = this.#sessions.get(session);
    return known !== undefined && (number === 0 || number >= known.openFrom) ? known.outcomes.get(number) : undefined;
  }

  apply(entry: LogEntry): CommandOutcome | undefined {
    this.#applied = { index: entry.index, term: entry.term };
    this.#appliedLogId = entryLogId(entry);
    if (entry.kind === ENTRY_KIND.membership) {
      this.#membership = decodeMembership(entry.payload);
      this.events.push({ type: "members", logId: this.#appliedLogId, membership: this.#membership });
    }
    if (entry.kind !== ENTRY_KIND.command) return undefined;
    const { requestId, timeMs, wallMs, command } = decodeCommand(entry.payload);
    this.#nowMs = Math.max(this.#nowMs, timeMs);
    this.#wallMs = wallMs;
    const secondOf = (ms: number): number => Math.floor(ms / 1_000);
    for (const [id, { lastMs }] of this.#sessions) {
      if (secondOf(this.#nowMs) - secondOf(lastMs) > LIMITS.requestIdRetentionMs / 1_000) this.#sessions.delete(id);
    }
    const known = this.outcome(requestId);
    if (known !== undefined) return known;
    const { session: id, number, openFrom } = parseRequestId(requestId);
    const session = this.#sessions.get(id) ?? { lastMs: 0, openFrom: 1, outcomes: new Map() };
    const logId = this.#appliedLogId;
    if (number > 0 && number < session.openFrom)
      return { logId, changed: 0, error: confirmedError(number, session.openFrom) };
    const outcome = { logId, ...this.#runOrRefuse(command) };
    session.lastMs = this.#nowMs;
    session.openFrom = Math.max(session.openFrom, openFrom);
    session.outcomes.set(number, outcome);
    this.#sessions.set(id, session);
    return outcome;
  }

  /** Sorted by the UTF-8 bytes of the keys. */
  kvPage({ prefix, after, limit }: { prefix: string; after: string; limit: number }): KvRecord[] {
    const found = [...this.#kv.values()].filter(({ key }) => key.startsWith(prefix) && compareBytes(key, after) > 0);
    return found.sort((a, b) => compareBytes(a.key, b.key)).slice(0, limit);
  }

  /** A rejected command does not change the services. */
  #runOrRefuse(command: Command): Omit<CommandOutcome, "logId"> {
    const before = new Map(this.#services);
    this.#changed = new Set();
    try {
      const result = command.type === "txn" ? this.#txn(command) : { changed: this.#run(command) };
      for (const name of this.#changed) assertLeases(this.#leases, this.#services.get(name)?.instances ?? []);
      this.#publishServices();
      const replaced = this.services().flatMap((service) => replacedIn(service, before.get(service.name)));
      this.#change(replaced, (at, old) => becomes(at, old, "critical"));
      this.#publishServices();
      for (const { id } of this.leases().filter((lease) => lease.isImplicit && !isUsed(this, lease.id))) {
        this.#leases.delete(id);
        this.events.push({ type: "lease", logId: this.#appliedLogId, id, lease: null });
      }
      return result;
    } catch (error) {
      if (!isDisterError(error)) throw error;
      this.#services = before;
      return { changed: 0, error: { code: error.code, message: error.message, details: error.details } };
    }
  }

  #publishServices(isExpiry = false): void {
    const event = { type: "service", logId: this.#appliedLogId, wallMs: this.#wallMs } as const;
    if (this.#changed.size > 0) this.#serviceLogId = this.#appliedLogId;
    for (const name of this.#changed) {
      const service = this.#services.get(name) ?? null;
      const previous = this.#published.get(name) ?? null;
      this.#published.set(name, service);
      const ids = new Set([...(service?.instances ?? []), ...(previous?.instances ?? [])].map(({ id }) => id));
      const instances = [...ids].map((id) => ({ id, instance: find(service, id), previous: find(previous, id) }));
      const records = { service: recordOf(service), previous: recordOf(previous), ...(isExpiry && { isExpiry }) };
      this.events.push({ ...event, name, ...records, instances });
    }
    this.#changed = new Set();
  }

  #txn({ compare, then, else: otherwise, ttlMs }: TxnCommand): Omit<CommandOutcome, "logId"> {
    const failed = compare.findIndex((comparison) => {
      const { field, name, is } = comparison;
      const record = this.#kv.get(name);
      if (field === "value" && record === undefined) return is !== "!=";
      const token = this.#locks.get(name)?.claims[0]?.token;
      const delay = Math.max(0, (this.#locks.get(name)?.delayedUntilMs ?? 0) - this.#nowMs);
      const count = [...this.#kv.keys()].filter((key) => key.startsWith(name)).length;
      const actual = { ...record, token, delay, count }[field] ?? 0;
      return !holds(comparison, actual, record?.encoding);
    });
    const id = this.#appliedLogId;
    const isNew = failed < 0 && ttlMs !== undefined;
    const operations = failed < 0 ? then : otherwise;
    for (const operation of operations) {
      const lease = "lease" in operation ? operation.lease : undefined;
      const isKnown = lease === undefined || (lease === 0 ? isNew : this.#leases.has(lease));
      if (!isKnown) throw new DisterError("DISTER_ERR_LEASE_NOT_FOUND", { id: lease });
    }
    const isImplicit = operations.some((operation) => "lease" in operation && operation.lease === 0);
    if (isNew) this.#addLease({ id, ttlMs, ...(isImplicit && { isImplicit }) });
    const records: (KvRecord | null)[] = [];
    let changed = isNew ? 1 : 0;
    for (const operation of operations) {
      if (operation.type === "get") records.push(this.#kv.get(operation.key) ?? null);
      else changed += this.#operate(operation);
    }
    return { changed, ...(failed >= 0 && { failed }), ...(records.length > 0 && { records }) };
  }

  #startTimers(kind: "leases" | "checks"): number {
    let started = 0;
    for (const lease of kind === "leases" ? this.leases() : []) {
      if (lease.ttlMs === 0 || "endsAtMs" in lease) continue;
      this.#leases.set(lease.id, { ...lease, endsAtMs: this.#nowMs + lease.ttlMs });
      started++;
    }
    for (const { name, instances } of kind === "checks" ? this.services() : []) {
      for (const { id, checks = [], checkStates } of instances.filter((one) => !isMissing(one))) {
        for (const [at, { type, ttlMs }] of checks.entries()) {
          const check = checkStates[at]!;
          if (type !== "ttl" || check.status === "critical" || "endsAtMs" in check) continue;
          this.#setDeadline({ service: name, id, check: check.id }, this.#nowMs + Number(ttlMs));
          started++;
        }
      }
    }
    return started;
  }

  #renewLease(id: LeaseId): boolean {
    const { endsAtMs, ...lease } = this.#leases.get(id) ?? { id, ttlMs: 0 };
    if (endsAtMs !== undefined) this.#leases.set(id, lease);
    return endsAtMs !== undefined;
  }

  /** Without an event. */
  #setDeadline({ service: name, id, check }: InstanceName & { check: string }, endsAtMs?: number): void {
    const service = this.#services.get(name)!;
    const changed = ({ endsAtMs: _old, ...state }: CheckState) => ({
      ...state,
      ...(endsAtMs !== undefined && { endsAtMs }),
    });
    const instances = service.instances.map((one) => {
      const checkStates = one.checkStates.map((state) => (state.id === check ? changed(state) : state));
      return one.id === id && !isDeepStrictEqual(checkStates, one.checkStates) ? { ...one, checkStates } : one;
    });
    for (const byName of [this.#services, this.#published]) byName.set(name, { ...service, instances });
  }

  #addLease(given: Lease): number {
    const lease = given.ttlMs > 0 ? { ...given, endsAtMs: this.#nowMs + given.ttlMs } : given;
    this.#leases.set(lease.id, lease);
    this.events.push({ type: "lease", logId: lease.id, id: lease.id, lease });
    return 1;
  }

  #operate(operation: Exclude<TxnOperation, { type: "get" }>): number {
    switch (operation.type) {
      case "put": {
        this.#kvSet(operation.key, operation.value, givenAttributes(operation, this.#appliedLogId));
        return 1;
      }
      case "delete":
        return this.#kvDelete(operation.key) ? 1 : 0;
      case "deletePrefix": {
        const keys = this.kvPage({ prefix: operation.prefix, after: "", limit: 1_000 }).map(({ key }) => key);
        return keys.filter((key) => this.#kvDelete(key)).length;
      }
      case "lock": {
        const { name, value, delayMs, waits } = operation;
        const lease = operation.lease || this.#appliedLogId;
        const { claims, delayedUntilMs } = this.#locks.get(name) ?? { claims: [], delayedUntilMs: 0 };
        const at = claims.findIndex((claim) => claim.lease === lease);
        if (!waits && at < 0 && (claims.length > 0 || delayedUntilMs > this.#nowMs)) return 0;
        const next = [...claims];
        next.splice(at < 0 ? claims.length : at, 1, { lease, value, delayMs, token: claims[at]?.token ?? 0 });
        this.#grant(name, next, delayedUntilMs);
        return 1;
      }
      case "unlock":
        return this.#unlock(operation.name, operation.lease, operation.isForced === true) ? 1 : 0;
    }
  }

  #unlock(name: string, lease: LeaseId, isExpiry: boolean): boolean {
    const { claims, delayedUntilMs } = this.#locks.get(name) ?? { claims: [], delayedUntilMs: 0 };
    const claim = claims.find((one) => one.lease === lease);
    if (claim === undefined) return false;
    const isDelayed = isExpiry && claim.token > 0 && claim.delayMs > 0;
    const rest = claims.filter((one) => one !== claim);
    this.#grant(name, rest, isDelayed ? this.#nowMs + claim.delayMs : delayedUntilMs);
    return true;
  }

  #grant(name: string, claims: LockClaim[], delayedUntilMs: number): void {
    const logId = this.#appliedLogId;
    const isDelayed = delayedUntilMs > this.#nowMs;
    const granted = claims.map((claim, at) =>
      at === 0 && !isDelayed ? { ...claim, token: claim.token || logId } : claim,
    );
    const lock = { claims: granted, delayedUntilMs: isDelayed ? delayedUntilMs : 0 };
    if (claims.length === 0 && !isDelayed) this.#locks.delete(name);
    else this.#locks.set(name, lock);
    this.events.push({ type: "lock", logId, name, lock: this.#locks.has(name) ? { name, ...lock } : null });
  }

  #endLeases(leases: readonly LeaseId[], isExpiry: boolean): number {
    const ended: LeaseId[] = [];
    for (const id of leases) {
      const { keepsKeys, lockDelayMs } = this.#leases.get(id) ?? {};
      if (!this.#leases.delete(id)) continue;
      ended.push(id);
      for (const record of this.kvPage({ prefix: "", after: "", limit: 1_000 })) {
        const { key, value, lease, createIndex: _c, modifyIndex: _m, version: _v, message: _w, ...attributes } = record;
        if (lease !== id) continue;
        if (keepsKeys) this.#kvSet(key, value, attributes);
        else this.#kvDelete(key, isExpiry);
        const { claims = [], delayedUntilMs = 0 } = this.#locks.get(key) ?? {};
        if (lockDelayMs) this.#grant(key, claims, Math.max(delayedUntilMs, this.#nowMs + lockDelayMs));
      }
      for (const { name } of this.locks()) this.#unlock(name, id, isExpiry);
    }
    for (const service of this.services()) {
      const hasEnded = ({ lease }: ServiceInstance) => ended.includes(Number(lease));
      const instances = service.instances.flatMap((one) =>
        hasEnded(one) ? afterLease(this.#moment(service), one, isExpiry) : one,
      );
      if (service.instances.some(hasEnded)) this.#shrink({ ...service, instances });
    }
    this.#publishServices(isExpiry);
    for (const id of ended) this.events.push({ type: "lease", logId: this.#appliedLogId, id, lease: null });
    let changed = ended.length;
    for (const { name, claims, delayedUntilMs } of this.locks()) {
      if (delayedUntilMs === 0 || delayedUntilMs > this.#nowMs) continue;
      this.#grant(name, [...claims], 0);
      changed++;
    }
    return changed;
  }

  #run(command: Exclude<Command, TxnCommand>): number {
    switch (command.type) {
      case "kvSet": {
        const pairs = new Map(command.pairs);
        for (const [key, value] of pairs) this.#kvSet(key, value);
        return pairs.size;
      }
      case "kvDelete":
        return command.keys.filter((key) => this.#kvDelete(key)).length;
      case "kvPurge":
        return command.keys.reduce((sum, key) => sum + purge(key, this.#versions, this.#sessions), 0);
      case "leaseAdd":
        return this.#addLease({ id: this.#appliedLogId, ...command.lease });
      case "leaseRenew":
        return command.leases.filter((id) => this.#renewLease(id)).length;
      case "timersStart":
        return this.#startTimers(command.kind);
      case "leaseEnd":
        return this.#endLeases(command.leases, command.isExpiry);
      case "serviceSet": {
        const last = new Map(command.services.map((service) => [service.name, service]));
        for (const given of last.values()) {
          const instances = given.instances.map((instance, position) =>
            registered(this.#moment(given), this.#services.get(given.name), given, instance, position),
          );
          this.#define({ ...given, instances, nextPosition: instances.length });
        }
        return last.size;
      }
      case "serviceDelete":
        return command.names.filter((name) => this.#delete(name)).length;
      case "serviceStatus":
        return this.#serviceStatus(command.changes);
      case "instanceSet":
        for (const given of command.services) this.#instanceSet(given, command.services);
        return command.services.reduce((sum, { instances }) => sum + instances.length, 0);
      case "instanceDelete":
        return this.#instanceDelete(command.instances);
      case "instanceMode":
        assertInstances(this.#services, command.changes);
        return this.#change(command.changes, afterModeChange);
      default:
        throw new Error(`the model has no ${command.type}`);
    }
  }

  #kvSet(key: string, value: string, attributes: Pick<KvRecord, "encoding" | "lease" | "flags"> = {}): void {
    const { index } = this.#applied;
    const previous = this.#kv.get(key) ?? null;
    const { createIndex, version } = previous ?? { createIndex: index, version: 0 };
    const record = { key, value, createIndex, modifyIndex: index, version: version + 1, ...attributes };
    this.#kv.set(key, record);
    if (previous !== null) this.#addVersion(previous);
    this.events.push({ type: "kv", logId: this.#appliedLogId, key, record, previous });
  }

  #kvDelete(key: string, isExpiry = false): boolean {
    const previous = this.#kv.get(key);
    if (previous === undefined) return false;
    this.#kv.delete(key);
    this.#addVersion(previous);
    const event = { type: "kv", logId: this.#appliedLogId, key, record: null, previous } as const;
    this.events.push(isExpiry ? { ...event, isExpiry } : event);
    return true;
  }

  #delete(name: string): boolean {
    if (!this.#services.delete(name)) return false;
    this.#changed.add(name);
    return true;
  }

  #instanceSet(given: ServiceSpec, all: readonly ServiceSpec[]): void {
    const old = this.#services.get(given.name);
    const instances = [...(old?.instances ?? [])];
    let nextPosition = old?.nextPosition ?? 0;
    for (const instance of given.instances) {
      const at = instances.findIndex(({ id }) => id === instance.id);
      const position = instances[at]?.position ?? nextPosition++;
      instances.splice(
        at < 0 ? instances.length : at,
        1,
        registered(
          this.#moment({ ...old, ...given }),
          this.#services.get(given.name),
          { ...old, ...given },
          instance,
          position,
        ),
      );
    }
    this.#define(
      { ...old, ...given, instances, nextPosition },
      all.findLast(({ name }) => name === given.name) === given,
    );
  }

  #instanceDelete(instances: readonly InstanceName[]): number {
    let changed = 0;
    for (const name of new Set(instances.map(({ service }) => service))) {
      const old = this.#services.get(name);
      const kept = old?.instances.filter(
        ({ id }) => !instances.some((gone) => gone.service === name && gone.id === id),
      );
      if (old === undefined || kept === undefined || kept.length === old.instances.length) continue;
      changed += old.instances.length - kept.length;
      this.#shrink({ ...old, instances: kept });
    }
    return changed;
  }

  /** A service ends with its last instance, unless it has settings. */
  #shrink(service: Service): void {
    if (service.instances.length > 0 || "lastResort" in service || service.slowStartMs || service.forgetMs)
      this.#define(service);
    else this.#delete(service.name);
  }

  #serviceStatus(changes: readonly StatusChange[]): number {
    for (const change of changes) {
      const instance = this.#services.get(change.service)?.instances.find(({ id }) => id === change.id);
      if (instance?.definedIndex === change.definedIndex) this.#setDeadline(change);
    }
    const changed = this.#change(changes, afterResult);
    if (changes.length > 0) return changed;
    const all = () =>
      this.services().flatMap((of) => of.instances.map((one) => ({ service: of.name, id: one.id, of, one })));
    this.#instanceDelete(all().filter(({ of, one }) => isOverdue(this.#moment(of), of, one)));
    this.#publishServices();
    const over = all().filter(({ one }) => one.health === "silent" && one.lastResortUntilMs! <= this.#nowMs);
    this.#change(over, (at, old) => becomes(at, old, "critical"));
    return 0;
  }

  /** Changes instances sequentially. */
  #change<C extends InstanceName>(
    changes: readonly C[],
    next: (at: Moment, old: ServiceInstance, change: C) => ServiceInstance,
  ) {
    const names = new Set<string>();
    let changed = 0;
    for (const change of changes) {
      const service = this.#services.get(change.service);
      if (service === undefined) continue;
      const instances = service.instances.map((old) =>
        old.id === change.id ? next(this.#moment(service), old, change) : old,
      );
      if (instances.every((one, at) => one === service.instances[at])) continue;
      this.#services.set(service.name, { ...service, instances });
      names.add(service.name);
      changed++;
    }
    for (const name of names) this.#put(this.#services.get(name)!);
    return changed;
  }

  #moment({ lastResort }: Pick<Service, "lastResort">): Moment {
    return {
      index: this.#applied.index,
      nowMs: this.#nowMs,
      wallMs: this.#wallMs,
      hasLastResort: lastResort !== false,
    };
  }

  #addVersion(previous: KvRecord): void {
    const version = { ...previous, untilIndex: this.#applied.index, untilMs: this.#wallMs };
    this.#versions.set(previous.key, [...this.kvVersions(previous.key), version].slice(-LIMITS.keyVersionsMax));
    if (previous.autoPurge && !this.#kv.get(previous.key)?.autoPurge)
      purge(previous.key, this.#versions, this.#sessions);
  }

  /** @param isLast - whether the settings are those with which the command ends. */
  #define(given: Omit<Service, `${"defined" | "modify"}Index`>, isLast = true): void {
    const at = this.#moment(given);
    const instances = given.instances.map((one) =>
      isLast && !at.hasLastResort && isDoubtful(one) ? becomes(at, one, "critical") : one,
    );
    this.#put({ ...given, instances, definedIndex: this.#applied.index });
  }

  #put(service: Omit<Service, "modifyIndex">): void {
    this.#services.set(service.name, { ...service, modifyIndex: this.#applied.index });
    this.#changed.add(service.name);
  }
}
