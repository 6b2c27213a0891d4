import { type Logger, type Member, type NodeId, type NodeInfo, ROLE } from "@dister/types";
import { roleName } from "../../peers/role-names.ts";
import { tokenOfNode } from "./node-token.ts";
import type { NameRecords } from "./renaming.ts";

/**
 * Makes a node keep the name and the role that an operator chose when inviting it to the cluster. The node cannot gain a vote or
 * another name by editing its own configuration.
 */
export class InvitedMembers {
  readonly #state: NameRecords;
  readonly #logger: Logger;
  readonly #logged = new Set<NodeId>();

  constructor(parts: { state: NameRecords; logger: Logger }) {
    this.#state = parts.state;
    this.#logger = parts.logger;
  }

  /**
   * Returns the information that a node has sent about itself. If the node claims a name or a role that its invitation to the
   * cluster does not allow, the result contains the invited name or role instead.
   */
  accepted(info: NodeInfo, members: readonly Member[]): NodeInfo {
    const member = members.find(({ id }) => id === info.id);
    const { name } = member ?? info;
    const isUnchanged = member?.role === info.role && name === info.name;
    const invited = isUnchanged ? undefined : tokenOfNode(name, this.#state.access())?.node?.role;
    if (invited === undefined) return info;
    // A node that was invited as a server, or is a server now, can choose its role. Any other node keeps the invited role.
    const role = invited === ROLE.server || member?.role === ROLE.server ? info.role : invited;
    if ((role !== info.role || name !== info.name) && !this.#logged.has(info.id)) {
      this.#logged.add(info.id);
      this.#logger.warn("a node keeps the name and role of its invitation", {
        node: info.id,
        name,
        role: roleName(role),
      });
    }
    return { ...info, name, role };
  }
}
