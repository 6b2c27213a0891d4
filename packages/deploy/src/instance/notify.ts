import type { Launcher, ProcessSpec } from "@dister/supervisor";
import { sleep } from "@dister/types/internal/timers";
import { versionText } from "../records/version.ts";
import type { Notice } from "./bake-judge.ts";
import type { ClusterParts } from "./reconciler.ts";

/** The waits before the attempts to run `notify`, in milliseconds. */
const ATTEMPT_WAITS_MS = [0, 10_000, 60_000];
const TIMEOUT_MS = 60_000;

/**
 * Logs an automatic rollback or an alert, and runs the service's `notify` command until it succeeds, at most three times. Never rejects.
 * @param place - the version whose directory and variables the command gets.
 * @param onAttempt - called after each attempt, with a reason such as `exited with code 1` if it has failed.
 */
export async function notify(
  { clock, log, launcher }: ClusterParts & { readonly launcher: Launcher },
  { event, command, version: failed, restored, reason, route }: Notice,
  place: { readonly service: string; readonly spec: ProcessSpec; readonly signal: AbortSignal },
  onAttempt: (failure: string | undefined) => void,
): Promise<void> {
  const { service, spec, signal } = place;
  const version = versionText(failed);
  const message =
    event === "rolledBack"
      ? `${service}: ${version} was rolled back, and ${versionText(restored!)} is restored: ${reason}`
      : `${service}: ${version} may be broken: ${reason}`;
  log(message);
  if (command === undefined) return;
  const variables = {
    DISTER_EVENT: event,
    DISTER_SERVICE: service,
    DISTER_RELEASE: failed.release ?? "",
    DISTER_ROUTE: route ?? "",
    DISTER_MESSAGE: message,
  };
  for (const waitMs of ATTEMPT_WAITS_MS) {
    if (waitMs > 0) await sleep(clock, waitMs, signal);
    const failure = await launcher.run({ name: "notify", command, spec, variables, timeoutMs: TIMEOUT_MS }).failure;
    onAttempt(failure);
    if (failure !== undefined) log(`the command of notify ${failure}`);
    if (failure === undefined || signal.aborted) return;
  }
}
