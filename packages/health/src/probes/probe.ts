import type { SecureContext } from "node:tls";
import { type Clock, DisterError, LIMITS } from "@dister/types";
import {
  type ArgumentCheck,
  accepts,
  checkBoolean,
  checkFunction,
  checkObject,
  describeValue,
  invalidArgument,
  TIMER_MS_MAX,
} from "@dister/types/internal/arguments";
import { systemClock } from "@dister/types/system";
import type { AllowAddress, NameLookup } from "./address-guard.ts";
import { CannotRun } from "./cannot-run.ts";

/**
 * Why a probe has failed:
 * - `rejected`: the target replied, and the reply is not a healthy one.
 * - `refused`: the target's machine refused the connection.
 * - `broken`: the target closed the connection early, failed in TLS, or does not speak the protocol.
 * - `timeout`: there was no result in time.
 * - `unreachable`: the network or the lookup of the name failed, or a script broke off.
 * - `notRun`: this machine may not or cannot start the probe, so the result says nothing about the target.
 */
export type ProbeFailure = "rejected" | "refused" | "broken" | "timeout" | "unreachable" | "notRun";

/** Result of a probe. */
export interface ProbeResult {
  readonly ok: boolean;
  /** True if the target answered, even with a refusal. The cause of a failure is then the target, and not the network. */
  readonly answered: boolean;
  /** Without `ok`: why the probe has failed. */
  readonly failure?: ProbeFailure;
  /** The HTTP status, if a web probe has failed because that status was not an expected one. */
  readonly status?: number;
  /** With `ok`: the target works, but reports a problem. */
  readonly warning?: boolean;
  /** Milliseconds from the call to the result, with fractions. */
  readonly latencyMs: number;
  /**
   * Reason in one line of at most 320 characters: `status 503`, `connect ECONNREFUSED`,
   * `timed out after 200 ms`. It contains no data from the target except a status code, and not the address.
   * Only `showsBody` and `isTrusted` add such data.
   * It is written for people; programs read `answered`, `failure`, and `status`.
   */
  readonly output: string;
}

/** A reusable probe of one target. It rejects only for invalid settings. */
export type Probe = (signal?: AbortSignal) => Promise<ProbeResult>;

/** Options of every probe. */
export interface ProbeOptions {
  /** Timeout of the entire probe, including DNS and TLS: 1 to 2,147,483,647 milliseconds. */
  readonly timeoutMs: number;
  /** Ends the probe early. The probe then resolves with the failure `unreachable` and the output `aborted`. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Replaces {@link allowAddress}. It gets the resolved address of the actual connection and the host in the definition
   * of the check.
   */
  readonly allow?: AllowAddress | undefined;
  /** Trusted certificates for TLS connections; default: those of Node.js and of the system. */
  readonly secureContext?: SecureContext | undefined;
  /** False accepts every certificate. Default: true. */
  readonly verify?: boolean | undefined;
  /** Measures the timeout and the latency. Default: the clock of the system. */
  readonly clock?: Clock | undefined;
  /** Default: the resolver of the system. For many probes, pass the result of {@link sharedLookup}. */
  readonly lookup?: NameLookup | undefined;
}

/** Maximum length of `output`. */
export const OUTPUT_CHARS_MAX = LIMITS.checkOutputCharsMax;

const { optional } = accepts;

/** The checks of {@link ProbeOptions}. Those of a probe only test types: a text or a port that cannot be used is a result. */
export const PROBE_CHECKS = {
  timeoutMs: checkTimeout,
  signal: optional(accepts.methods("addEventListener", "removeEventListener")),
  allow: optional(checkFunction),
  secureContext: optional(checkObject),
  verify: optional(checkBoolean),
  clock: optional(accepts.methods("nowMs", "setTimer")),
  lookup: optional(checkFunction),
};
export const ANY_TEXT = accepts.string(0);
export const ANY_NUMBER: ArgumentCheck = (field, value) => {
  if (typeof value !== "number") throw invalidArgument(field, value, "a number");
};

