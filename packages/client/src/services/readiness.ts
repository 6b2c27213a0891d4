// Tells a program that waits in `ready()` why its instance is not in use.

import { DisterError } from "@dister/types";
import { sleep } from "@dister/types/internal/timers";
import type { Core } from "../connection/core.ts";
import type { InstanceChecks } from "./instances.ts";

/** Milliseconds between two requests for the check results. A first result takes a second or two. */
const EXPLAIN_MS = 5_000;

/**
 * Reports why an instance is not in use, and reports again whenever the reason changes, until the signal aborts.
 * @param registeredId - returns the id of the instance, or undefined while the cluster lacks it. The registration reports that itself.
 */
export async function explainUnready(
  { caller, platform, tasks }: Core,
  { name, registeredId }: { readonly name: string; readonly registeredId: () => string | undefined },
  signal: AbortSignal,
): Promise<void> {
  let reported: string | undefined;
  for (;;) {
    await sleep(platform.clock, EXPLAIN_MS, signal);
    signal.throwIfAborted();
    const id = registeredId();
    if (id === undefined) continue;
    const read = () => caller.call("check.list", { query: { name }, isBackground: true }, { signal });
    const { instances } = await tasks.retry(read, signal, () => true);
    const instance = instances.find((one) => one.id === id);
    const reason = instance && !instance.inUse ? whyUnused(instance) : undefined;
    if (reason === undefined || reason === reported) continue;
    reported = reason;
    const message = `the instance ${id} of ${name} is not ready: ${reason}. ready() keeps waiting`;
    tasks.report(new DisterError("DISTER_ERR_NO_HEALTHY_INSTANCE", { name, reason }, { message }));
  }
}

function whyUnused({ state, machineChecks, checks }: InstanceChecks): string {
  if (state === "draining" || state === "maintenance") return `an operator has set it, or its machine, to ${state}`;
  if (machineChecks) return "a check of its machine does not pass";
  const obstacles = checks.filter((check) => check.state === "critical" || check.state === "unknown");
  const reasons = obstacles.map((check) => {
    const output = check.observers.find((observer) => observer.state === check.state)?.output;
    const result = check.state === "critical" ? "fails" : "has no result";
    return `its ${check.type} check ${result}${output ? ` (${output})` : ""}`;
  });
  return reasons.join(", and ") || `its state is ${state}`;
}
