import { sleep } from "@dister/types/internal/timers";
import { systemClock } from "@dister/types/system";
import type { Chance } from "../chance.ts";
import type { Progress } from "../check/progress.ts";
import type { Cluster } from "../cluster.ts";
import type { ClusterNode } from "../cluster-node.ts";
import { waitFor } from "../wait-for.ts";

/** The environment of a nemesis. */
export interface NemesisContext {
  readonly cluster: Cluster;
  readonly chance: Chance;
  readonly progress: Pick<Progress, "isUndecided">;
  /** Aborted at the end of a phase: the nemesis must undo its fault immediately. */
  readonly signal: AbortSignal;
  /** Reports a violation, which fails the run. */
  readonly report: (violation: string) => void;
}

/**
 * One kind of fault.
 *
 * Duties: 1. `act` causes one fault and has undone it when it resolves, also after the signal. 2. It returns a short
 * description of the fault, or undefined if none is possible at the moment. 3. Acts of several nemeses may overlap; before
 * an act starts or ends a process, it claims the node.
 */
export interface Nemesis {
  readonly name: string;
  /** Why it is impossible on this machine; undefined if it is possible. */
  unavailable(cluster: Cluster): string | undefined;
  act(context: NemesisContext): Promise<string | undefined>;
}

/**
 * Waits for the duration of a fault, and longer while a sound majority does not commit: the end of the fault would hide
 * that it never does.
 */
export async function keepFault({ progress, signal }: NemesisContext, durationMs: number): Promise<void> {
  await sleep(systemClock, durationMs, signal);
  await waitFor(() => !progress.isUndecided, Number.POSITIVE_INFINITY, signal);
}

/** Nodes that an act affects. */
export type FaultScope = "one" | "leader" | "minority" | "majority" | "all";

/** Draws from the allowed nodes. Without a leader, any node replaces it. */
export async function drawNodes(
  { cluster, chance }: NemesisContext,
  target: FaultScope,
  allowed: (node: ClusterNode) => boolean,
): Promise<ClusterNode[]> {
  const nodes = cluster.nodes.filter(allowed);
  if (target === "leader") {
    const leader = await cluster.leader();
    if (leader !== undefined && allowed(leader)) return [leader];
  }
  const count = { one: 1, leader: 1, minority: cluster.minority, majority: cluster.minority + 1, all: cluster.size };
  return chance.some(nodes, Math.max(1, count[target]));
}
