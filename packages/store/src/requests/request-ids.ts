import type { RequestIdParts } from "@dister/model";
import { type CommandOutcome, LIMITS } from "@dister/types";
import { busy, Rejection } from "../core/command.ts";
import { RowMap, type Rows } from "../core/row-map.ts";

/** The retained outcomes of a session. A request id without a number has the number 0 in a session of its own. */
export interface Session {
  readonly id: string;
  /** Name of the token of its requests, whose id is a part of `id`; absent without one. */
  readonly owner?: string | undefined;
  /** Log time of its last command. */
  readonly timeMs: number;
  /** Requests with lower numbers are finished, and their outcomes are not retained. */
  readonly openFrom: number;
  /** By number, in log order. */
  readonly outcomes: ReadonlyMap<number, CommandOutcome>;
}

interface MutableSession extends Session {
  timeMs: number;
  openFrom: number;
  readonly outcomes: Map<number, CommandOutcome>;
  /** Size of the records in the outcomes, as JSON. */
  recordBytes: number;
  /** When it was created or copied, see `RequestIds.#generation`. */
  readonly generation: number;
}

/** Sessions expire together with all others of the same second. */
const SECOND_MS = 1_000;
/** Rejections that are not stored in the state, but retained by this node. */
const UNSTORED_MAX = 1_000;
const NEW_SESSION: Pick<Session, "openFrom" | "outcomes"> = { openFrom: 1, outcomes: new Map() };

/**
 * The outcomes that repeated requests get. A session expires when `LIMITS.requestIdRetentionMs` and up to a second have
 * passed since its last command, depending only on log time, or earlier if there are too many sessions.
 */
export class RequestIds implements Rows<Session> {
  readonly #sessions = new RowMap<string, MutableSession>();
  /** Increases whenever sessions are passed to a reader. Those of earlier generations are copied before a change. */
  #generation = 0;
  /** Sessions by the second of their last command. */
  readonly #bySecond = new Map<number, Set<MutableSession>>();
  #second = 0;
  /** Number of request ids without a number. */
  #plain = 0;
  #recordBytes = 0;
  readonly #sizes = new WeakMap<object, number>();
  /** The newest refusals. They are no part of the state, because refused requests are not remembered. */
  readonly #refusals = new Map<string, CommandOutcome>();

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

  /** Size of all retained records of transactions. */
  get recordBytes(): number {
    return this.#recordBytes;
  }

  outcome({ session, number }: RequestIdParts): CommandOutcome | undefined {
    return this.#sessions.get(session)?.outcomes.get(number);
  }

