import { isDeepStrictEqual } from "node:util";
import type { Logger, Service, Timer } from "@dister/types";
import type { CorrectionsReport } from "@dister/types/internal";
import { CONFIG_DEFAULTS } from "@dister/types/internal/schemas";
import { AFTER_RETURN_MS_MAX, AWAITED_TTL_MS_MAX, overdueMsMax } from "../../peers/overdue-leases.ts";
import { Outage, type OutageParts } from "./outage.ts";
import { type InquiryParts, OutageInquiry } from "./outage-inquiry.ts";
import type { OutageStore, SavedOutage } from "./outage-store.ts";

/** The age of the state from which a node corrects its answers, in milliseconds. An election takes far less. */
export const STALE_MS = 10_000;
/** How often a node looks whether the outage is over, in milliseconds, if no answer shows that earlier. */
const OUTAGE_TICK_MS = 500;
/** A service that was asked for is watched in an outage that begins within this many milliseconds, and at most twice as many. */
const ASKED_MS = 600_000;
/** How long the end of a lease can take to reach a node after the leader has stopped waiting, in milliseconds. */
const JUDGMENT_MS = 5_000;
const REPORTED_MAX = 20;
/** The time after which the corrections are saved again, and logged if they have changed, in milliseconds. */
const RECORD_MS = 10_000;
const NO_CORRECTIONS: CorrectionsReport = { count: 0, instances: [] };

export interface CorrectionsParts extends OutageParts {
  /** Milliseconds since this node's state was last known to be current; infinity if it never was. */
  readonly ageMs: () => number;
  /** Whether the leader says that it waits for a lease or a report from before its term, or for machines that are reconnecting. */
  readonly isLeaderWaiting: () => boolean;
  readonly askForOutage: InquiryParts["ask"];
  /** Returns the newest copy that this node has of a service. */
  readonly service: (name: string) => Service | undefined;
  /** Returns the names of all its copies. A node that may not connect at the first question watches them all in an outage. */
  readonly serviceNames?: () => ReadonlySet<string>;
  /** Without it, a restart ends the corrections. */
  readonly outageStore?: OutageStore | undefined;
  readonly logger: Logger;
}

/**
 * Corrects the answers of DNS and of balancing in an outage, by what the node can see itself.
 *
 * The node is *up to date* (it notes the names that it is asked for), in an *outage* (`#outage` is set), or *stopped*.
 * An outage begins when the state is stale, goes on from before a restart, or is one that the node has missed while it was down.
 * It lasts until the node is up to date again, and a new leader has had the time to find the dead instances. No correction outlasts an outage.
 */
export class Corrections {
  readonly #parts: CorrectionsParts;
  readonly #startMs: number;
  /** The latest time at which the state can have been current before this start. */
  readonly #lastRunMs: number;
  readonly #inquiry: OutageInquiry;
  /** The names that were asked for since `#askedSinceMs`, and in the period before. */
  #asked = new Set<string>();
  #askedBefore = new Set<string>();
  #askedSinceMs: number;
  #outage: Outage | undefined;
  /** When the leader was last known to wait for machines. */
  #leaderWaitedMs = Number.NEGATIVE_INFINITY;
  #timer: Timer | undefined;
  /** The `modifyIndex` of the last corrected service. It is negative, so that it never equals that of a stored service. */
  #lastIndex = 0;
  #logged = { report: NO_CORRECTIONS, atMs: 0 };
  /** Undefined until the present outage has been saved. */
  #savedChangeCount: number | undefined;

