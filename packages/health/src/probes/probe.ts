import type { SecureContext } from "node:tls";
import { type Clock, DisterError } from "@dister/types";
import { systemClock } from "@dister/types/system";
import type { AllowAddress, NameLookup } from "./address-guard.ts";

/** Result of a probe. */
export interface ProbeResult {
  readonly ok: boolean;
  /** With `ok`: the target works, but reports a problem. */
  readonly warning?: boolean;
  /** Milliseconds from the call to the result, with fractions. */
  readonly latencyMs: number;
  /**
   * Reason in one line of at most {@link OUTPUT_CHARS_MAX} characters: `status 503`, `connect ECONNREFUSED`,
   * `timed out after 200 ms`. It contains no data from the target except a status code, and not the address.
   */
  readonly output: string;
}

/** A reusable probe of one target. It rejects only for invalid settings. */
export type Probe = (signal?: AbortSignal) => Promise<ProbeResult>;

/** Options of every probe. */
export interface ProbeOptions {
  /** Timeout of the entire probe, including DNS and TLS: 1 to 2,147,483,647 milliseconds. */
  readonly timeoutMs: number;
  /** Ends the probe early with the failure `aborted`. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Replaces {@link allowAddress}. It gets the resolved address of the actual connection and the host in the definition
   * of the check.
   */
  readonly allow?: AllowAddress | undefined;
  /** Trusted certificates for TLS connections; default: those of Node.js. */
  readonly secureContext?: SecureContext | undefined;
  /** `off` accepts every certificate. */
  readonly verify?: "off" | undefined;
}

/** Replaceable dependencies of a probe. */
export interface ProbeComponents {
  readonly clock?: Clock;
  readonly lookup?: NameLookup;
}

/** Maximum length of `output`. */
export const OUTPUT_CHARS_MAX = 120;

const TIMER_MS_MAX = 2_147_483_647;

/** Ends a probe. Only the first call counts. */
export type Finish = (ok: boolean | "warning", output: string) => void;

/**
 * Runs a probe within its limits. The promise settles within `timeoutMs`, immediately on abort, and never rejects
 * because of the target.
 * @param begin - starts the work and returns a function that cleans up, which is called exactly once.
 * @throws DisterError `DISTER_ERR_INVALID` for a `timeoutMs` out of range.
 */
export async function runProbe(
  options: ProbeOptions,
  components: ProbeComponents,
  begin: (finish: Finish) => () => void,
): Promise<ProbeResult> {
  const { timeoutMs, signal } = options;
  if (!(timeoutMs >= 1 && timeoutMs <= TIMER_MS_MAX)) {
    const allowed = `milliseconds from 1 to ${TIMER_MS_MAX}`;
    throw new DisterError("DISTER_ERR_INVALID", { field: "timeoutMs", got: String(timeoutMs), allowed });
  }
  const clock = components.clock ?? systemClock;
  const startMs = clock.nowMs();
  let cleanUp = (): void => {};
  // `Promise.withResolvers` is avoided, because Node.js 20 lacks it.
  let resolve!: (result: ProbeResult) => void;
  const promise = new Promise<ProbeResult>((settle) => (resolve = settle));
  const finish: Finish = (ok, output) =>
    resolve({
      ...(ok === "warning" ? { ok: true, warning: true } : { ok }),
      latencyMs: clock.nowMs() - startMs,
      output: oneLine(output),
    });
  const abort = (): void => finish(false, "aborted");

  if (signal?.aborted === true) return { ok: false, latencyMs: 0, output: "aborted" };
  signal?.addEventListener("abort", abort);
  const timer = clock.setTimer(timeoutMs, () => finish(false, `timed out after ${timeoutMs} ms`));
  try {
    cleanUp = begin(finish);
  } catch (error) {
    finish(false, reasonOf(error));
  }
  const result = await promise;
  timer.cancel();
  signal?.removeEventListener("abort", abort);
  cleanUp();
  return result;
}

/** Describes an error by its code only, because error messages contain addresses and data from the target. */
export function reasonOf(error: unknown): string {
  // If all addresses of a name fail, there is one error for all of them; the first is sufficient.
  const first: unknown = error instanceof AggregateError ? (error.errors[0] ?? error) : error;
  const { code, syscall } = first as { code?: unknown; syscall?: unknown };
  if (typeof code !== "string") return "failed";
  return typeof syscall === "string" ? `${syscall} ${code}` : code;
}

function oneLine(text: string): string {
  return text.replace(/[\p{Cc}\p{Zl}\p{Zp}]/gu, " ").slice(0, OUTPUT_CHARS_MAX);
}
