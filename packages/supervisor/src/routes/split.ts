// Chooses the version for each request while two versions run. packages/deploy/docs/judging.md has these rules as a table.

import type { Rng } from "@dister/types";
import type { Pair, Side } from "../core/traffic.ts";
import { cookieText, sideOf } from "./cookie.ts";
import type { Visit } from "./visit.ts";

/** What the split needs to know about a request. */
export interface Arrival {
  /**
   * - `repeatable`: a GET or HEAD without a body.
   * - `asset`: such a request for a static file.
   * - `single`: any other request.
   *
   * Upgrades and the polls of socket.io have no kind, and are never drawn.
   */
  readonly kind?: "asset" | "repeatable" | "single" | undefined;
  readonly visit: Visit;
}

/** The version that a request is meant for. */
export interface Assignment {
  /** Undefined if the ordinary processes are to answer. */
  readonly side: Side | undefined;
  /** The probability with which this very request was drawn for the new version. Undefined if it was not drawn. */
  readonly share?: number | undefined;
  /** The comparison in which the caller takes part; 0 for none. */
  readonly round: number;
  /** The number of the browser, if it has a valid cookie or is about to get one. */
  readonly visitor?: number | undefined;
  /** The version that its valid cookie names. */
  readonly cookieSide?: Side | undefined;
  /** Only the lack of a cookie says that its page is an old one. The browser may also have refused the cookie of a new page. */
  readonly isGuess?: boolean | undefined;
}

/** The state of the comparison when a request arrives. */
export interface Moment {
  /** The comparison for which new callers are drawn; 0 for none. */
  readonly round: number;
  readonly nowMs: number;
}

export const UNASSIGNED: Assignment = { side: undefined, round: 0 };

/** How many more drawn requests may wait at the new version than the old version explains; fewer after one of them has hung. */
const WAITING_EXCESS = { usual: 4, afterHang: 1 };
/** If requests wait at the old version, as long polls do, the new version may have this many times its share of them. */
const WAITING_SLACK = 1.5;
/** After a drawn request has failed for good, the new version gets no such request for this long. */
const REST_MS = 1_000;

/**
 * A request goes to the version of the page that has caused it. Any other request is drawn, unless the new version is in trouble
 * before its promotion. Whether a request is drawn depends only on earlier requests, so each draw is fair. Only drawn requests can
 * show trouble, because anybody can send others to the version of their choice.
 */
export class Split {
  readonly #rng: Pick<Rng, "next">;
  /** The drawn requests without an outcome: those at the new version, and how many of them the old version explains. */
  readonly #waiting = { new: 0, explained: 0 };
  #excessMax = WAITING_EXCESS.usual;
  #restEndMs = 0;

  constructor(rng: Pick<Rng, "next">) {
    this.#rng = rng;
  }

  /** The caller must pass each drawn result to {@link settle} once. */
  assign(arrival: Arrival, pair: Pair, moment: Moment): Assignment {
    const { isPageLoad, isFromPage, cookie } = arrival.visit;
    const { hasCookies } = pair;
    const cookieSide = hasCookies && cookie !== undefined ? sideOf(cookie, pair.id) : undefined;
    const known = cookieSide === undefined ? undefined : cookie;
    const pageSide = cookieSide ?? (hasCookies && isFromPage ? pair.unmarkedPages : undefined);
    const round = known?.round === moment.round ? moment.round : 0;
    const isGuess = cookieSide === undefined && pageSide === "old" && pair.share > 0;
    const staying = { side: pageSide, round, visitor: known?.visitor, cookieSide, isGuess };
    if (hasCookies && isPageLoad) return this.#assignPage(arrival, { pair, moment, staying });
    return pageSide === undefined ? this.#draw(arrival, pair, moment) : staying;
  }

  /** Assigns the load of a page. @param staying - the result if the visitor keeps the version of the last page. */
  #assignPage(
    arrival: Arrival,
    { pair, moment, staying }: { pair: Pair; moment: Moment; staying: Assignment },
  ): Assignment {
    const { side: pageSide, round, cookieSide } = staying;
    const visitor = staying.visitor ?? Math.floor(this.#rng.next() * 2 ** 32);
    const isComparing = moment.round > 0;
    // A visitor in the middle of a visit to the old version could lose a session, which would count against the new version.
    const isMidVisit = arrival.visit.isFromPage && (pageSide ?? (pair.share < 1 ? "old" : "new")) === "old";
    if (round > 0) return staying;
    if (isMidVisit && (isComparing || pair.share < 1)) return { ...staying, side: "old", visitor };
    if (cookieSide !== undefined && !isComparing && pair.share < 1) return staying;
    return { ...this.#draw(arrival, pair, moment), visitor, cookieSide };
  }

  /** Records that a request no longer waits. `lost` is a failure that no other process could make good. */
  settle({ side, share }: Assignment, outcome: "hang" | "lost" | "other", nowMs: number): void {
    if (share === undefined) return;
    this.#count(side, share, -1);
    if (side !== "new") return;
    this.#excessMax = outcome === "hang" ? WAITING_EXCESS.afterHang : WAITING_EXCESS.usual;
    if (outcome === "lost") this.#restEndMs = nowMs + REST_MS;
  }

  #draw(
    { kind }: Arrival,
    { newPorts, oldPorts, share: wanted, isPromoted }: Pair,
    { round, nowMs }: Moment,
  ): Assignment {
    const smaller = Math.min(newPorts.length, oldPorts.length);
    if (kind === undefined || kind === "asset" || smaller === 0) return UNASSIGNED;
    if (wanted === 0 || (wanted === 1 && round === 0)) return UNASSIGNED;
    const isCrowded = this.#waiting.new - Math.round(this.#waiting.explained) >= this.#excessMax;
    const isInTrouble = isCrowded || (kind === "single" && nowMs < this.#restEndMs);
    if (isInTrouble && !isPromoted) return { side: "old", round: 0 };
    // A comparison gives both versions equally many callers, and no more than the smaller group of processes can carry.
    if (round > 0 && this.#rng.next() >= (2 * smaller) / (newPorts.length + oldPorts.length)) return UNASSIGNED;
    const share = round > 0 ? 0.5 : wanted;
    const side = this.#rng.next() < share ? "new" : "old";
    this.#count(side, share, 1);
    return { side, share, round };
  }

  #count(side: Side | undefined, share: number, change: 1 | -1): void {
    if (side === "new") this.#waiting.new += change;
    else this.#waiting.explained += (change * WAITING_SLACK * share) / (1 - share);
  }
}

/**
 * Returns the cookie for a page that a version has answered, or undefined if the page needs none, and so may be cached.
 * @param round - the comparison that is open; 0 for none.
 */
export function cookieFor(assignment: Assignment, answered: Side, pair: Pair, round: number): string | undefined {
  const { visitor, cookieSide, side } = assignment;
  if (visitor === undefined) return undefined;
  const isNeeded = pair.isMarking || round > 0 || (pair.share === 1 && (answered === "old" || cookieSide === "old"));
  const cookie = { visitor, round: answered === side ? assignment.round : 0 };
  return isNeeded ? cookieText(cookie, answered, pair.id) : undefined;
}
