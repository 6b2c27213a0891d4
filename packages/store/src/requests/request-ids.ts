import type { RequestIdParts } from "@dister/model/access";
import { type CommandOutcome, isDisterError, LIMITS } from "@dister/types";
import { busy, Rejection } from "../core/command.ts";
import { contentBytes, type Ledger, type Owner, textBytes } from "../core/ledger.ts";
import { RowMap, type Rows } from "../core/row-map.ts";

/**
 * The stored outcomes of one client session, whose requests are numbered. A request id without a number is stored as number 0 in
 * a session of its own.
 */
export interface Session {
  readonly id: string;
  /** Name of the token that sent the requests; absent if there was no token. The token's id is a part of `id`. */
  readonly owner?: string | undefined;
  /** Log time of its last command. */
  readonly timeMs: number;
  /** Requests with lower numbers are finished, and their outcomes are not retained. */
  readonly openFrom: number;
  /** The outcomes by request number, in log order. */
  readonly outcomes: ReadonlyMap<number, CommandOutcome>;
}

interface MutableSession extends Session {
  timeMs: number;
  openFrom: number;
  readonly outcomes: Map<number, CommandOutcome>;
  /**
   * The memory of this client session's stored request outcomes, in bytes. It counts toward the limit of the token that sent the
   * requests.
   */
  outcomeBytes: number;
  /**
   * The value of `RequestIds.#generation` when this object was created or copied. If that counter has increased since, a reader
   * may hold this object, so it must be copied before a change.
   */
  readonly generation: number;
}

/** Sessions are grouped by the second of their last command, and each group expires together. */
const SECOND_MS = 1_000;
/** How many refusals a node remembers locally. Refusals are not stored in the replicated state. */
const UNSTORED_MAX = 1_000;
/** Estimated memory of a session, of an outcome, and of a record or an error in an outcome. Strings are counted separately. */
const SESSION_BYTES = 300;
const OUTCOME_BYTES = 80;
const RECORD_BYTES = 200;
/** Numbered requests, whose outcomes are confirmed soon, are accepted up to this multiple of a quota. */
const NUMBERED_FACTOR = 1.2;
/** Commands that delete or release are accepted up to this multiple of a quota, and of the total for all owners. */
const RESERVE_FACTOR = 1.4;
const ERASED = { code: "DISTER_ERR_ERASED", message: new Rejection("DISTER_ERR_ERASED").message, details: {} } as const;
const NEW_SESSION: Pick<Session, "openFrom" | "outcomes"> = { openFrom: 1, outcomes: new Map() };

/**
 * Stores the outcomes of recent requests, so that a retried request gets its first outcome and is not applied again.
 *
 * Outcomes are grouped into sessions. An outcome is dropped when its client confirms it. A session expires
 * `LIMITS.requestIdRetentionMs` (plus up to a second) of log time after its last command, or earlier if its owner has too many
 * sessions. A session that a reader may hold is never modified: it is copied first.
 */
export class RequestIds implements Rows<Session> {
  readonly #sessions = new RowMap<string, MutableSession>();
  /** Increases whenever sessions are handed to a reader. A session of an earlier generation is copied before it is changed. */
  #generation = 0;
  /** The sessions of each owner by the second of their last command. */
  readonly #byOwner = new Map<Owner, Map<number, Set<MutableSession>>>();
  /** The state machine's current time (log time), in whole seconds since the cluster was bootstrapped. */
  #second = 0;
  /** The most recent refusals, by request id. They are local to this node, because the state does not record refused requests. */
  readonly #refusals = new Map<string, CommandOutcome>();
  /** For each key, the outcomes that contain a record of it. A purge would take too long to search all sessions. */
  readonly #byKey = new Map<string, Map<CommandOutcome, Pick<RequestIdParts, "session" | "number">>>();

  readonly #ledger: Ledger;

  constructor(ledger: Ledger) {
    this.#ledger = ledger;
  }

  get size(): number {
    return this.#sessions.size;
  }

  frozen(): Iterable<Session> {
    this.#generation++;
    return this.#sessions.frozen();
  }

