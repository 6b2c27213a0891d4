import { durationText } from "@dister/model";
import type { Core } from "../connection/core.ts";
import { textOf } from "../connection/tasks.ts";
import { Ended } from "./rollout-record.ts";

/** One call of `verify`, which runs while the rollout keeps watching its instances. */
export class Verification {
  readonly #clock: Core["platform"]["clock"];
  readonly #limitMs: number;
  readonly #startMs: number;
  #outcome: { readonly error?: string } | undefined;

  constructor({ platform }: Core, limitMs: number, verify: () => unknown) {
    this.#clock = platform.clock;
    this.#limitMs = limitMs;
    this.#startMs = platform.clock.nowMs();
    new Promise((resolve) => resolve(verify())).then(
      (result) => (this.#outcome = result === false ? { error: "it has returned false" } : {}),
      (error: unknown) => (this.#outcome = { error: textOf(error) }),
    );
  }

  /** Returns false while the call runs. @throws Ended if it has failed, or has taken too long. */
  hasPassed(): boolean {
    if (this.#clock.nowMs() > this.#startMs + this.#limitMs) {
      this.#outcome ??= { error: `no result within ${durationText(this.#limitMs)}` };
    }
    const error = this.#outcome?.error;
    if (error !== undefined) throw new Ended("failed", { reason: `the verification fails: ${error}` });
    return this.#outcome !== undefined;
  }
}
