import { usability } from "@dister/model/services";
import { PROGRESS_MS } from "@dister/model/watches";
import type { OperationReply } from "@dister/types/internal";
import { sleep } from "@dister/types/internal/timers";
import type { Core } from "../connection/core.ts";
import { isRetryable } from "../connection/tasks.ts";
import type { FollowedInstance } from "./followed-instance.ts";

export type Correction = OperationReply<"balance.corrections">["items"][number];

/** A watch that has reported no progress for this many milliseconds is stale. Only a node that is up to date reports progress. */
const SILENCE_MS = PROGRESS_MS + 2_000;
/** The pause between two questions, and the time limit of one, in milliseconds. */
const PAUSE_MS = 1_000;
const ASK_MS = 2_000;
/** The pause after a refusal, in milliseconds. A node of 0.6.0 refuses every question. */
const REFUSED_MS = 30_000;

/** Asks the node for its corrections of a service while the watch of that service is stale. Otherwise it sends nothing. */
export class NodeCorrections {
  readonly #core: Core;
  readonly #name: string;
  readonly #apply: (corrections: readonly Correction[]) => void;
  /** When the watch last delivered a state; undefined before the first. */
  #heardMs: number | undefined;

  /** @param apply - receives all corrections of the service, which replace the earlier ones. */
  constructor(core: Core, name: string, apply: (corrections: readonly Correction[]) => void) {
    this.#core = core;
    this.#name = name;
    this.#apply = apply;
  }

  /** Call it whenever the watch delivers a state. The reply to an open question is then ignored. */
  heardFromWatch(): void {
    this.#heardMs = this.#core.platform.clock.nowMs();
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.#core.platform;
    while (!signal.aborted) {
      const silentMs = this.#heardMs === undefined ? 0 : clock.nowMs() - this.#heardMs;
      await sleep(clock, silentMs < SILENCE_MS ? SILENCE_MS - silentMs : await this.#ask(signal), signal);
    }
  }

  /** Returns the pause before the next question. Without a reply, the last corrections stay, as they are newer than the watch. */
  async #ask(signal: AbortSignal): Promise<number> {
    const heardMs = this.#heardMs;
    const input = { query: { name: this.#name }, retries: 0, isBackground: true, isAside: true };
    try {
      const { items } = await this.#core.caller.call("balance.corrections", input, { signal, timeoutMs: ASK_MS });
      if (heardMs === this.#heardMs) this.#apply(items);
      return PAUSE_MS;
    } catch (error) {
      return isRetryable(error) ? PAUSE_MS : REFUSED_MS;
    }
  }
}

/** Returns an instance with its correction. An instance that the node has taken out stays a last resort, so no choice becomes empty. */
export function corrected(stored: FollowedInstance, correction: Correction | undefined): FollowedInstance {
  if (correction?.definedIndex !== stored.definedIndex) return stored;
  const instance = { ...stored, health: correction.health };
  if (usability(instance) !== "none") return instance;
  return usability(stored) === "none" ? stored : { ...stored, health: "unreachable" };
}
