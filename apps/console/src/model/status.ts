import type { NodeStatus, NodeView } from "@dister/client";
import type { MemberStatus } from "@dister/types/internal";

export type Leadership = MemberStatus["leaders"][number];

/** The status of any node. A client node lacks the fields that only members have. */
export type Status = NodeStatus & Partial<Omit<MemberStatus, keyof NodeStatus>>;

export function roleOf({ id, voter, role }: NodeView, leader: string | null | undefined): string {
  if (id === leader) return "leader";
  if (voter) return "voter";
  return role === "monitor" ? "monitor" : "learner";
}
