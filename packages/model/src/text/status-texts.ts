// The texts that `dister status` and the console share.

import type { NodeProblem } from "@dister/types";
import type { VoterCounts } from "@dister/types/internal";
import { countText } from "./units.ts";

export const MEMBER_EVENT_TEXTS = Object.freeze({ down: "went down", up: "returned" });

/** Returns what follows the title of a problem: its impact, and then the advice. */
export function problemText({ impact, advice }: Pick<NodeProblem, "impact" | "advice">): string {
  return impact === undefined ? advice : `${impact} ${advice}`;
}

export function quorumText({ voters, working, needed, failureTolerance }: VoterCounts): string {
  const counts = `${working} of ${countText(voters, "voter")} working, ${needed} needed`;
  if (failureTolerance < 0) return `${counts}; the majority is lost`;
  if (failureTolerance === 0) return `${counts}; the next failure stops the cluster`;
  return `${counts}; the cluster survives ${countText(failureTolerance, "more failure")}`;
}
