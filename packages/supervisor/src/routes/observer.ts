// Turns what happens to requests into the counts of the table of routes. It has no clock and no socket.

import type { Rng } from "@dister/types";
import { ALL_ROUTES, type JudgedCounts, type Symptom, type TrafficReport, type Unit } from "../core/counts.ts";
import type { Pair, Side } from "../core/traffic.ts";
import type { Vote } from "./counter.ts";
import { EvidenceFiles } from "./evidence.ts";
import { RecentTotals } from "./recent-totals.ts";
import type { RouteRecord, RouteTable } from "./route-table.ts";
import { type Arrival, type Assignment, cookieFor, Split, UNASSIGNED } from "./split.ts";
import type { Answer } from "./visit.ts";

/** One request. It is counted once, and only for the version of its first attempt. */
export interface Observation extends Arrival {
  readonly assignment: Assignment;
  /** The trial in which the request has arrived. If that has ended meanwhile, the request is not counted. */
  readonly judged: Judged | undefined;
  state: "assigned" | "waiting" | "answered" | "over";
  /** The process of the first attempt, and whether it runs the version that is being judged. */
  port: number;
  isJudged: boolean;
  startMs: number;
  answer: Answer | undefined;
}

/** What is counted for one version that is being judged, apart from the table. */
interface Judged {
  readonly id: string;
  readonly split: Split;
  readonly files: EvidenceFiles;
  readonly totals: Record<Side, { requests: number; errors: number }>;
  readonly processes: { checks: number; crashes: number };
  repeated: number;
  /** The process that has last shown a suspected symptom. */
  suspectPort?: number;
}

/** A reply is slow if it takes `factor` times as long as usual, and at least `minMs`. */
const SLOW = { factor: 5, minMs: 1_000 };
/** A caller that leaves sooner than this, or than a slow reply takes, has only changed its mind. Any other has given up. */
const GIVE_UP_MS = 200;
/** A request hangs after `minMs`, or after `factor` times the slowest recent reply of its route, up to `maxMs`. */
const HANG = { minMs: 10_000, factor: 1.5, maxMs: 90_000, decay: 0.99 };
/** The weight of one visitor in the usual time of a route. */
const USUAL_WEIGHT = 0.1;
/** Until the table has so many visitors in its baseline, it cannot tell a new route from one that it has not seen yet. */
const KNOWN_VISITORS = 100;
/** The votes of one address. */
const VOTES = 3;
/** After this many page loads in a row without an address, the balancer evidently does not pass addresses on. */
const HIDDEN_PAGE_LOADS = 20;
/** Statuses with which a program turns a caller away on purpose. */
const DELIBERATE = new Set([410, 429]);

export class Observer {
  readonly table: RouteTable;
  /** Whether the table has looked worse than its baseline since the last report. */
  hasNews = false;
  readonly #rng: Pick<Rng, "next">;
  readonly #totals = new RecentTotals();
  /** How many of the latest page loads in a row have come without an address. */
  #hiddenCount = 0;
  #pair: Pair | undefined;
  #judged: Judged | undefined;
  /** The routes that change on purpose with the version that is being judged. */
  #expected: ReadonlySet<string> = new Set();

  constructor(table: RouteTable, rng: Pick<Rng, "next">) {
    this.table = table;
    this.#rng = rng;
  }

  get suspectPort(): number | undefined {
    return this.#judged?.suspectPort;
  }

