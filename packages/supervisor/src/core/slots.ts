// What a supervisor remembers about each slot beyond the life of a process: its failures, and when its next process may start.

import { BLAME, endsProcess, type Incident } from "./blame.ts";
import type { Child } from "./child.ts";
import type { ProcessReport } from "./process-report.ts";
import { type Backoff, CRASH_LOOP_FAILURES, type SlotView } from "./state.ts";
import type { VersionState } from "./version-state.ts";

/**
 * The delay before a process is started again. It doubles with each start in a row that has failed. It stays short after a
 * process that has passed its check, because a visitor may have crashed that process.
 */
const RESTART = { firstMs: 100, maxMs: 15_000, passedMaxMs: 1_000 };
/** Milliseconds of serving after which the earlier crashes of a slot are forgotten. */
const STEADY_MS = 30_000;
const NO_BACKOFF: Backoff = { failedStartCount: 0, notBeforeMs: 0 };

/** The history of one slot. */
export interface Slot extends SlotView {
  backoff: Backoff;
  /** The number of current processes that have crashed in a row, each before it had served for a while. */
  crashCount: number;
  /** Set after a planned exit, until a process fails or another version comes. The slot has served without a fault since then. */
  renewal?: Pick<Child, "version" | "servingSinceMs"> | undefined;
  restarts: number;
  lastEnd?: ProcessReport["lastEnd"];
}

/** The slots of a supervisor, in the order of their numbers. */
export class Slots {
  readonly all: Slot[] = [];
  /** Applies to the starts of all successors, canaries, and standbys. */
  extraBackoff = NO_BACKOFF;
  #targetId: string | undefined;

  /** The times at which backoffs end. */
  get dueTimesMs(): number[] {
    return [this.extraBackoff.notBeforeMs, ...this.all.map(({ backoff }) => backoff.notBeforeMs)];
  }

  /** Adds the slots that are missing. A new target does not inherit the crashes and delays of the target before it. */
  prepare(target: VersionState | undefined, count: number): void {
    while (this.all.length < count) {
      this.all.push({ number: this.all.length + 1, backoff: NO_BACKOFF, crashCount: 0, restarts: 0 });
    }
    for (const slot of this.all) if (slot.renewal?.version !== target) slot.renewal = undefined;
    if (target?.spec.id === this.#targetId) return;
    this.#targetId = target?.spec.id;
    this.extraBackoff = NO_BACKOFF;
    for (const slot of this.all) {
      slot.backoff = NO_BACKOFF;
      slot.crashCount = 0;
    }
  }

  shrinkTo(count: number): void {
    this.all.splice(count);
  }

  /** Returns since when the slot of a current process has served. A planned exit is no break. */
  servingSinceMs(current: Child): number {
    return this.#slotOf(current).renewal?.servingSinceMs ?? current.servingSinceMs;
  }

  /** Records that a current process serves. */
  noteServing(current: Child, nowMs: number): void {
    if (nowMs - this.servingSinceMs(current) >= STEADY_MS) this.#slotOf(current).crashCount = 0;
  }

  /** Records an incident of a process that is not retired yet. If it ends the process, this sets the time of the next start. */
  noteIncident(child: Child, incident: Incident, { nowMs, wallMs }: { nowMs: number; wallMs: number }): void {
    const { kind, reason } = incident;
    const slot = this.#slotOf(child);
    const end = { reason, at: new Date(wallMs).toISOString() };
    if (kind === "oversize") {
      slot.lastEnd = end;
    } else if (child.role === "current") {
      const isRenewed = kind === "plannedExit" && child.state === "serving";
      slot.renewal = isRenewed ? { version: child.version, servingSinceMs: this.servingSinceMs(child) } : undefined;
    }
    if (!endsProcess(incident, child.role)) return;
    if (kind !== "plannedExit") slot.lastEnd = end;
    if (child.role === "current" && BLAME[kind].isCrash) {
      slot.restarts++;
      slot.crashCount += weightOf(child, incident);
    }
    this.#delayNextStart(child, incident, nowMs);
  }

  #delayNextStart(child: Child, incident: Incident, nowMs: number): void {
    const { role, version, hasWorked, hasPassed } = child;
    // No process follows a standby that has served, and a trial that is given up must not delay the next one.
    if ((role === "standby" && hasWorked) || (version.isTrial && version.refusal !== undefined)) return;
    const slot = this.#slotOf(child);
    const last = role === "current" ? slot.backoff : this.extraBackoff;
    const hasStarted = hasWorked || incident.kind === "plannedExit";
    const failedStartCount = hasStarted ? 0 : last.failedStartCount + weightOf(child, incident);
    const maxMs = hasPassed ? RESTART.passedMaxMs : RESTART.maxMs;
    const delayMs = Math.min(RESTART.firstMs * 2 ** Math.max(0, failedStartCount - 1), maxMs);
    const backoff = { failedStartCount, notBeforeMs: nowMs + delayMs };
    if (role === "current") slot.backoff = backoff;
    else this.extraBackoff = backoff;
  }

  #slotOf({ slot }: Child): Slot {
    return this.all[slot - 1]!;
  }
}

/** A process that hung for its whole start time counts as a crash loop at once, because its callers have already waited too long. */
function weightOf({ version }: Child, { kind }: Incident): number {
  return kind === "neverAnswered" && !version.hasPassed ? CRASH_LOOP_FAILURES : 1;
}
