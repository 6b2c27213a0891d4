import { once } from "node:events";
import { get } from "node:http";
import { connect } from "node:net";
import { sleep } from "@dister/model";
import { systemClock } from "@dister/types/system";

/** A path, `tcp`, or `none`. */
export type CheckOption = string;

export interface ProbeTarget {
  readonly check: CheckOption;
  readonly host: string | undefined;
  readonly port: number;
}

const PAUSE_MS = 50;
const TIMEOUT_MS = 2_000;
/** Milliseconds for which a program without a check must run. */
const UNCHECKED_MS = 1_000;

/** Runs work with a signal that also aborts after a time. `AbortSignal.any` can lose an `AbortSignal.timeout` in Node.js 20. */
export async function within<T>(
  limitMs: number,
  signals: readonly AbortSignal[],
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const expired = new AbortController();
  const timer = setTimeout(() => expired.abort(), limitMs);
  return await work(AbortSignal.any([...signals, expired.signal])).finally(() => clearTimeout(timer));
}

/** Whether a program listens at a port, and would pass the checks of another one. */
export function isInUse(target: Omit<ProbeTarget, "check">): Promise<boolean> {
  return within(TIMEOUT_MS, [], (signal) => attempt({ ...target, check: "tcp" }, signal)).then(
    () => true,
    () => false,
  );
}

/**
 * Repeats a check from this machine until it passes, the time is over, or the signal aborts. The checks of the cluster begin only
 * then: a failure of theirs during the start would be published, and damping would delay the recovery.
 * @returns the last failure, or undefined if it has passed.
 */
export async function probe(target: ProbeTarget, limitMs: number, signal: AbortSignal): Promise<string | undefined> {
  if (target.check === "none") {
    await sleep(systemClock, UNCHECKED_MS, signal);
    return undefined;
  }
  let failure = "no answer";
  for (let spentMs = 0; spentMs < limitMs && !signal.aborted; ) {
    const startMs = systemClock.nowMs();
    try {
      await within(TIMEOUT_MS, [signal], (limited) => attempt(target, limited));
      return undefined;
    } catch (error) {
      const { name, code, message } = error as NodeJS.ErrnoException;
      if (!signal.aborted) failure = name === "AbortError" ? "no answer" : (code ?? message);
    }
    await sleep(systemClock, PAUSE_MS, signal);
    // A pause of this process is no failure of the program, whose value would be refused for good.
    spentMs += Math.min(systemClock.nowMs() - startMs, TIMEOUT_MS + PAUSE_MS);
  }
  return failure;
}

async function attempt({ check, host = "127.0.0.1", port }: ProbeTarget, signal: AbortSignal): Promise<void> {
  const call =
    check === "tcp" ? connect({ host, port, signal }) : get({ host, port, path: check, signal, agent: false });
  try {
    const [response] = await once(call, check === "tcp" ? "connect" : "response");
    const status: number = response?.statusCode ?? 200;
    if (status < 200 || status > 299) throw new Error(`status ${status}`);
  } finally {
    call.on("error", () => undefined).destroy();
  }
}
