import { isInDoubt, ownStatus, worstStatus } from "@dister/model/services";
import { LIMITS, type Logger, type Scheduler } from "@dister/types";
import { CHECK_STATUSES, type CheckStatus, type StatusChange } from "@dister/types/internal";
import type { Instances, KnownCheck, KnownInstance } from "../../features/health/instances.ts";
import type { Gateway } from "../../gateway/gateway.ts";
import type { Term } from "../term.ts";

/** Time in which decisions are batched, in milliseconds. */
const COALESCE_MS = 20;
/** Milliseconds between two attempts to publish the decisions that were damped, or whose write was lost. */
const AGAIN_MS = 100;
/**
 * Maximum number of instances in one write. They fit into a log entry even with all their checks and the longest names and
 * outputs.
 */
export const WRITE_INSTANCES = 250;

/** The status of a check and its reason. */
export interface Decision {
  readonly status: Exclude<CheckStatus, "unknown">;
  readonly output: string;
  /** True if the check is critical although the instance is reachable. Such an instance is no last resort. */
  readonly reachable?: boolean;
}

export interface PublisherParts {
  readonly gateway: Pick<Gateway, "writeAsLeader">;
  readonly scheduler: Scheduler;
  readonly logger: Logger;
  readonly instances: Pick<Instances, "get">;
  /** Returns the status of a check according to the nodes that run it, or null while no status can be decided. */
  readonly decide: (check: KnownCheck) => Decision | null;
}

/** A check with the decision of its observers or, while they are undecided, with its published status. */
interface Result extends Omit<Decision, "status"> {
  readonly status: CheckStatus;
  readonly check: KnownCheck;
}

/**
 * Runs on the leader, and writes the decisions of observers to the log. Only changes are written. The changes of one instance are
 * written together, and simultaneous changes share one write.
 *
 * The status of an instance changes at most once per damping window. Changes of its checks that do not affect that status have a
 * separate window. An instance stays in `#open`, and is evaluated again, until its decisions are published or obsolete.
 */
export class StatusPublisher {
  readonly #term: Term;
  readonly #parts: PublisherParts;
  readonly #dampingMs: number;
  /** Keys of instances to evaluate. */
  readonly #open = new Set<string>();
  /** For each instance whose new status was written but not yet reported to the logger, the check result that caused the change. */
  readonly #pending = new Map<string, Result>();
  /** For each instance, the time of the last write that changed checks without changing the status of the instance. */
  readonly #minorWriteMs = new Map<string, number>();
  /** True from the planning of a write until its end. */
  #isPlanned = false;

  constructor(term: Term, parts: PublisherParts, dampingMs: number) {
    this.#term = term;
    this.#parts = parts;
    this.#dampingMs = dampingMs;
  }

  /** Schedules an evaluation of an instance. */
  schedule(key: string): void {
    this.#open.add(key);
    this.#plan(COALESCE_MS);
  }

  #plan(ms: number): void {
    if (this.#isPlanned) return;
    this.#isPlanned = true;
    this.#term.clock.setTimer(ms, () => void this.#publish());
  }

  async #publish(): Promise<void> {
    const { scheduler } = this.#parts;
    const due: StatusChange[][] = [];
    for (const key of [...this.#open]) {
      if (scheduler.isBusy) await scheduler.next();
      const changes = this.#evaluate(key);
      if (changes.length > 0) due.push(changes);
      if (due.length === WRITE_INSTANCES) await this.#write(due.splice(0).flat());
      if (this.#term.isOver) return;
    }
    if (due.length > 0) await this.#write(due.flat());
    this.#isPlanned = false;
    if (this.#open.size > 0) this.#plan(AGAIN_MS);
  }

  async #write(changes: readonly StatusChange[]): Promise<void> {
    const { gateway, logger } = this.#parts;
    await gateway.writeAsLeader({ type: "serviceStatus", changes }).catch((error: unknown) => {
      // The next evaluation, by this leader or the next, repeats the write.
      if (!this.#term.isOver) logger.warn("cannot replicate a status change, retrying", { error });
    });
  }

  /** Returns the changes of an instance's check statuses that should be written to the log now. */
  #evaluate(key: string): StatusChange[] {
    const { instances } = this.#parts;
    const { clock } = this.#term;
    const known = instances.get(key);
    if (known === undefined) {
      for (const byKey of [this.#open, this.#pending, this.#minorWriteMs]) byKey.delete(key);
      return [];
    }
    this.#logPublished(known);
    const results = this.#results(known);
    const minorAgeMs = clock.nowMs() - (this.#minorWriteMs.get(key) ?? Number.NEGATIVE_INFINITY);
    const changed = results.filter(isChange);
    if (changed.length === 0) {
      this.#open.delete(key);
      return [];
    }
    const status = worstStatus(results);
    if (status !== "unknown" && status !== ownStatus(known.instance)) {
      // The damping window starts when this node applies a change, whichever leader made it. A failed write does not start it.
      if (clock.nowMs() - known.changedMs < this.#dampingMs) return [];
      this.#pending.set(key, results[0]!);
    } else if (changed.every(({ check }) => check.published.status !== "unknown")) {
      if (minorAgeMs < this.#dampingMs) return [];
      this.#minorWriteMs.set(key, clock.nowMs());
    }
    return changed.map((result) => statusChange(result.check, result));
  }

  /** Returns the results of an instance's checks, worst first. Applied in this order, they cause no intermediate status. */
  #results({ checks }: KnownInstance): Result[] {
    const results = checks.map((check) => ({ ...(this.#parts.decide(check) ?? check.published), check }));
    return results.sort((a, b) => CHECK_STATUSES.indexOf(b.status) - CHECK_STATUSES.indexOf(a.status));
  }

  /** Logs a change of status once the state shows it. The result of the write is no proof, because its outcome can be unknown. */
  #logPublished({ key, instance }: KnownInstance): void {
    const written = this.#pending.get(key);
    if (written === undefined) return;
    const { check, status, output } = written;
    const isRedefined = check.instance.definedIndex !== instance.definedIndex;
    if (!isRedefined && status !== ownStatus(instance)) return;
    this.#pending.delete(key);
    if (!isRedefined) logChange(this.#parts.logger, { ...check, instance }, output);
  }
}

/** Logs the new status of an instance, with the output of the check that caused it. */
export function logChange(logger: Logger, { service, instance, definition }: KnownCheck, output: string): void {
  logger.info("instance changed", {
    service,
    instance: instance.id,
    health: instance.health,
    output: instance.checks.length === 1 ? output : `check ${definition.id}: ${output}`,
  });
}

/** True if a result must be written: its status is new, or a last resort has been seen to fail. */
function isChange({ check, status, reachable = false }: Result): boolean {
  return status !== check.published.status || (reachable && isInDoubt(check.instance));
}

export function statusChange(
  { service, instance, definition }: KnownCheck,
  { status, output, reachable }: Omit<Result, "check">,
): StatusChange {
  return {
    service,
    id: instance.id,
    check: definition.id,
    definedIndex: instance.definedIndex,
    status,
    output: output.slice(0, LIMITS.checkOutputCharsMax).toWellFormed(),
    ...(reachable && { reachable }),
  };
}
