import type { RAFT_ROLE, RaftRole, Role } from "@dister/types";
import type { RoleName } from "@dister/types/internal";

/** Returns the name of a node's role for display: `server`, `client`, or `monitor`. */
export function roleName(role: Role): RoleName {
  return (["server", "client", "monitor"] as const)[role];
}

/** Returns the name of a Raft role for display: `follower`, `candidate`, or `leader`. */
export function raftRoleName(role: RaftRole): keyof typeof RAFT_ROLE {
  return (["follower", "candidate", "leader"] as const)[role];
}
