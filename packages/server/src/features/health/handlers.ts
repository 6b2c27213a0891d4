import type { LogId } from "@dister/types";
import type { ServiceReport } from "@dister/types/schemas";
import type { Handlers } from "../../dispatch/call.ts";
import type { Reads } from "../../gateway/reads.ts";
import { atAnyLeader, type LeaderCaller } from "../../gateway/retry.ts";

interface ReportParts extends LeaderCaller {
  readonly reads: Reads;
}

export function healthHandlers(parts: ReportParts): Handlers<"check"> {
  return {
    "check.list": async ({ query: { name } }, call) => {
      // The results come from the leader, so the rights that are checked before the reply must be as new.
      await parts.reads.ready("linearizable");
      const results = await atAnyLeader(parts, "health.checks", { name });
      if (results.protected) call.metadata = { protected: true };
      return results;
    },
    "check.report": async ({ body }, call) => {
      call.logId = await sendReports(parts, body);
      return { taken: body.length };
    },
  };
}

/** Sends reports of applications to the leader, and resolves with a log id when the state of this node has them. */
export async function sendReports(parts: ReportParts, reports: readonly ServiceReport[]): Promise<LogId> {
  const logId = await atAnyLeader(parts, "health.report", reports);
  await parts.reads.applied(logId);
  return logId;
}