  constructor(parts: CorrectionsParts) {
    this.#parts = parts;
    this.#inquiry = new OutageInquiry({
      canAsk: () => parts.ageMs() < STALE_MS,
      ask: parts.askForOutage,
      onReply: (sinceMs) => (sinceMs === undefined ? this.#endAssumedOutage() : this.#joinOutage(sinceMs)),
    });
    this.#askedSinceMs = parts.clock.nowMs();
    const saved = parts.outageStore?.saved;
    this.#startMs = saved === undefined ? parts.clock.nowMs() : Number.NEGATIVE_INFINITY;
    this.#lastRunMs = this.#startMs - Math.max(0, parts.outageStore?.downMs ?? 0);
    if (saved === undefined) return;
    this.#asked = new Set(saved.instances.map(({ service }) => service));
    this.#beginOutage(saved);
  }

  start(): void {
    this.#tick();
  }

  /** Whether answers can differ from the stored state, now or after the next connections. */
  get isCorrecting(): boolean {
    return this.#currentOutage() !== undefined;
  }

  /** The milliseconds since the leader's return from an outage that is still corrected. A node that has missed it learns this. */
  get sinceOutageMs(): number | undefined {
    const sinceMs = this.#currentOutage()?.upToDateSinceMs;
    return sinceMs === undefined ? undefined : Math.round(this.#parts.clock.nowMs() - sinceMs);
  }

  /** Resolves when a node that has just started knows whether it has missed an outage. Usually, the result is undefined. */
  untilInformed(): Promise<void> | undefined {
    return this.#inquiry.run();
  }

  /** Resolves when {@link corrected} has its first results for a service, within two seconds. Usually, the result is undefined. */
  untilCorrected(stored: Service): Promise<void> | undefined {
    const informed = this.untilInformed();
    if (informed !== undefined) return informed.then(() => this.untilCorrected(stored));
    // Before its first leader, a node notes an outage only when it is asked.
    if (!this.#inquiry.isOver && this.#outage === undefined && this.#staleMs >= STALE_MS) this.#beginOutage();
    return this.#currentOutage()?.untilTried(stored);
  }

  /** Returns a service as this node answers with it. Call it only for a caller that may read the service. */
  corrected(stored: Service): Service {
    this.#asked.add(stored.name);
    return this.#currentOutage()?.corrected(stored).service ?? stored;
  }

  /** Undefined unless this node corrects its answers. */
  report(): CorrectionsReport | undefined {
    const outage = this.#currentOutage();
    if (outage === undefined) return undefined;
    const all = this.#askedServices().flatMap((service) =>
      outage.corrected(service).corrections.map(({ instance, reason }) => {
        return { service: service.name, id: instance.id, reason };
      }),
    );
    const report = { count: all.length, instances: all.slice(0, REPORTED_MAX) };
    if (outage.upToDateSinceMs === undefined) return report;
    return all.length === 0 ? undefined : { ...report, isUpToDate: true };
  }

  stop(): void {
    this.#timer?.cancel();
    this.#inquiry.stop();
    this.#save();
    this.#outage?.end();
    this.#outage = undefined;
  }

  /** A node that has just started gets the usual time to find a leader, less the time for which it was down, unless it has stopped in an outage. */
  get #staleMs(): number {
    const { ageMs, clock } = this.#parts;
    return Math.min(ageMs(), clock.nowMs() - this.#lastRunMs);
  }

  /** False while a node waits for its first leader, and nobody asks it for a service. That is no outage. */
  get #isInUse(): boolean {
    return this.#asked.size + this.#askedBefore.size > 0 || Number.isFinite(this.#parts.ageMs());
  }

  /** Ends the outage if it is over. */
  #currentOutage(): Outage | undefined {
    if (this.#outage === undefined) return undefined;
    this.#noteFreshness(this.#outage);
    const waitMsMax = Math.max(AWAITED_TTL_MS_MAX, overdueMsMax(this.#parts.machineCount()));
    if (this.#hasLeaderWaited(this.#outage, waitMsMax)) this.#endOutage();
    return this.#outage;
  }

  /** After the default lease and the usual wait for a fleet, the outage goes on only for the instances that the leader can still wait for. */
  #narrowOutage(): void {
    if (this.#outage?.upToDateSinceMs === undefined) return;
    const { clock, isLeaderWaiting, machineCount, isOneOfFew } = this.#parts;
    if (isLeaderWaiting()) this.#leaderWaitedMs = clock.nowMs();
    if (!this.#hasLeaderWaited(this.#outage, Math.min(AFTER_RETURN_MS_MAX, overdueMsMax(machineCount())))) return;
    this.#outage.keepOnlyAwaited();
    const hasJudged = clock.nowMs() - this.#staleMs >= this.#leaderWaitedMs + JUDGMENT_MS;
    // A whole fleet must not go on connecting for nothing.
    const isIdle = !isOneOfFew() && this.#logged.report.count === 0 && this.report() === undefined;
    if (hasJudged || isIdle) this.#endOutage();
  }

  #endOutage(): void {
    this.#outage?.end();
    this.#outage = undefined;
    this.#parts.outageStore?.save(undefined);
    this.#parts.logger.info("up to date again, no longer correcting answers");
  }

  #noteFreshness(outage: Outage): void {
    const isUpToDate = this.#staleMs < STALE_MS;
    const wasUpToDate = outage.upToDateSinceMs !== undefined;
    if (isUpToDate === wasUpToDate) return;
    outage.setUpToDateSince(isUpToDate ? this.#parts.clock.nowMs() : undefined);
    if (!isUpToDate) return this.#beginCorrecting(outage);
    this.#parts.logger.info("up to date again, still correcting answers by connections");
  }

  /**
   * Whether the state is from after the end of a dead machine's lease, if a new leader waits this long for it. Behind a firewall, the leader
   * has no earlier evidence. If the leader is lost again, the state gets no newer, so the outage goes on.
   */
  #hasLeaderWaited({ upToDateSinceMs }: Outage, waitMs: number): boolean {
    if (upToDateSinceMs === undefined) return false;
    const leasesEndMs = upToDateSinceMs + CONFIG_DEFAULTS.Agent.leaseMs + waitMs;
    return this.#parts.clock.nowMs() - this.#staleMs >= leasesEndMs;
  }

  #tick(): void {
    const staleMs = this.#staleMs;
    void this.#inquiry.run();
    this.#narrowOutage();
    if (this.#currentOutage() === undefined && staleMs >= STALE_MS && this.#isInUse) this.#beginOutage();
    if (this.#outage === undefined) this.#forgetOldNames();
    else this.#record();
    const isQuiet = this.#outage === undefined && this.#inquiry.isOver;
    const delayMs = isQuiet ? Math.max(OUTAGE_TICK_MS, STALE_MS - staleMs) : OUTAGE_TICK_MS;
    this.#timer = this.#parts.clock.setTimer(delayMs, () => this.#tick());
  }

  #beginOutage(saved?: SavedOutage): void {
    this.#beginCorrecting(this.#newOutage(saved));
  }

  #joinOutage(sinceMs: number): void {
    if (this.#outage !== undefined) return;
    this.#newOutage().setUpToDateSince(this.#parts.clock.nowMs() - sinceMs);
    this.#parts.logger.info("started after an outage, correcting answers by connections");
  }

  /** A node that was down for long corrects until it finds a leader. If it soon finds one that had no outage, it has no reason to go on. */
  #endAssumedOutage(): void {
    if (this.#outage !== undefined && this.#parts.clock.nowMs() - this.#startMs < STALE_MS) this.#endOutage();
  }

  #newOutage(saved?: SavedOutage): Outage {
    this.#outage = new Outage(this.#parts, () => --this.#lastIndex, saved);
    this.#savedChangeCount = undefined;
    return this.#outage;
  }

  #beginCorrecting(outage: Outage): void {
    const { logger, isOneOfFew, serviceNames } = this.#parts;
    logger.warn("the state is stale, correcting answers by own checks and connections");
    outage.watch(this.#askedServices());
    if (!isOneOfFew()) outage.watch(this.#servicesOf(serviceNames?.() ?? []));
    this.#logged = { report: NO_CORRECTIONS, atMs: this.#parts.clock.nowMs() };
  }

  /** Saves the outage, and logs its corrections, because a client node without any server shows its status only to its own token. */
  #record(): void {
    const atMs = this.#parts.clock.nowMs();
    const isDue = atMs - this.#logged.atMs >= RECORD_MS;
    if (isDue || this.#outage?.changeCount !== this.#savedChangeCount) this.#save();
    if (!isDue) return;
    const report = this.report() ?? NO_CORRECTIONS;
    if (!isDeepStrictEqual(report, this.#logged.report)) this.#parts.logger.info("corrected answers", { ...report });
    this.#logged = { report, atMs };
  }

  #save(): void {
    if (this.#outage === undefined) return;
    this.#savedChangeCount = this.#outage.changeCount;
    this.#parts.outageStore?.save(this.#outage.toSave());
  }

  #forgetOldNames(): void {
    const nowMs = this.#parts.clock.nowMs();
    if (nowMs - this.#askedSinceMs < ASKED_MS) return;
    this.#askedBefore = this.#asked;
    this.#asked = new Set();
    this.#askedSinceMs = nowMs;
  }

  #askedServices(): Service[] {
    return this.#servicesOf(this.#asked.union(this.#askedBefore));
  }

  #servicesOf(names: Iterable<string>): Service[] {
    return [...names].sort().flatMap((name) => this.#parts.service(name) ?? []);
  }
}
