import { durationText } from "@dister/model";
import { HOST_NAME } from "@dister/types";
import type { Core } from "../connection/core.ts";
import { textOf } from "../connection/tasks.ts";
import { Ended } from "./rollout-record.ts";
import type { RolloutInstance } from "./rollout-stages.ts";

/**
 * One call of the application's `verify` function, which tests the new version in a rollout. The call runs in the background, so
 * that the rollout keeps monitoring its instances.
 */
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
      (result) => (this.#outcome = result === false ? { error: "it returned false" } : {}),
      (error: unknown) => (this.#outcome = { error: textOf(error) }),
    );
  }

  /**
   * Returns true once the application's `verify` function has succeeded, and false while it is still running.
   * @throws Ended if the function has failed, or has taken too long.
   */
  hasPassed(): boolean {
    if (this.#clock.nowMs() > this.#startMs + this.#limitMs) {
      this.#outcome ??= { error: `no result within ${durationText(this.#limitMs)}` };
    }
    const error = this.#outcome?.error;
    if (error !== undefined) throw new Ended("failed", { reason: `the verification failed: ${error}` });
    return this.#outcome !== undefined;
  }
}

/**
 * Returns an instance as it is passed to the `verify` option of a rollout. If the instance has opened a second port that reaches
 * only the new version, the returned address uses that port.
 * @throws Error if a command could mistake the instance's host for an option or for code.
 */
export function forVerification(instance: RolloutInstance): RolloutInstance {
  const host = instance.address.replace(/:\d+$/, "");
  if (host !== "" && !HOST_NAME.test(host.replace(/^\[(.*)\]$/, "$1"))) {
    throw new Error(`${instance.id} has an invalid host. Remove that instance, or register it again`);
  }
  const port = instance.seen?.previewPort;
  return port === undefined ? instance : { ...instance, address: `${host}:${port}` };
}
