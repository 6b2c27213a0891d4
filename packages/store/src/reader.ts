import { parseRequestId } from "@dister/model/access";
import { compareText } from "@dister/model/collections";
import {
  type ChangeEvent,
  type Changes,
  type CommandOutcome,
  DisterError,
  type KeyVersion,
  type KvRecord,
  type Lease,
  type LeaseId,
  type Lock,
  type Logger,
  type LogId,
  type Member,
  type Scheduler,
  type Service,
  type ServiceInstance,
  type StateReader,
} from "@dister/types";
import {
  type Access,
  type CertifiedNode,
  type InstanceName,
  type Machine,
  type OwnerUsage,
  onlyReads,
  type StateDigest,
  type StateSizes,
  type TxnCommand,
} from "@dister/types/internal";
import {
  checkFunction,
  checkInteger,
  checkObject,
  checkString,
  invalidArgument,
} from "@dister/types/internal/arguments";
import { ChangeFeed } from "./change-feed.ts";
import { encodeStamped } from "./commands.ts";
import { getAccess } from "./core/access-row.ts";
import { StateDigests } from "./digest.ts";
import { listedRanges, rangeOf } from "./keys/key-range.ts";
import type { PageQuery } from "./keys/key-view.ts";
import { limitedBytes } from "./services/machines.ts";
import type { State } from "./state.ts";
import { applyTxn } from "./txn/apply-txn.ts";

/** The read-only part of a store: the base class of `Store` that implements `StateReader`. */
export class StoreReader implements StateReader {
  /** @internal */
  protected state: State;
  /** @internal */
  protected isClosed = false;
  /** @internal */
  protected readonly feed: ChangeFeed;
  /** @internal */
  protected readonly stateDigests: StateDigests;

