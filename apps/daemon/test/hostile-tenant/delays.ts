/** The time for a call with all its repetitions. */
export const PATIENCE_MS = 60_000;

/**
 * The errors of the time limits of nodes and of the client, which are seconds, and of the resolver of Node.js, which shortens its
 * limit after fast replies. A busy machine exceeds them without an attack. Consul's API words a late answer of the leader
 * as `No cluster leader`; a real election fails the test by its new term.
 */
const DELAY =
  /no reply for \d+ ms|took longer than|did not answer in time|request .* may or may not have been applied|the write may still be applied|ETIMEOUT|No cluster leader/;

export function isDelay(message: string): boolean {
  return DELAY.test(message);
}

/** Repeats a call after a delay, but not after a refusal. */
export async function despiteDelays<Result>(call: () => Promise<Result>): Promise<Result> {
  for (const endMs = performance.now() + PATIENCE_MS; ;) {
    try {
      return await call();
    } catch (error) {
      const isDelayed = [error, (error as Error).cause].some((one) => isDelay(String(one)));
      if (!isDelayed || performance.now() > endMs) throw error;
    }
  }
}
