import { tokenOfNode } from "@dister/model";
import { type Access, type Logger, type Member, type NodeId, type NodeInfo, ROLE, roleName } from "@dister/types";

/**
 * Enforces the name and role with which a member was invited. Editing its configuration gives it neither a vote nor another name.
 */
export class InvitedMembers {
  readonly #access: () => Access;
  readonly #logger: Logger;
  readonly #logged = new Set<NodeId>();

  constructor(parts: { access: () => Access; logger: Logger }) {
    this.#access = parts.access;
    this.#logger = parts.logger;
  }

  /** Returns what a node says about itself, with the name and the role that the leader accepts. */
  accepted(info: NodeInfo, members: readonly Member[]): NodeInfo {
    const member = members.find(({ id }) => id === info.id);
    const { name } = member ?? info;
    const isUnchanged = member?.role === info.role && name === info.name;
    const invited = isUnchanged ? undefined : tokenOfNode(name, this.#access())?.node?.role;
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