  /** @internal */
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
    checkString("key", key, 0);
    return this.#keys.get(key);
  }

  kvVersions(key: string): readonly KeyVersion[] {
    checkString("key", key, 0);
    return this.state.versions.of(key);
  }

  kvPage(query: PageQuery): KvRecord[] {
    return this.#keys.kvPage(query);
  }

  /** @internal */
  kvHasMore(query: { prefix: string; after: string }): boolean {
    checkObject("query", query);
    const { prefix, after } = query;
    checkString("prefix", prefix, 0);
    checkString("after", after, 0);
    return listedRanges(prefix, after).some((range) => this.#keys.count(range, 0) > 0);
  }

  /** @internal */
  kvFrozen(prefix: string): Pick<StateReader, "kvPage"> {
    checkString("prefix", prefix, 0);
    return this.#keys.listing(rangeOf(prefix, ""));
  }

  /** @internal */
  kvModifyIndex(prefix: string, keysMax: number): number | undefined {
    checkString("prefix", prefix, 0);
    checkLimit("keysMax", keysMax);
    if (this.#keys.countListed(prefix, keysMax) > keysMax) return undefined;
    return Math.max(...listedRanges(prefix, "").map((range) => this.#keys.modifyIndex(range)));
  }

  /** @internal */
  kvOfOwner(query: { owner: string; after: string; readMax: number }): ReturnType<StateReader["kvOfOwner"]> {
    checkObject("query", query);
    const { owner, after, readMax } = query;
    checkString("owner", owner, 0);
    checkString("after", after, 0);
    checkInteger("readMax", readMax);
    return this.#keys.ofOwner(owner, after, readMax);
  }

  get #keys(): State["keys"] {
    this.assertOpen();
    return this.state.keys;
  }

  kvCount(): number {
    return this.state.keys.size;
  }

  /** @internal */
  readTxn(txn: TxnCommand): CommandOutcome {
    // The codec knows every rule for the fields of a command.
    encodeStamped({ requestId: "read", timeMs: 0, wallMs: 0, command: txn });
    if (txn.type !== "txn" || !onlyReads(txn)) throw invalidArgument("txn", txn, "a transaction that only reads");
    this.assertOpen();
    const { state } = this;
    return { logId: state.appliedLogId, ...applyTxn(txn, { state, events: [], wallMs: 0, caller: undefined }) };
  }

  /** Returns all services. They share their instance objects with the state, so the caller must not modify them. */
  services(): Service[] {
    return this.state.services.values().map(({ whole }) => whole);
  }

  service(name: string): Service | undefined {
    checkString("name", name, 0);
    return this.state.services.get(name)?.whole;
  }

  /** @internal */
  servicesNamed(lowerName: string): Service[] {
    checkString("lowerName", lowerName, 0);
    return this.state.services.named(lowerName).map(({ whole }) => whole);
  }

  /** @internal */
  servicesFrom(name: string): IteratorObject<Service> {
    checkString("name", name, 0);
    return this.state.services.from(name).map(({ whole }) => whole);
  }

  /** @internal */
  inUseCount(service: string): number {
    checkString("service", service, 0);
    return this.state.services.get(service)?.inUseCount ?? 0;
  }

  /** @internal */
  instancesOnMachine(machineKey: string): ReturnType<StateReader["instancesOnMachine"]> {
    checkString("machineKey", machineKey, 0);
    return this.state.services.onMachine([machineKey]);
  }

  /** @internal */
  instancesOfOwner(owner: string): ReturnType<StateReader["instancesOfOwner"]> {
    checkString("owner", owner, 0);
    return this.state.services.ofOwner(owner);
  }

  /** @internal */
  instance(name: InstanceName): ServiceInstance | undefined {
    checkObject("name", name);
    checkString("name.service", name.service, 0);
    checkString("name.id", name.id, 0);
    return this.state.services.instance(name);
  }

  /** @internal */
  machines(): readonly Machine[] {
    return this.state.machines.values();
  }

  /** @internal */
  machineCount(): number {
    return this.state.machines.leasedCount;
  }

  /** @internal */
  machine(name: string): Machine | undefined {
    checkString("name", name, 0);
    return this.state.machines.get(name);
  }

  /** @internal */
  drainedMachine(machineKey: string): Machine | undefined {
    checkString("machineKey", machineKey, 0);
    return this.state.machines.drainedWith(machineKey)[0];
  }

  /** @internal */
  zoneDrain(zone: string): ReturnType<StateReader["zoneDrain"]> {
    checkString("zone", zone, 0);
    return this.state.machines.zones.drainOf(zone);
  }

  /** @internal */
  instancesInZone(zone: string): ReturnType<StateReader["instancesInZone"]> {
    checkString("zone", zone, 0);
    return this.state.services.inZone(zone);
  }

  /** @internal */
  appliedMembers(): readonly Member[] {
    return this.state.membership?.members ?? [];
  }

  /** @internal */
  machineOfAgent(agent: string): Machine | undefined {
    checkString("agent", agent, 0);
    return this.state.machines.ofAgent(agent);
  }

  /** @internal */
  agentOfLease(id: LeaseId): string | undefined {
    checkInteger("id", id);
    const { leases, machines, services } = this.state;
    const [first] = services.ofLease(id);
    return leases.get(id)?.agent ?? machines.ofLease(id)?.agent ?? (first && this.instance(first)?.agent);
  }

  /** @internal */
  instancesOfAgent(agent: string): InstanceName[] {
    checkString("agent", agent, 0);
    return this.state.services.ofAgent(agent);
  }

  leases(): Iterable<Lease> {
    return this.state.leases.values();
  }

  /** @internal */
  leasesFrom(id: LeaseId): IteratorObject<Lease> {
    checkInteger("id", id);
    return this.state.leases.from(id);
  }

  lease(id: LeaseId): Lease | undefined {
    checkInteger("id", id);
    return this.state.leases.get(id);
  }

  /** @internal */
  leaseKeyCount(id: LeaseId): number {
    checkInteger("id", id);
    return this.state.leasedKeys.count(id);
  }

  /** @internal */
  leaseInstanceCount(id: LeaseId): number {
    checkInteger("id", id);
    return this.state.services.countOfLease(id);
  }

  leaseKeys(id: LeaseId): string[] {
    checkInteger("id", id);
    return this.state.leasedKeys.of(id).sort(compareText);
  }

  /** @internal */
  leaseHoldings(id: LeaseId): { keys: string[]; services: string[] } {
    checkInteger("id", id);
    const { leasedKeys, locks, services } = this.state;
    return {
      keys: leasedKeys.of(id).concat(locks.ofLease(id)),
      services: services.ofLease(id).map(({ service }) => service),
    };
  }

  locks(): Lock[] {
    return this.state.locks.values();
  }

  /** @internal */
  locksFrom(name: string): IteratorObject<Lock> {
    checkString("name", name, 0);
    return this.state.locks.from(name);
  }

  /** @internal */
  locksOfOwner(owner: string): string[] {
    checkString("owner", owner, 0);
    const { leases, locks } = this.state;
    const claimed = leases.ofOwner(owner).flatMap(({ id }) => locks.ofLease(id));
    return [...new Set([...claimed, ...locks.delayedBy(owner)])].sort(compareText);
  }

  lock(name: string): Lock | undefined {
    checkString("name", name, 0);
    return this.state.locks.get(name);
  }

  /** @internal */
  access(): Access {
    return getAccess(this.state);
  }

  /** @internal */
  isRemovedNode(node: CertifiedNode): boolean {
    checkObject("node", node);
    checkString("node.name", node.name, 0);
    // A machine whose join was interrupted offers the same token again with its next invitation.
    const hasJoinedAgain = node.tokenId !== undefined && this.state.tokens.get(node.tokenId) !== undefined;
    return !hasJoinedAgain && this.state.removedNodes.has(node);
  }

  /** @internal */
  outcome(requestId: string): CommandOutcome | undefined {
    checkString("requestId", requestId, 0);
    return this.state.requests.outcome(parseRequestId(requestId));
  }

  /** @internal */
  digests(): readonly StateDigest[] {
    return this.stateDigests.all;
  }

  /** @internal */
  stateBytes(): number {
    return this.state.ledger.total.bytes;
  }

  /** @internal */
  owners(): IteratorObject<string | null> {
    return this.state.ledger.owners().map((owner) => owner ?? null);
  }

  /** @internal */
  usage(owner: string | null): OwnerUsage {
    if (owner !== null) checkString("owner", owner, 0);
    return this.state.ledger.usage(owner ?? undefined);
  }

  /** @internal */
  sizes(wallMs = 0): StateSizes {
    const { ledger, tokens, machines, services, removedNodes, locks } = this.state;
    return {
      total: { ...ledger.total },
      tokens: { count: tokens.size, bytes: tokens.bytes },
      machines: { count: machines.rows.size, bytes: limitedBytes(this.state) },
      recentRemovalCount: removedNodes.recentCount(wallMs),
      claimCounts: locks
        .values()
        .map(({ claims }) => claims.length)
        .filter((count) => count > 1),
      services: services
        .values()
        .map(({ record, instances, bytes }) => ({ name: record.name, count: instances.size, bytes })),
    };
  }

  /** @internal */
  logTimeMs(): number {
    return this.state.logTimeMs;
  }

  /** @internal */
  refusal(requestId: string): CommandOutcome | undefined {
    checkString("requestId", requestId, 0);
    return this.state.requests.refusal(requestId);
  }

  onChange(listener: (event: ChangeEvent) => void): () => void {
    checkFunction("listener", listener);
    return this.feed.listen(listener);
  }

  /** @internal */
  onMachineChange(listener: Parameters<StateReader["onMachineChange"]>[0]): () => void {
    checkFunction("listener", listener);
    return this.feed.listen((event) => {
      if (event.type === "machine") listener(event);
    });
  }

  /** @internal */
  onCommands(listener: () => void): () => void {
    checkFunction("listener", listener);
    return this.feed.listenCommands(listener);
  }

  onReset(listener: (logId: LogId) => void): () => void {
    checkFunction("listener", listener);
    return this.feed.listenReset(listener);
  }

  /** Returns the changes after a log id. The history never reaches back before the last restored snapshot. */
  changesSince(logId: LogId, limit: number, hasKey?: (key: string) => boolean): Changes {
    checkInteger("logId", logId);
    checkLimit("limit", limit);
    if (hasKey !== undefined) checkFunction("hasKey", hasKey);
    return this.state.history.since(logId, limit, hasKey);
  }

  /** @internal */
  protected assertOpen(): void {
    if (this.isClosed) throw new DisterError("DISTER_ERR_STOPPED", { what: "the store" });
  }
}

function checkLimit(field: string, limit: number): void {
  if (limit !== Number.POSITIVE_INFINITY) checkInteger(field, limit);
}
