import type { LogId } from "@dister/types";
import type { ServiceReport } from "@dister/types/internal";
import type { Handlers } from "../../dispatch/call.ts";
import { CALLER_MOVED } from "../../dispatch/request.ts";
import type { Reads } from "../../gateway/reads.ts";
import { atAnyLeader, type LeaderCaller } from "../../gateway/retry.ts";

interface ReportParts extends LeaderCaller {
  readonly reads: Reads;
}

export function healthHandlers(parts: ReportParts): Handlers<"check"> {
  return {
    "check.list": async ({ query: { name } }) => {
      // Catch up first. The results come from the leader, so the rules that are checked before the reply must be just as new.
      await parts.reads.ready("linearizable");
      return atAnyLeader(parts, "health.checks", { name });
    },
    "check.report": async ({ query, body }, call) => {
      // A server that was paused must not replace a later report.
      if (call.request.caller.channel === "peer" && call.signal.reason === CALLER_MOVED) throw CALLER_MOVED;
      call.logId = await sendReports(
        parts,
        query.id.map((id) => ({ name: query.name, id, ...body })),
      );
      return null;
    },
  };
}

/** Sends the reports of applications to the leader. Resolves with a log id once this node has applied them. */
export async function sendReports(parts: ReportParts, reports: readonly ServiceReport[]): Promise<LogId> {
  const logId = await atAnyLeader(parts, "health.report", reports);
  await parts.reads.applied(logId);
  return logId;
}
