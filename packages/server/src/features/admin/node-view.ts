import { type NodeInfo, STATUS } from "@dister/types";
import type { NodeSummary } from "@dister/types/internal";
import { raftRoleName, roleName } from "../../peers/role-names.ts";

/** Returns what a node says about itself, with words in place of the numbers that nodes exchange. */
export function viewNode({ status, role, raft, logid, serviceid, ...fields }: NodeInfo): NodeSummary {
  return {
    ...fields,
    status: status === STATUS.alive ? "alive" : "dead",
    role: roleName(role),
    raftRole: raftRoleName(raft),
    logId: logid,
    serviceLogId: serviceid,
  };
}
