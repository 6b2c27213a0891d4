// Merges the reports of the `config()` calls in all processes into one report for each key, so that the instance takes part in
// the rollouts of those keys.

import type { ConfigReport, ConfigUse, RolloutFailure, TrialReport } from "@dister/model";
import type { Clock, LogId } from "@dister/types";

interface KeyTrial {
  readonly id: LogId;
  /** The first failure of any of the program's processes while the rollout's new value was in use. */
  failure?: RolloutFailure;
  /** The time at which this record is dropped. It is infinite while a process uses the rollout's new value. */
  untilMs: number;
}

/** The most keys that take part in rollouts. Further keys are ignored, because the `meta` of an instance has a size limit. */
const KEYS_MAX = 32;
/** How long a trial is remembered after the last process that used it has ended, so that its rollout learns the reason. */
const MEMORY_MS = 60_000;

/**
 * Tracks which value each `config()` in the program's processes uses. It learns that a rollout is trying a new value only from
 * what those processes report, because the token of `dister run` may not be allowed to read the program's configuration keys.
 */
export class ProgramConfigs {
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #uses = new Map<object, ConfigUse>();
  readonly #trials = new Map<string, KeyTrial>();

  constructor(clock: Pick<Clock, "nowMs">) {
    this.#clock = clock;
  }

  /**
   * The newest rollout that is trying a new configuration value in the program, for any key. If a process has failed during that
   * rollout, the result includes the last lines of its output.
   */
  get trial(): TrialReport | undefined {
    const [newest] = [...this.#currentTrials().values()].sort((a, b) => b.id - a.id);
    return newest && { id: newest.id, output: newest.failure?.output };
  }

  /**
   * One report for each key. A version or a trial is reported only if all processes that follow the key use it. A refusal is
   * reported if any process refuses.
   */
  get reports(): Omit<ConfigReport, "startId">[] {
    return this.#keys().map((key) => {
      const uses = [...this.#uses.values()].filter((use) => use.key === key);
      const { version, trial } = uses[0] ?? {};
      const isAgreed = uses.every((use) => use.version === version && use.trial === trial);
      const { id, failure } = this.#trials.get(key) ?? {};
      const refusals = [
        ...uses.flatMap((use) => use.refused ?? []),
        ...(failure ? [{ trial: id, reason: failure.reason }] : []),
      ];
      const [refused] = refusals.sort((a, b) => (b.trial ?? 0) - (a.trial ?? 0));
      return { key, ...(isAgreed && { version, trial }), refused };
    });
  }

  /**
   * Records which value one `config()` in the program uses. Each `config()` has its own connection to `dister run`.
   * @param use - undefined when the connection has closed.
   */
  update(connection: object, use: ConfigUse | undefined): void {
    const keys = this.#keys();
    if (use !== undefined && keys.length >= KEYS_MAX && !keys.includes(use.key)) return;
    if (use === undefined) this.#uses.delete(connection);
    else this.#uses.set(connection, use);
    if (use?.trial !== undefined && use.trial > (this.#trials.get(use.key)?.id ?? 0)) {
      this.#trials.set(use.key, { id: use.trial, untilMs: Infinity });
    }
    for (const trial of this.#trials.values()) {
      const isUsed = [...this.#uses.values()].some((one) => one.trial === trial.id);
      // A trial is forgotten when its processes change their value. After a disconnect, which may be a crash, it is kept for a while.
      if (isUsed) trial.untilMs = Infinity;
      else if (trial.untilMs === Infinity) trial.untilMs = this.#clock.nowMs() + (use === undefined ? MEMORY_MS : 0);
    }
  }

  /**
   * Marks every new configuration value that a rollout is trying in the program as failed. Call it when a process has ended,
   * hangs, or has begun to fail its check.
   */
  fail(failure: RolloutFailure): void {
    for (const trial of this.#currentTrials().values()) trial.failure ??= failure;
  }

  #keys(): string[] {
    return [...new Set([...this.#currentTrials().keys(), ...[...this.#uses.values()].map(({ key }) => key)])].sort();
  }

  #currentTrials(): ReadonlyMap<string, KeyTrial> {
    for (const [key, { untilMs }] of this.#trials) if (untilMs <= this.#clock.nowMs()) this.#trials.delete(key);
    return this.#trials;
  }
}
