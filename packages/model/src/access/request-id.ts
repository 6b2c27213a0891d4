import { isDisterError, LIMITS } from "@dister/types";

/** The parts of a request id. */
export interface RequestIdParts {
  /** The name of the session. For an id that is not numbered, it is the whole id. */
  readonly session: string;
  /** The number of the request within its session, from 1; 0 if the id is not numbered. */
  readonly number: number;
  /** The lowest request number in this session that the client may still retry; 0 if the id is not numbered. */
  readonly openFrom: number;
}

const DIGITS_MAX = 15;
const TILDE = 0x7e;
const ZERO = 0x30;

/**
 * Splits `<session>~<number>~<lowest open number>`, as created by {@link RequestNumbers}. Any other text is an id without
 * a number.
 */
export function parseRequestId(requestId: string): RequestIdParts {
  const second = tildeBefore(requestId, requestId.length);
  const first = tildeBefore(requestId, second);
  const number = first > 0 ? numberIn(requestId, first + 1, second) : 0;
  const openFrom = number > 0 ? numberIn(requestId, second + 1, requestId.length) : 0;
  if (openFrom === 0 || openFrom > number) return { session: requestId, number: 0, openFrom: 0 };
  return { session: requestId.slice(0, first), number, openFrom };
}

/**
 * Returns the request id for a key that a caller has chosen. It is never a numbered id, whatever the key looks like, and
 * different keys get different ids.
 */
export function opaqueRequestId(key: string): string {
  return key.includes("~") ? `${key}~` : key;
}

/**
 * Returns the position of the last `~` before `end`, or a negative number. Written as a loop for speed, because every member
 * parses the id of every write.
 */
function tildeBefore(text: string, end: number): number {
  let at = end - 1;
  while (at >= 0 && text.charCodeAt(at) !== TILDE) at--;
  return at;
}

/** Parses a part of a text as a positive integer. Returns 0 unless the part consists of digits without a leading zero. */
function numberIn(text: string, start: number, end: number): number {
  if (end - start > DIGITS_MAX) return 0;
  let number = 0;
  for (let at = start; at < end; at++) {
    const digit = text.charCodeAt(at) - ZERO;
    number = number * 10 + digit;
    if (digit < 0 || digit > 9 || number === 0) return 0;
  }
  return number;
}

interface Session {
  readonly name: string;
  last: number;
  openFrom: number;
  /** Numbers of the open requests. */
  readonly open: Set<number>;
}

/** A request that the client may still retry with the same request id. */
export interface OpenRequest {
  readonly id: string;
  readonly number: number;
  readonly session: Session;
}

/**
 * Creates the request ids of one client. Requests are numbered within a session, and each id also names the lowest number that is
 * still open. The cluster can then drop the outcomes of earlier requests, instead of keeping them for
 * `LIMITS.requestIdRetentionMs` (Raft dissertation §6.3).
 *
 * A request whose outcome is unknown stays open forever, so the client starts a new session after it.
 */
export class RequestNumbers {
  readonly #name: string;
  #sessions = 1;
  #session: Session;

  /** @param name - unique for each client and start, 1 to 60 visible ASCII characters. */
  constructor(name: string) {
    this.#name = name;
    this.#session = newSession(name);
  }

  /** Runs one request with a new id. After an error with an unknown effect, the id remains valid for repetitions. */
  async run<T>(request: (requestId: string) => Promise<T>): Promise<T> {
    const open = this.open();
    let isKnown = false;
    try {
      const result = await request(open.id);
      isKnown = true;
      return result;
    } catch (error) {
      isKnown = isDisterError(error) && error.effect !== "unknown";
      throw error;
    } finally {
      this.settle(open, isKnown);
    }
  }

  open(): OpenRequest {
    // Start a new session if one slow request is far behind, because it makes the cluster keep the outcomes of all later
    // requests.
    if (this.#session.last - this.#session.openFrom >= LIMITS.requestsOpenMax / 2) this.#renew();
    const session = this.#session;
    const number = ++session.last;
    session.open.add(number);
    return { id: `${session.name}~${number}~${session.openFrom}`, number, session };
  }

  /**
   * Call this when the request will not be repeated by this client.
   * @param isKnown - false if the outcome is unknown. The id then stays valid, so that the application can repeat the request
   * with it.
   */
  settle({ session, number }: OpenRequest, isKnown: boolean): void {
    if (!isKnown) {
      if (session === this.#session) this.#renew();
      return;
    }
    session.open.delete(number);
    while (session.openFrom <= session.last && !session.open.has(session.openFrom)) session.openFrom++;
  }

  #renew(): void {
    this.#session = newSession(`${this.#name}.${this.#sessions++}`);
  }
}

function newSession(name: string): Session {
  return { name, last: 0, openFrom: 1, open: new Set() };
}
