// The one rule for when `Name` renames a node, for members and for client nodes (docs/reference/configuration.md).

import { commandLine } from "@dister/model/text";
import type { Membership, NodeId, StateReader } from "@dister/types";
import { tokenOfNode } from "./node-token.ts";

/** The records that refer to a node by its name. */
export type NameRecords = Pick<StateReader, "access" | "machine">;

/** A node whose `Name` differs from its name in the cluster. */
export interface Rename {
  readonly id: NodeId;
  readonly from: string;
  readonly to: string;
}

/** The name that a node keeps in the cluster although its `Name` differs, and why. */
export interface KeptName {
  readonly name: string;
  readonly reason: string;
}

/** Returns why a node must keep its name, and what the operator can do. Returns undefined if the node can be renamed. */
export function renameObstacle(
  { id, from, to }: Rename,
  membership: Membership,
  state: NameRecords,
): string | undefined {
  if (tokenOfNode(from, state.access()) !== undefined) {
    return `the rights of an invited node belong to its name: set Name to ${from} again`;
  }
  if (from.toLowerCase() === to.toLowerCase()) return undefined;
  const record = state.machine(to);
  const isTaken =
    membership.members.some((member) => member.id !== id && member.name.toLowerCase() === to.toLowerCase()) ||
    tokenOfNode(to, state.access()) !== undefined ||
    (record !== undefined && !record.aliases.includes(id));
  if (isTaken)
    return `another node has the name ${to}: set another Name or, if that node is gone, run \`${commandLine("node rm", to)}\``;
  return undefined;
}