function checkTimeout(_field: string, timeoutMs: unknown): void {
  if (typeof timeoutMs === "number" && timeoutMs >= 1 && timeoutMs <= TIMER_MS_MAX) return;
  const allowed = `milliseconds from 1 to ${TIMER_MS_MAX}`;
  throw new DisterError("DISTER_ERR_INVALID", { field: "timeoutMs", got: describeValue(timeoutMs), allowed });
}

export type Verdict = "passed" | "warning" | ProbeFailure;

/** Ends a probe. Only the first call counts. */
export type Finish = (verdict: Verdict, output: string, status?: number) => void;

/**
 * Runs a probe within its limits. The promise settles within `timeoutMs`, immediately on abort, and never rejects
 * because of the target.
 * @param options - options that the probe has checked.
 * @param begin - starts the work and returns a function that cleans up, which is called exactly once.
 */
export async function runProbe(options: ProbeOptions, begin: (finish: Finish) => () => void): Promise<ProbeResult> {
  const { timeoutMs, signal, clock = systemClock } = options;
  const startMs = clock.nowMs();
  let cleanUp = (): void => {};
  const { promise, resolve } = Promise.withResolvers<ProbeResult>();
  const finish: Finish = (verdict, output, status) =>
    resolve({
      ...fieldsOf(verdict),
      ...(status !== undefined && { status }),
      latencyMs: clock.nowMs() - startMs,
      output: oneLine(output),
    });
  const abort = (): void => finish("unreachable", "aborted");

  if (signal?.aborted === true) return { ...fieldsOf("unreachable"), latencyMs: 0, output: "aborted" };
  signal?.addEventListener("abort", abort);
  const timer = clock.setTimer(timeoutMs, () => finish("timeout", `timed out after ${timeoutMs} ms`));
  try {
    cleanUp = begin(finish);
  } catch (error) {
    finish("notRun", reasonOf(error));
  }
  const result = await promise;
  timer.cancel();
  signal?.removeEventListener("abort", abort);
  cleanUp();
  return result;
}

function fieldsOf(verdict: Verdict): Omit<ProbeResult, "latencyMs" | "output"> {
  if (verdict === "passed") return { ok: true, answered: true };
  if (verdict === "warning") return { ok: true, answered: true, warning: true };
  return { ok: false, answered: ["rejected", "refused", "broken"].includes(verdict), failure: verdict };
}

/** The codes with which the network, and not the target, ends an open connection. */
const NETWORK_CODES: readonly unknown[] = ["ETIMEDOUT", "EHOSTUNREACH", "EHOSTDOWN", "ENETUNREACH", "ENETDOWN"];

/** The codes with which this machine reports that it has run out of a resource. */
const EXHAUSTION_CODES: readonly unknown[] = ["EMFILE", "ENFILE", "ENOBUFS", "ENOMEM"];

/** Classifies an error of a connection. Once the target has accepted the connection, errors count as the target's. */
export function failureOf(error: unknown, { hasConnected }: { readonly hasConnected: boolean }): ProbeFailure {
  const { code } = firstOf(error);
  if (error instanceof CannotRun || EXHAUSTION_CODES.includes(code)) return "notRun";
  if (code === "ECONNREFUSED") return "refused";
  return code === "ECONNRESET" || (hasConnected && !NETWORK_CODES.includes(code)) ? "broken" : "unreachable";
}

/** If all addresses of a name fail, there is one error for all of them; the first is sufficient. */
function firstOf(error: unknown): { readonly code?: unknown; readonly syscall?: unknown } {
  return error instanceof AggregateError ? (error.errors[0] ?? error) : (error as object);
}

/** Describes an error by its code only, because error messages contain addresses and data from the target. */
export function reasonOf(error: unknown): string {
  const { code, syscall } = firstOf(error);
  if (typeof code !== "string") return "failed";
  return typeof syscall === "string" ? `${syscall} ${code}` : code;
}

export function oneLine(text: string): string {
  return text.replace(/[\p{Cc}\p{Zl}\p{Zp}]/gu, " ").slice(0, OUTPUT_CHARS_MAX);
}
