import { type NodeInfo, type NodeSummary, raftRoleName, roleName, STATUS } from "@dister/types/internal";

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
