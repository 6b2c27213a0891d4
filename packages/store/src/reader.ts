import { compareText, parseRequestId } from "@dister/model";
import {
  type Access,
  type ChangeEvent,
  type Changes,
  type CommandOutcome,
  DisterError,
  type InstanceName,
  invariant,
  type KeyVersion,
  type KvRecord,
  type Lease,
  type LeaseId,
  type Lock,
  type Logger,
  type LogId,
  type Machine,
  type OwnerUsage,
  onlyReads,
  type Scheduler,
  type Service,
  type ServiceInstance,
  type StateDigest,
  type StateReader,
  type TxnCommand,
} from "@dister/types";
import { getAccess } from "./access/table.ts";
import { ChangeFeed } from "./change-feed.ts";
import { StateDigests } from "./digest.ts";
import { rangeOf } from "./keys/key-range.ts";
import type { State } from "./state.ts";
import { applyTxn } from "./txn/apply-txn.ts";

/** The read-only part of a store: the base class of `Store` that implements `StateReader`. */
export class StoreReader implements StateReader {
  protected state: State;
  protected isClosed = false;
  protected readonly feed: ChangeFeed;
  protected readonly commandListeners: Set<() => void> = new Set();
  protected readonly stateDigests: StateDigests;

  protected constructor(state: State, { logger, scheduler }: { logger: Logger; scheduler: Scheduler }) {
    this.stateDigests = new StateDigests(scheduler);
    this.state = state;
    this.feed = new ChangeFeed(logger);
  }

  appliedLogId(): LogId {
    return this.state.appliedLogId;
  }

  serviceLogId(): LogId {
    return this.state.serviceLogId;
  }

  kv(key: string): KvRecord | undefined {
    return this.#keys.get(key);
  }

  kvVersions(key: string): readonly KeyVersion[] {
    return this.state.versions.of(key);
  }

  kvPage(query: { prefix: string; after: string; limit: number; bytesMax?: number }): KvRecord[] {
    return this.#keys.kvPage(query);
  }

  kvHasMore({ prefix, after }: { prefix: string; after: string }): boolean {
    return this.#keys.count(rangeOf(prefix, after), 0) > 0;
  }

  kvFrozen(prefix: string): Pick<StateReader, "kvPage"> {
    return this.#keys.listing(rangeOf(prefix, ""));
  }

  kvModifyIndex(prefix: string, keysMax: number): number | undefined {
    const range = rangeOf(prefix, "");
    return this.#keys.count(range, keysMax) > keysMax ? undefined : this.#keys.modifyIndex(range);
  }

  get #keys(): State["keys"] {
    this.assertOpen();
    return this.state.keys;
  }

  kvCount(): number {
    return this.state.keys.size;
  }

  readTxn(txn: TxnCommand): CommandOutcome {
    invariant(onlyReads(txn), "a transaction outside of the log only reads");
    this.assertOpen();
    const { state } = this;
    return { logId: state.appliedLogId, ...applyTxn(txn, { state, events: [], wallMs: 0, caller: undefined }) };
  }

  /** Returns all services. They share their instance objects with the state, so the caller must not modify them. */
  services(): Service[] {
    return this.state.services.values().map(({ whole }) => whole);
  }

  service(name: string): Service | undefined {
    return this.state.services.get(name)?.whole;
  }

  instance(name: InstanceName): ServiceInstance | undefined {
    return this.state.services.instance(name);
  }

  machines(): readonly Machine[] {
    return this.state.machines.values();
  }

  machine(name: string): Machine | undefined {
    return this.state.machines.get(name);
  }

  machineOfAgent(agent: string): Machine | undefined {
    return this.state.machines.ofAgent(agent);
  }

  instancesOfAgent(agent: string): InstanceName[] {
    return this.state.services.ofAgent(agent);
  }

  leases(): Iterable<Lease> {
    return this.state.leases.values();
  }

  lease(id: LeaseId): Lease | undefined {
    return this.state.leases.get(id);
  }

  leaseKeyCount(id: LeaseId): number {
    return this.state.leasedKeys.count(id);
  }

  leaseInstanceCount(id: LeaseId): number {
    return this.state.services.countOfLease(id);
  }

  leaseKeys(id: LeaseId): string[] {
    return this.state.leasedKeys.of(id).sort(compareText);
  }

  leaseHoldings(id: LeaseId): { keys: string[]; services: string[] } {
    const { leasedKeys, locks, services } = this.state;
    return {
      keys: leasedKeys.of(id).concat(locks.ofLease(id)),
      services: services.ofLease(id).map(({ service }) => service),
    };
  }

  locks(): Lock[] {
    return this.state.locks.values();
  }

  lock(name: string): Lock | undefined {
    return this.state.locks.get(name);
  }

  access(): Access {
    return getAccess(this.state);
  }

  outcome(requestId: string): CommandOutcome | undefined {
    return this.state.requests.outcome(parseRequestId(requestId));
  }

  digests(): readonly StateDigest[] {
    return this.stateDigests.all;
  }

  stateBytes(): number {
    return this.state.ledger.total.bytes;
  }

  owners(): (string | null)[] {
    return this.state.ledger.owners().map((owner) => owner ?? null);
  }

  usage(owner: string | null): OwnerUsage {
    return this.state.ledger.usage(owner ?? undefined);
  }

  logTimeMs(): number {
    return this.state.logTimeMs;
  }

  refusal(requestId: string): CommandOutcome | undefined {
    return this.state.requests.refusal(requestId);
  }

  onChange(listener: (event: ChangeEvent) => void): () => void {
    return this.feed.listen(listener);
  }

  onCommands(listener: () => void): () => void {
    this.commandListeners.add(listener);
    return () => this.commandListeners.delete(listener);
  }

  onReset(listener: (logId: LogId) => void): () => void {
    return this.feed.listenReset(listener);
  }

  /** Returns the changes after a log id. The history never reaches back before the last restored snapshot. */
  changesSince(logId: LogId, limit: number, hasKey?: (key: string) => boolean): Changes {
    return this.state.history.since(logId, limit, hasKey);
  }

  protected assertOpen(): void {
    if (this.isClosed) throw new DisterError("DISTER_ERR_STOPPED", { what: "the store" });
  }
}
