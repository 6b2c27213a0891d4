import type { Clock } from "@dister/types";
import { MachineClock } from "../simulation/machine-clock.ts";
import type { Simulation } from "../simulation/simulation.ts";

/** The process of a node or an application. It runs nothing during a pause, and nothing after its end. */
export class Host {
  readonly name: string;
  readonly clock: Clock;
  isAlive = true;
  readonly #simulation: Simulation;
  readonly #machineClock: MachineClock;
  readonly #onThrow: (error: unknown) => void;
  /** What has happened during a pause. */
  #deferred: { readonly action: () => void; readonly isTimer: boolean }[] | undefined;
  #pausedSinceMs = 0;
  #pausedMs = 0;

  constructor(simulation: Simulation, name: string, onThrow: (error: unknown) => void) {
    this.name = name;
    this.#simulation = simulation;
    this.#onThrow = onThrow;
    this.#machineClock = new MachineClock(simulation, name, 0);
    this.clock = this.#machineClock.forProcess((action) => this.run(action, true));
  }

  /** True until the process has caught up with its pause. */
  get isPaused(): boolean {
    return this.#deferred !== undefined;
  }

  /** Simulated time without the pauses. */
  get runningMs(): number {
    return (this.isPaused ? this.#pausedSinceMs : this.#simulation.nowMs) - this.#pausedMs;
  }

  run(action: () => void, isTimer = false): void {
    if (this.#deferred === undefined) this.#runNow(action);
    else this.#deferred.push({ action, isTimer });
  }

  readonly defer = (action: () => void): void => {
    this.#simulation.after(0, `${this.name} turn`, () => this.run(action));
  };

  jumpWall(byMs: number): void {
    this.#machineClock.jumpWall(byMs);
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => void this.clock.setTimer(delayMs, resolve));
  }

  /** @param first - what runs first afterwards, which depends on where the event loop was stopped. */
  pause(durationMs: number, first: "timers" | "input"): void {
    if (this.isPaused) return;
    this.#deferred = [];
    this.#pausedSinceMs = this.#simulation.nowMs;
    this.#simulation.after(durationMs, `${this.name} resumes`, () => {
      this.#deferred!.sort((a, b) => (Number(a.isTimer) - Number(b.isTimer)) * (first === "timers" ? -1 : 1));
      this.#catchUp();
    });
  }

  #catchUp(): void {
    const next = this.#deferred!.shift();
    if (next === undefined) {
      this.#deferred = undefined;
      this.#pausedMs += this.#simulation.nowMs - this.#pausedSinceMs;
      return;
    }
    this.#runNow(next.action);
    this.#simulation.after(0, `${this.name} catches up`, () => this.#catchUp());
  }

  #runNow(action: () => void): void {
    try {
      if (this.isAlive) action();
    } catch (error) {
      this.#onThrow(error);
    }
  }
}
