import { parseRequestId } from "@dister/model";
import {
  type Access,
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
  type Service,
  type StateDigest,
  type StateReader,
} from "@dister/types";
import { ChangeFeed } from "./change-feed.ts";
import { StateDigests } from "./digest.ts";
import { rangeOf } from "./keys/key-range.ts";
import { bytesOfState, type State } from "./state.ts";

/** The methods of a store that read. */
export class StoreReader implements StateReader {
  /** The current state, or the preceding one while a large entry is applied in several turns. */
  protected visible: State;
  protected isClosed = false;
  protected readonly feed: ChangeFeed;
  protected readonly stateDigests: StateDigests = new StateDigests();

  protected constructor(logger: Logger, state: State) {
    this.visible = state;
    this.feed = new ChangeFeed(logger, state.appliedLogId);
  }

  appliedLogId(): LogId {
    return this.visible.appliedLogId;
  }

  serviceLogId(): LogId {
    return this.visible.serviceLogId;
  }

  kv(key: string): KvRecord | undefined {
    return this.#keys.get(key);
  }

  kvVersions(key: string): readonly KeyVersion[] {
    const { versions, applied } = this.visible;
    // An entry that is being applied has added versions already.
    return versions.of(key).filter(({ untilIndex }) => untilIndex <= applied.index);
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
    return this.visible.keys;
  }

  kvCount(): number {
    return this.visible.keys.size;
  }

  /** Returned services share their instances with the state and must not be modified. */
  services(): Service[] {
    return this.visible.services.values();
  }

  service(name: string): Service | undefined {
    return this.visible.services.get(name);
  }

  leases(): Iterable<Lease> {
    return this.visible.leases.values();
  }

  lease(id: LeaseId): Lease | undefined {
    return this.visible.leases.get(id);
  }

  leaseKeyCount(id: LeaseId): number {
    return this.visible.leasedKeys.count(id);
  }

  locks(): Lock[] {
    return this.visible.locks.values();
  }

  lock(name: string): Lock | undefined {
    return this.visible.locks.get(name);
  }

  access(): Access {
    return this.visible.access;
  }

  outcome(requestId: string): CommandOutcome | undefined {
    return this.visible.requests.outcome(parseRequestId(requestId));
  }

  digests(): readonly StateDigest[] {
    return this.stateDigests.all;
  }

  stateBytes(): number {
    return bytesOfState(this.visible);
  }

  logTimeMs(): number {
    return this.visible.logTimeMs;
  }

  refusal(requestId: string): CommandOutcome | undefined {
    return this.visible.requests.refusal(requestId);
  }

  onChange(listener: (event: ChangeEvent) => void): () => void {
    return this.feed.listen(listener);
  }

  onReset(listener: (logId: LogId) => void): () => void {
    return this.feed.listenReset(listener);
  }

  /** The history starts at the earliest when the store was opened. */
  changesSince(logId: LogId, limit: number, hasKey?: (key: string) => boolean): Changes {
    return this.feed.since(logId, limit, hasKey);
  }

  protected assertOpen(): void {
    if (this.isClosed) throw new DisterError("DISTER_ERR_STOPPED", { what: "the store" });
  }
}
