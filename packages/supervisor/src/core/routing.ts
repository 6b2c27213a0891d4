// Derives from the processes where the proxy sends its requests.

import type { Child } from "./child.ts";
import type { Layout } from "./layout.ts";
import type { SlotView } from "./state.ts";
import type { Judging, Pair, Routing } from "./traffic.ts";
import type { VersionState } from "./version-state.ts";
import type { RunningTrial } from "./versions.ts";

/** The fraction of the requests that a canary gets. It is lower if the canary would otherwise get more than each old process. */
const CANARY_SHARE = 0.25;

/**
 * Returns where the proxy should send requests. It takes the first of these that exists:
 * 1. the processes that pass their check, and among them the busy ones only if there is no other;
 * 2. the processes that answer their check with an error;
 * 3. a process that is about to start, for which the requests are held;
 * 4. the processes that have stopped answering their check.
 */
export function routingOf(layout: Layout<Child, SlotView>): Routing {
  const { target } = layout.desired;
  const [first] = layout.slots;
  // While the first slot starts its process without room for a successor, the standbys help out.
  const needsStandbys = target?.isTrial && first !== undefined && layout.isPending(first);
  const inUse = needsStandbys ? layout.withRole("current", "standby") : layout.withRole("current");
  const serving = inUse.filter(({ state }) => state === "serving");
  const failing = inUse.filter(({ state }) => state === "failing");
  const answering = failing.filter(({ result }) => result?.outcome === "failed");

  const forward = forwardTo(serving, target) ?? forwardTo(answering, target);
  if (forward !== undefined) return forward;
  if (target !== undefined && layout.slots.some((slot) => layout.isExpecting(slot))) {
    return { kind: "hold", limitMs: target.spec.program.startTimeoutMs };
  }
  return forwardTo(failing, target) ?? { kind: "refuse" };
}

/** Returns the processes of the version that is being judged, and of the version before it. Undefined once a trial is given up. */
export function pairOf(
  layout: Layout<Child, SlotView>,
  judging: Judging,
  trial: RunningTrial | undefined,
): Pair | undefined {
  if (trial?.version.refusal !== undefined) return undefined;
  const isNew = ({ version }: Child): boolean => version.spec.id === judging.id;
  const serving = layout.withRole("current", "canary", "standby").filter(({ state }) => state === "serving");
  const newPorts = portsOf(serving.filter(isNew));
  const oldPorts = portsOf(serving.filter((child) => !isNew(child)));
  const judgedPorts = portsOf(layout.processes.filter(isNew));
  const shares = { fetch: 0, start: 0, compare: Math.min(CANARY_SHARE, 1 / (oldPorts.length + 1)), switch: 1 };
  return { ...judging, newPorts, oldPorts, judgedPorts, share: shares[trial?.step ?? "switch"] };
}

/** The setting belongs to a version, so a canary tries it like any other change. */
export function keepalivePortsOf({ processes }: Layout<Child, SlotView>): number[] {
  return portsOf(processes.filter(({ version }) => version.spec.program.keepalive));
}

/** Returns undefined if none of the processes has a port. Those of a version that was rolled back are the last choice. */
function forwardTo(children: readonly Child[], target: VersionState | undefined): Routing | undefined {
  const isRolledBack = ({ version }: Child): boolean =>
    version !== target && (version.isTrial || target?.spec.isRollback === true);
  const rolledBack = children.filter(isRolledBack);
  const ports = preferredPortsOf(children.filter((child) => !isRolledBack(child)));
  if (ports.length > 0) return { kind: "forward", ports, overflow: portsOf(rolledBack), isRolledBack: false };
  const rolledBackPorts = preferredPortsOf(rolledBack);
  return rolledBackPorts.length > 0
    ? { kind: "forward", ports: rolledBackPorts, overflow: [], isRolledBack: true }
    : undefined;
}

/** Leaves out the busy processes, unless all are busy. */
function preferredPortsOf(children: readonly Child[]): number[] {
  const free = portsOf(children.filter(({ isBusy }) => !isBusy));
  return free.length > 0 ? free : portsOf(children);
}

function portsOf(children: readonly Child[]): number[] {
  return children.flatMap(({ process }) => process?.port ?? []);
}