  /** Sets the two versions that run, or undefined if no version is being judged. */
  follow(pair: Pair | undefined, nowMs: number): void {
    this.#pair = pair;
    this.#expected = new Set(pair?.expect.flatMap((given) => this.table.patterns.routesMeantBy(given)));
    if (pair?.id !== this.#judged?.id) {
      // After a restart, the saved counts of a version stay until it is known whether that version is still being judged.
      this.table.judge(pair?.id ?? "");
      this.#judged = pair && {
        id: pair.id,
        split: new Split(this.#rng),
        files: new EvidenceFiles(),
        totals: { new: { requests: 0, errors: 0 }, old: { requests: 0, errors: 0 } },
        processes: { checks: 0, crashes: 0 },
        repeated: 0,
      };
    }
    // The counts that have raised an anomaly must not raise it again after it was dismissed.
    for (const closed of this.#judged?.files.update(pair!.anomalies, nowMs) ?? [])
      this.table.counterAt(closed)?.forgetRecent();
  }

  arrive({ kind, visit }: Arrival, nowMs: number): Observation {
    const judged = this.#judged;
    if (visit.isPageLoad) this.#hiddenCount = visit.address === undefined ? this.#hiddenCount + 1 : 0;
    const moment = {
      round: this.#pair?.canCompare && judged!.files.isComparing(nowMs) ? judged!.files.round : 0,
      nowMs,
    };
    const assignment = judged?.split.assign({ kind, visit }, this.#pair!, moment) ?? UNASSIGNED;
    return {
      kind,
      visit,
      assignment,
      judged,
      state: "assigned",
      port: 0,
      isJudged: false,
      startMs: nowMs,
      answer: undefined,
    };
  }

  /** Called for each attempt. */
  begin(seen: Observation, port: number, nowMs: number): void {
    if (seen.state !== "assigned") return;
    seen.state = "waiting";
    seen.port = port;
    seen.isJudged = this.sideAt(port) === "new";
    seen.startMs = nowMs;
  }

  sideAt(port: number): Side | undefined {
    return this.#pair && (this.#pair.judgedPorts.includes(port) ? "new" : "old");
  }

  /** Whether a request was not drawn, and is for a route that only the new version has served. */
  needsNewVersion({ visit, assignment, kind }: Observation): boolean {
    return assignment.share === undefined && kind !== "asset" && this.table.find(visit.route)?.hasWorked === false;
  }

  /** Whether a status counts as a failure. */
  isFailure(status: number): boolean {
    const matches = (pattern: string): boolean => String(status).startsWith(pattern.replaceAll("x", ""));
    return status >= 500 || this.#pair?.failOn.some(matches) === true;
  }

  /** Records the head of a reply that is no failure. */
  answered(seen: Observation, answer: Answer, nowMs: number): void {
    const { status, isLoop } = answer;
    const { route, address } = seen.visit;
    const hasWorked = !seen.isJudged && status < 400;
    // A long poll has counted as a hang by now. It needs a row, which learns how long it may take.
    if (hasWorked && seen.state === "over") this.table.nominate(route, address ?? voterOf(seen));
    const record = this.table.find(route);
    if (record !== undefined && hasWorked) {
      record.hasWorked = true;
      record.slowestMs = Math.max(nowMs - seen.startMs, record.slowestMs * HANG.decay);
    }
    if (seen.state !== "waiting") return;
    seen.judged?.split.settle(seen.assignment, "other", nowMs);
    seen.state = "answered";
    seen.answer = answer;
    if (this.#isDeadLink(seen, record)) this.#count(seen, "failure", nowMs);
    else if (status >= 400 && !this.#isTelling(seen, record)) this.discard(seen, nowMs);
    else if (status >= 400 || isLoop) this.#count(seen, isLoop ? "loop" : "refusal", nowMs);
  }

  /** @param isRepeated - whether another process answers the request instead. */
  failed(seen: Observation, { isHang, isRepeated }: { isHang: boolean; isRepeated: boolean }, nowMs: number): void {
    if (seen.state === "waiting")
      seen.judged?.split.settle(seen.assignment, isHang ? "hang" : isRepeated ? "other" : "lost", nowMs);
    if (seen.state === "assigned" || seen.state === "over") return;
    if (isRepeated && seen.isJudged && seen.judged !== undefined) seen.judged.repeated++;
    this.#count(seen, "failure", nowMs);
  }

  /** Called once for each request, when the proxy is done with it. */
  finished(seen: Observation, { isError, isEmpty }: { isError: boolean; isEmpty: boolean }, nowMs: number): void {
    this.#totals.add(isError || this.#hasGivenUp(seen, nowMs), nowMs);
    this.ended(seen, isEmpty, nowMs);
  }

  /** Counts a request by what has happened to it so far. */
  ended(seen: Observation, isEmpty: boolean, nowMs: number): void {
    if (seen.state === "answered") {
      const isBlank = isEmpty && seen.visit.isPageLoad && seen.answer!.status === 200;
      this.#count(seen, this.isSlow(seen, nowMs) ? "slow" : isBlank ? "empty" : undefined, nowMs);
    } else if (this.#hasGivenUp(seen, nowMs)) this.failed(seen, { isHang: false, isRepeated: false }, nowMs);
    else this.discard(seen, nowMs);
  }

  /** Whether a caller who leaves now has waited unusually long for a reply. */
  #hasGivenUp(seen: Observation, nowMs: number): boolean {
    return seen.state === "waiting" && this.isSlow(seen, nowMs, GIVE_UP_MS);
  }

  /** Leaves a request out of the counts, because its outcome says nothing about a version. */
  discard(seen: Observation, nowMs: number): void {
    if (seen.state === "assigned" || seen.state === "waiting")
      seen.judged?.split.settle(seen.assignment, "other", nowMs);
    seen.state = "over";
  }

  isSlow({ visit, startMs }: Observation, nowMs: number, minMs = SLOW.minMs): boolean {
    const tookMs = nowMs - startMs;
    return tookMs >= minMs && tookMs >= SLOW.factor * (this.table.find(visit.route)?.usualMs || this.table.all.usualMs);
  }

  /** Whether a request that has no reply yet has waited too long. Long polls raise the limit of their route. */
  isHanging({ visit }: Observation, waitedMs: number): boolean {
    if (waitedMs < (this.#pair?.responseTimeoutMs ?? HANG.minMs)) return false;
    return waitedMs >= Math.min(HANG.factor * (this.table.find(visit.route)?.slowestMs ?? 0), HANG.maxMs);
  }

  /** Records one check of a process. */
  checked(
    { isJudged, hasIncident, isCrash }: Record<"isJudged" | "hasIncident" | "isCrash", boolean>,
    nowMs: number,
  ): void {
    const vote = { voter: undefined, symptom: hasIncident ? "failure" : undefined, isJudged, nowMs } as const;
    if (this.#isCounted(vote)) this.table.checks.add(vote);
    if (isJudged && this.#judged !== undefined) {
      this.#judged.processes.checks++;
      if (isCrash) this.#judged.processes.crashes++;
    }
    this.hasNews ||= hasIncident && isJudged;
    const drawn = isJudged ? "new" : "old";
    this.#judged?.files.add({ ...vote, unit: "checks", routes: [ALL_ROUTES], drawn, startMs: nowMs });
  }

  /** Returns the cookie for a reply from a port, or undefined if it needs none. */
  cookieFor(seen: Observation, port: number): string | undefined {
    const judged = this.#judged;
    if (judged === undefined || seen.judged !== judged) return undefined;
    return cookieFor(seen.assignment, this.sideAt(port)!, this.#pair!, this.#pair!.canCompare ? judged.files.round : 0);
  }

  /** @param open - the requests that are in the proxy. */
  report(open: readonly Observation[], nowMs: number): TrafficReport {
    const isOverdue = (seen: Observation): boolean =>
      seen.state === "waiting" && seen.isJudged && seen.assignment.share !== undefined && this.isSlow(seen, nowMs);
    const judged = this.#judged && this.#judgedCounts(this.#judged, open.filter(isOverdue).length);
    this.hasNews = false;
    return { ...this.#totals.report(nowMs), lacksAddresses: this.#hiddenCount >= HIDDEN_PAGE_LOADS, judged };
  }

  #judgedCounts({ id, files, totals, processes, repeated }: Judged, overdue: number): JudgedCounts {
    const { pages, calls } = this.table;
    return {
      id,
      rows: this.table.rows(),
      evidence: files.report(),
      new: { ...totals.new },
      old: { ...totals.old },
      repeated,
      overdue,
      processes: processes.crashes > 0 ? { ...processes } : undefined,
      pageVisitors: pages.callers,
      callingVisitors: calls.callers,
    };
  }

  /**
   * Whether a page of the site has led to a page that has never existed. Such a route has no baseline, so only the row of all routes can
   * show it, and there only as a failure, of which any rise counts.
   */
  #isDeadLink({ visit, answer }: Observation, record: RouteRecord | undefined): boolean {
    return answer!.status === 404 && visit.isPageLoad && visit.isFromPage && !hasWorkedItself(visit.route, record);
  }

  /**
   * Whether a status of 4xx says something about the program. Scanners and stale links cause many, and a new route may refuse
   * most of its callers on purpose.
   */
  #isTelling({ kind, visit, answer, assignment, port }: Observation, record: RouteRecord | undefined): boolean {
    // A version need not know the assets and the calls of the other version's pages.
    const isStray = assignment.side !== undefined && assignment.side !== this.sideAt(port);
    if (DELIBERATE.has(answer!.status) || isStray) return false;
    const { hasCookies = false, newPorts = [], oldPorts = [] } = this.#pair ?? {};
    const mayBeStray = hasCookies && assignment.side === undefined && newPorts.length > 0 && oldPorts.length > 0;
    if (kind === "asset") return visit.isFromPage && !mayBeStray;
    return record?.hasWorked === true && (visit.isFromPage || !visit.isPageLoad);
  }

  #count(seen: Observation, symptom: Symptom | undefined, nowMs: number): void {
    const { visit, judged, isJudged } = seen;
    seen.state = "over";
    if (judged !== this.#judged) return;
    if (judged !== undefined) {
      const totals = judged.totals[isJudged ? "new" : "old"];
      totals.requests++;
      if (symptom === "failure") totals.errors++;
      if (this.#expected.has(visit.route)) return;
    }
    this.#countAtRoute(seen, symptom, nowMs);
  }

  #countAtRoute(seen: Observation, symptom: Symptom | undefined, nowMs: number): void {
    const { visit, assignment, isJudged, kind } = seen;
    const { table } = this;
    const voter = voterOf(seen);
    // A route that always fails needs its own row too. Otherwise it would make the row of its coarser form look worse and worse.
    if (symptom !== "refusal" || kind === "asset") table.nominate(visit.route, visit.address ?? voter);
    const record = table.find(visit.route);
    if (record !== undefined && this.#expected.has(record.route)) return;
    const records = record === undefined ? [table.all] : [table.all, record];
    const vote = { voter, symptom, isJudged, nowMs };
    this.#vote(seen, "visitors", records, vote);
    if (visit.isPageLoad && seen.answer?.isPage) table.pages.add({ ...vote, symptom: undefined });
    else if (visit.isFromPage) table.calls.add({ ...vote, symptom: undefined });

    // Otherwise one caller could roll back a release with bad input for a route that the old version lacks.
    const isKnown = hasWorkedItself(visit.route, record) || table.all.visitors.baselineCallers < KNOWN_VISITORS;
    if (visit.isFromPage || assignment.cookieSide !== undefined || kind === "asset" || !isKnown) return;
    const failure = symptom === "failure" ? symptom : undefined;
    this.#vote(seen, "requests", records, { voter: undefined, symptom: failure, isJudged, nowMs });
  }

  #isCounted({ isJudged }: Vote): boolean {
    return isJudged || !this.#pair?.keepsBaseline;
  }

  #vote(seen: Observation, unit: Exclude<Unit, "checks">, records: readonly RouteRecord[], vote: Vote): void {
    const { judged, assignment, startMs } = seen;
    const { symptom, isJudged, nowMs } = vote;
    for (const record of records) {
      const isNew = this.#isCounted(vote) && record[unit].add(vote);
      if (isJudged && symptom !== undefined) this.hasNews ||= record[unit].isWorse(symptom);
      // Each visitor moves the usual time once, so that one slow caller cannot make every reply look fast.
      if (isNew && unit === "visitors" && !isJudged && (symptom ?? "slow") === "slow")
        record.usualMs = nextUsualMs(record.usualMs, nowMs - startMs);
    }
    if (judged === undefined || judged.files.isEmpty) return;
    const side = isJudged ? "new" : "old";
    // The callers of a version without a process go to the other one. An outage would then fill only one of the two samples.
    const hasRival = this.#pair![isJudged ? "oldPorts" : "newPorts"].length > 0;
    const drawn = assignment.round > 0 && assignment.side === side && hasRival ? side : undefined;
    const routes = [seen.visit.route, ...records.map(({ route }) => route)];
    if (judged.files.add({ ...vote, unit, routes, drawn, startMs })) judged.suspectPort = seen.port;
  }
}

/** @param record - the row of the route, or that of its coarser form, which says nothing about the route itself. */
function hasWorkedItself(route: string, record: RouteRecord | undefined): boolean {
  return record?.route === route && record.hasWorked;
}

/** Without an address, a browser is known by its cookie, or else by its other headers. */
function voterOf({ visit: { address, browser }, assignment: { visitor } }: Observation): number {
  return address === undefined ? ((visitor ?? browser) >>> 4) * 4 : (address >>> 4) * 4 + (browser % VOTES);
}

/** A moving geometric mean, which a few very slow replies hardly change. */
function nextUsualMs(usualMs: number, tookMs: number): number {
  const sampleMs = Math.max(1, tookMs);
  return usualMs === 0 ? sampleMs : usualMs * (sampleMs / usualMs) ** USUAL_WEIGHT;
}
