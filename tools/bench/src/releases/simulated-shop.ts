import type { CheckResult } from "@dister/supervisor";
import type { ScriptedProcess } from "@dister/supervisor/internal/testing";
import type { Clock, Timer } from "@dister/types";
import type { Request } from "./messages.ts";
import { CHECK_PATH, type Release } from "./shop.ts";
import { type ShopComponents, ShopProcess } from "./shop-process.ts";
import type { AttemptEnd } from "./simulated-proxy.ts";

const CHECK: Request = { method: "GET", target: CHECK_PATH, fields: [], body: "" };
const LINES_MAX = 10;
const SKIPPED_COUNT = 15;

interface Parts extends Pick<ShopComponents, "world" | "chance"> {
  readonly clock: Clock;
  readonly maySkipChecks: () => boolean;
}

interface OpenAttempt extends Timer {
  readonly onEnd: (end: AttemptEnd) => void;
}

/** Lets the shop decide what a scripted process does: its replies, its check, its output, and its crash. */
export class SimulatedShop {
  readonly #clock: Clock;
  readonly #process: ScriptedProcess;
  readonly #shop: ShopProcess;
  readonly #open = new Set<OpenAttempt>();
  #hasEnded = false;
  /** The checks that have passed since the last failure. */
  #passCount = 0;

  constructor(process: ScriptedProcess, release: Release, parts: Parts) {
    const { clock, world, chance } = parts;
    const lines: string[] = [];
    const log = (line: string): void => {
      if (lines.push(line) > LINES_MAX) lines.shift();
    };
    this.#clock = clock;
    this.#process = process;
    this.#shop = new ShopProcess(release, { world, chance, log, wallMs: () => clock.wallMs() });
    const check = process.check.bind(process);
    const stop = process.stop.bind(process);
    process.lastLines = () => [...lines];
    process.stop = () => stop().then(() => this.#end());
    process.check = async (signal) => {
      const scripted = await check(signal);
      if (scripted.outcome !== "passed") return scripted;
      const result = this.#check();
      if (parts.maySkipChecks() && this.#passCount > SKIPPED_COUNT) await this.#skipChecks(parts.maySkipChecks);
      return result;
    };
  }

  attempt(request: Request, onEnd: (end: AttemptEnd) => void): Timer {
    if (this.#hasEnded) return this.#clock.setTimer(1, () => onEnd("refused"));
    const result = this.#shop.handle(request);
    let timer: Timer | undefined;
    const attempt = {
      onEnd,
      cancel: () => {
        timer?.cancel();
        this.#open.delete(attempt);
      },
    };
    this.#open.add(attempt);
    if (result === "crash") this.#clock.setTimer(1, () => this.#crash());
    if (typeof result === "string") return attempt;
    timer = this.#clock.setTimer(result.delayMs, () => {
      this.#open.delete(attempt);
      onEnd(result);
    });
    return attempt;
  }

  #check(): CheckResult {
    const result = this.#shop.handle(CHECK);
    const hasPassed = typeof result !== "string" && result.status === 200;
    this.#passCount = hasPassed ? this.#passCount + 1 : 0;
    if (result === "crash") this.#crash();
    if (typeof result === "string") return { outcome: "unreachable", output: "no answer" };
    return hasPassed ? { outcome: "passed", output: "" } : { outcome: "failed", output: `status ${result.status}` };
  }

  /** Delays the result of a check while further checks pass. The next check follows at once, so a failure is seen no later. */
  #skipChecks(maySkip: () => boolean): Promise<void> {
    const { checkIntervalMs } = this.#process.launch.spec.program;
    return new Promise((resolve) => {
      let leftCount = SKIPPED_COUNT;
      const look = (): void => {
        if (this.#hasEnded || !maySkip() || this.#check().outcome !== "passed" || --leftCount === 0) resolve();
        else this.#clock.setTimer(checkIntervalMs, look);
      };
      this.#clock.setTimer(checkIntervalMs, look);
    });
  }

  #crash(): void {
    this.#process.become("exits");
    this.#end();
  }

  #end(): void {
    this.#hasEnded = true;
    for (const attempt of this.#open) {
      attempt.cancel();
      attempt.onEnd("broken");
    }
  }
}