  /** Returns the last refusal of a request by this node, if it is one of the newest. */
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
   * Rejects a request that cannot be remembered or is finished.
   * @throws Rejection `DISTER_ERR_BUSY`, `DISTER_ERR_INVALID`.
   */
  assertAcceptable({ session: id, number, openFrom }: RequestIdParts): void {
    if (number === 0) {
      if (this.#plain >= LIMITS.requestIdsMax) throw busy("the number of retained request ids", LIMITS.requestIdsMax);
      return;
    }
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
   * Rejects a request that returns records while its session retains too many. The lowest open one always passes, so that the
   * client can confirm the others.
   * @throws Rejection `DISTER_ERR_BUSY`.
   */
  assertRoomForRecords({ session: id, number, openFrom }: RequestIdParts): void {
    if (number === openFrom || (this.#sessions.get(id)?.recordBytes ?? 0) < LIMITS.sessionRecordsBytesMax) return;
    throw busy("the size of the unconfirmed results of a session", LIMITS.sessionRecordsBytesMax);
  }

  /** Remembers the outcome of a new request and forgets those that its client has confirmed. */
  add(request: RequestIdParts, outcome: CommandOutcome, { timeMs, owner }: Pick<Session, "timeMs" | "owner">): void {
    const { session: id, number, openFrom } = request;
    const known = this.#sessions.get(id);
    const session = known === undefined ? this.#copy({ id, owner, timeMs, ...NEW_SESSION }, 0) : this.#toChange(known);
    this.#touch(session, timeMs);
    confirm(session, openFrom);
    if (number === 0) this.#plain++;
    session.outcomes.set(number, outcome);
    if (outcome.records !== undefined || session.recordBytes > 0) this.#countRecords(session);
  }

  #countRecords(session: MutableSession): void {
    this.#recordBytes -= session.recordBytes;
    session.recordBytes = 0;
    for (const { records } of session.outcomes.values()) {
      if (records === undefined) continue;
      if (!this.#sizes.has(records)) this.#sizes.set(records, Buffer.byteLength(JSON.stringify(records)));
      session.recordBytes += this.#sizes.get(records)!;
    }
    this.#recordBytes += session.recordBytes;
  }

  /** Adds a session of a saved state. */
  restore(session: Session): void {
    if (session.outcomes.has(0)) this.#plain++;
    this.#countRecords(this.#copy(session, 0));
  }

  /** Sets the log time of a saved state, which has no expired sessions. */
  startAt(logTimeMs: number): void {
    this.#second = Math.floor(logTimeMs / SECOND_MS);
  }

  /** Removes the expired sessions. */
  expire(logTimeMs: number): void {
    const second = Math.floor(logTimeMs / SECOND_MS);
    if (second !== this.#second) {
      this.#second = second;
      for (const last of this.#bySecond.keys()) {
        if (second - last > LIMITS.requestIdRetentionMs / SECOND_MS) this.#remove(last);
      }
    }
    while (this.#sessions.size > LIMITS.requestSessionsMax) this.#remove(Math.min(...this.#bySecond.keys()));
  }

  #remove(second: number): void {
    for (const { id, outcomes, recordBytes } of this.#bySecond.get(second)!) {
      this.#sessions.delete(id);
      this.#recordBytes -= recordBytes;
      if (outcomes.has(0)) this.#plain--;
    }
    this.#bySecond.delete(second);
  }

  #toChange(session: MutableSession): MutableSession {
    if (session.generation === this.#generation) return session;
    this.#bySecond.get(secondOf(session))!.delete(session);
    return this.#copy(session, session.recordBytes);
  }

  /** Stores a copy that can be changed until the next reader gets it. */
  #copy({ id, owner, timeMs, openFrom, outcomes }: Session, recordBytes: number): MutableSession {
    const generation = this.#generation;
    const session = { id, owner, timeMs, openFrom, outcomes: new Map(outcomes), recordBytes, generation };
    this.#sessions.set(id, session);
    this.#addToSecond(session);
    return session;
  }

  #addToSecond(session: MutableSession): void {
    const sessions = this.#bySecond.get(secondOf(session));
    if (sessions === undefined) this.#bySecond.set(secondOf(session), new Set([session]));
    else sessions.add(session);
  }

  #touch(session: MutableSession, timeMs: number): void {
    const last = secondOf(session);
    session.timeMs = timeMs;
    if (secondOf(session) === last) return;
    const sessions = this.#bySecond.get(last)!;
    sessions.delete(session);
    if (sessions.size === 0) this.#bySecond.delete(last);
    this.#addToSecond(session);
  }
}

function secondOf({ timeMs }: Session): number {
  return Math.floor(timeMs / SECOND_MS);
}

function confirm(session: MutableSession, openFrom: number): void {
  const confirmed = openFrom - session.openFrom;
  if (confirmed <= 0) return;
  // Numbers may skip a long range, so go through the shorter list.
  if (confirmed > session.outcomes.size) {
    for (const number of session.outcomes.keys()) {
      if (number > 0 && number < openFrom) session.outcomes.delete(number);
    }
  } else for (let number = session.openFrom; number < openFrom; number++) session.outcomes.delete(number);
  session.openFrom = openFrom;
}
