import type { Handlers } from "../../dispatch/call.ts";
import type { Reads } from "../../gateway/reads.ts";
import type { Peers } from "../../peers/peers.ts";

export function healthHandlers({ peers, reads }: { peers: Pick<Peers, "atLeader">; reads: Reads }): Handlers<"check"> {
  return {
    "check.list": async ({ query: { name } }, call) => {
      // The results come from the leader, so the rights that are checked before the reply must be as new.
      await reads.ready("linearizable");
      const results = await peers.atLeader("health.checks", { name });
      if (results.protected) call.metadata = { protected: true };
      return results;
    },
    "check.report": async ({ body }) => {
      await peers.atLeader("health.report", body);
      return { taken: body.length };
    },
  };
}