  takeChanges(): Iterable<readonly [string, Session | undefined]> {
    this.#generation++;
    return this.#sessions.takeChanges();
  }

  outcome({ session, number }: RequestIdParts): CommandOutcome | undefined {
    return this.#sessions.get(session)?.outcomes.get(number);
  }

  /** Returns the outcome with which a request was last refused, if this node still remembers it. */
  refusal(requestId: string): CommandOutcome | undefined {
    return this.#refusals.size === 0 ? undefined : this.#refusals.get(requestId);
  }

  refuse(requestId: string, outcome: CommandOutcome): void {
    this.#refusals.delete(requestId);
    this.#refusals.set(requestId, outcome);
    const [oldest] = this.#refusals.keys();
    if (this.#refusals.size > UNSTORED_MAX) this.#refusals.delete(oldest!);
  }

  /**
   * Checks the sequence number of a client's request. It rejects the request if the client has already confirmed its outcome, or
   * if the number is too far above that of the client's oldest unfinished request.
   * @throws Rejection `DISTER_ERR_BUSY`, `DISTER_ERR_INVALID`.
   */
  assertAcceptable({ session: id, number, openFrom }: RequestIdParts): void {
    if (number === 0) return;
    const finished = this.#sessions.get(id)?.openFrom ?? 1;
    if (number < finished) {
      const allowed = `a number from ${finished} on, because the client has confirmed all earlier outcomes`;
      throw new Rejection("DISTER_ERR_INVALID", { field: "request id", got: number, allowed });
    }
    if (number - openFrom >= LIMITS.requestsOpenMax) {
      throw busy("the number of open requests of a session", LIMITS.requestsOpenMax);
    }
  }

  /**
   * Makes room for the outcome of a new request. While `owner` (a token name) has no room for it within its memory
   * limit, its oldest client sessions are evicted. Recent sessions stay, because their requests may still be retried. If they
   * alone are far too large, the new request is rejected. For that decision, a limit below the default counts as the default.
   * @throws Rejection `DISTER_ERR_QUOTA`, `DISTER_ERR_BUSY`.
   */
  makeRoom({ session: id }: RequestIdParts, owner: Owner, canUseReserve: boolean): void {
    const quota = this.#ledger.quota(owner, "requestBytes");
    const isAbove = (bytes: number): boolean => this.#ledger.used(owner).requestBytes > bytes;
    const recentFrom = this.#second - LIMITS.requestIdRetentionMsMin / SECOND_MS;
    const fullBytes = Math.max(0, quota - sessionBytes(id) - OUTCOME_BYTES);
    while (isAbove(fullBytes) && this.#oldestSecond(owner) < recentFrom) this.removeOldest(owner);
    // Never refuse the cluster's own commands, which have no owner: it must always be able to end leases.
    if (canUseReserve && owner === undefined) return;
    if (isAbove((canUseReserve ? RESERVE_FACTOR : NUMBERED_FACTOR) * Math.max(quota, LIMITS.ownerRequestBytesMax))) {
      this.#assertBytes(owner, OUTCOME_BYTES);
    }
  }

  /**
   * Rejects a request if there is no room to store its outcome for retries. Only two kinds of requests are checked: those whose
   * id has no sequence number, which are kept for the full retention time, and those that return records. A client's oldest
   * unfinished request always passes, so that the client can make progress and release its other outcomes.
   * @throws Rejection `DISTER_ERR_QUOTA`, `DISTER_ERR_BUSY`.
   */
  assertRoom({ session: id, number, openFrom }: RequestIdParts, owner: Owner, returnsRecords: boolean): void {
    if (number > 0 && (!returnsRecords || number === openFrom)) return;
    this.#assertBytes(owner, sessionBytes(id) + OUTCOME_BYTES);
    if ((this.#sessions.get(id)?.outcomeBytes ?? 0) < LIMITS.sessionRecordsBytesMax) return;
    throw busy("the size of the unconfirmed results of a session", LIMITS.sessionRecordsBytesMax);
  }

  /**
   * Stores the outcome of a new request for retries, and drops the earlier outcomes that the same client has confirmed receiving.
   */
  add(request: RequestIdParts, outcome: CommandOutcome, { timeMs, owner }: Pick<Session, "timeMs" | "owner">): void {
    const { session: id, number, openFrom } = request;
    // Evict before adding, so that the new outcome is not evicted before its caller has read it.
    while (this.#ledger.total.requestBytes > RESERVE_FACTOR * LIMITS.requestBytesMax) {
      this.removeOldest(this.#ledger.largest("requestBytes"));
    }
    const known = this.#sessions.get(id);
    const session = known === undefined ? this.restore({ id, owner, timeMs, ...NEW_SESSION }) : this.#toChange(known);
    this.#touch(session, timeMs);
    this.#confirm(session, openFrom);
    this.#remember(session, number, outcome);
  }

  /**
   * Replaces each stored request outcome that contains a value of `key` with an error. A retry of such a request gets that error,
   * and is still not applied a second time.
   */
  eraseResults(key: string): void {
    for (const [outcome, { session: id, number }] of this.#byKey.get(key) ?? []) {
      const session = this.#toChange(this.#sessions.get(id)!);
      this.#count(session, -outcomeBytes(outcome));
      this.#removeFromKeys(outcome);
      const { records: _records, failed: _failed, ...kept } = outcome;
      // The outcome is replaced in place, so that all members keep the outcomes of a session in the same order.
      this.#remember(session, number, { ...kept, error: ERASED });
    }
  }

  /** Adds a session, which is either new or loaded from a saved state. */
  restore(session: Session): MutableSession {
    this.#ledger.add(session.owner, "requestBytes", sessionBytes(session.id));
    const copy = this.#copy(session, 0);
    for (const [number, outcome] of session.outcomes) this.#remember(copy, number, outcome);
    return copy;
  }

  /** Sets the current log time after a saved state was loaded. Such a state contains no expired sessions. */
  startAt(logTimeMs: number): void {
    this.#second = Math.floor(logTimeMs / SECOND_MS);
  }

  /** Removes the expired sessions. */
  expire(logTimeMs: number): void {
    const second = Math.floor(logTimeMs / SECOND_MS);
    if (second === this.#second) return;
    this.#second = second;
    for (const [owner, seconds] of this.#byOwner) {
      for (const last of seconds.keys()) {
        if (second - last > LIMITS.requestIdRetentionMs / SECOND_MS) this.#remove(owner, last);
      }
    }
  }

  /**
   * Removes an owner's least recently used client session, and all its other sessions that were last used in the same second.
   * They are removed together because a restart loses the order among them.
   * @returns the number of removed sessions.
   */
  removeOldest(owner: Owner): number {
    return this.#byOwner.has(owner) ? this.#remove(owner, this.#oldestSecond(owner)) : 0;
  }

  /** As {@link Ledger.assertRoom}. A rejection at the quota says when the owner's oldest session can make room. */
  #assertBytes(owner: Owner, bytes: number): void {
    try {
      this.#ledger.assertRoom(owner, "requestBytes", bytes);
    } catch (error) {
      if (!isDisterError(error, "DISTER_ERR_QUOTA") || !this.#byOwner.has(owner)) throw error;
      const retryAfterMs = (this.#oldestSecond(owner) + 1 - this.#second) * SECOND_MS + LIMITS.requestIdRetentionMsMin;
      throw new Rejection(error.code, { ...error.details, retryAfterMs });
    }
  }

  /** Drops a client session's stored outcomes for the requests numbered below `openFrom`, which the client will no longer retry. */
  #confirm(session: MutableSession, openFrom: number): void {
    const { outcomes } = session;
    const confirmed = openFrom - session.openFrom;
    if (confirmed <= 0) return;
    // Request numbers can jump far ahead, so iterate over the stored outcomes or over the number range, whichever is shorter.
    if (confirmed > outcomes.size) {
      for (const number of outcomes.keys()) if (number > 0 && number < openFrom) this.#forget(session, number);
    } else for (let number = session.openFrom; number < openFrom; number++) this.#forget(session, number);
    session.openFrom = openFrom;
  }

  #remember(session: MutableSession, number: number, outcome: CommandOutcome): void {
    session.outcomes.set(number, outcome);
    this.#count(session, outcomeBytes(outcome));
    const request = { session: session.id, number };
    for (const record of outcome.records ?? []) {
      if (record !== null) this.#byKey.getOrInsertComputed(record.key, () => new Map()).set(outcome, request);
    }
  }

  #forget(session: MutableSession, number: number): void {
    const outcome = session.outcomes.get(number);
    if (outcome === undefined) return;
    session.outcomes.delete(number);
    this.#count(session, -outcomeBytes(outcome));
    this.#removeFromKeys(outcome);
  }

  #count(session: MutableSession, bytes: number): void {
    session.outcomeBytes += bytes;
    this.#ledger.add(session.owner, "requestBytes", bytes);
  }

  #removeFromKeys(outcome: CommandOutcome): void {
    for (const record of outcome.records ?? []) {
      if (record === null) continue;
      const outcomes = this.#byKey.get(record.key);
      outcomes?.delete(outcome);
      if (outcomes?.size === 0) this.#byKey.delete(record.key);
    }
  }

  #oldestSecond(owner: Owner): number {
    return Math.min(...this.#byOwner.get(owner)!.keys());
  }

  #remove(owner: Owner, second: number): number {
    const sessions = [...this.#byOwner.get(owner)!.get(second)!];
    for (const session of sessions) {
      this.#sessions.delete(session.id);
      for (const outcome of session.outcomes.values()) this.#removeFromKeys(outcome);
      this.#removeFromSecond(session);
      this.#ledger.add(owner, "requestBytes", -sessionBytes(session.id) - session.outcomeBytes);
    }
    return sessions.length;
  }

  #toChange(session: MutableSession): MutableSession {
    if (session.generation === this.#generation) return session;
    this.#removeFromSecond(session);
    return this.#copy(session, session.outcomeBytes);
  }

  /** Stores and returns a copy of a session. The copy can be modified until sessions are next handed to a reader. */
  #copy({ id, owner, timeMs, openFrom, outcomes }: Session, outcomeBytes: number): MutableSession {
    const generation = this.#generation;
    const session = { id, owner, timeMs, openFrom, outcomes: new Map(outcomes), outcomeBytes, generation };
    this.#sessions.set(id, session);
    this.#addToSecond(session);
    return session;
  }

  #addToSecond(session: MutableSession): void {
    const seconds = this.#byOwner.getOrInsertComputed(session.owner, () => new Map<number, Set<MutableSession>>());
    seconds.set(secondOf(session), (seconds.get(secondOf(session)) ?? new Set<MutableSession>()).add(session));
  }

  #removeFromSecond(session: MutableSession): void {
    const seconds = this.#byOwner.get(session.owner)!;
    const sessions = seconds.get(secondOf(session))!;
    sessions.delete(session);
    if (sessions.size === 0) seconds.delete(secondOf(session));
    if (seconds.size === 0) this.#byOwner.delete(session.owner);
  }

  #touch(session: MutableSession, timeMs: number): void {
    const isMoved = secondOf({ timeMs }) !== secondOf(session);
    if (isMoved) this.#removeFromSecond(session);
    session.timeMs = timeMs;
    if (isMoved) this.#addToSecond(session);
  }
}

function secondOf({ timeMs }: Pick<Session, "timeMs">): number {
  return Math.floor(timeMs / SECOND_MS);
}

function sessionBytes(id: string): number {
  return SESSION_BYTES + id.length;
}

function outcomeBytes({ error, records = [] }: CommandOutcome): number {
  // The message counts twice, because the error's details repeat a part of it.
  let bytes = OUTCOME_BYTES + (error === undefined ? 0 : RECORD_BYTES + 2 * textBytes(error.message));
  for (const record of records)
    bytes += record === null ? 8 : RECORD_BYTES + textBytes(record.key) + contentBytes(record);
  return bytes;
}
