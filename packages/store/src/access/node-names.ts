// Decides whether a name is available for a new node.

import { isExpired } from "@dister/model/access";
import { commandLine } from "@dister/model/text";
import type { ServiceInstance } from "@dister/types";
import { type Machine, nodeTokenName, type Token } from "@dister/types/internal";
import type { ApplyContext } from "../core/command.ts";
import type { AccessState } from "./table.ts";
import { invitedName } from "./tokens.ts";

/** The parts of the state that contain names of nodes. */
export interface NamesState extends AccessState {
  readonly machines: { get(name: string): Machine | undefined };
  readonly services: { atNode(name: string): readonly { readonly instance: ServiceInstance }[] };
}

/**
 * Returns the reason why a node that joins the cluster with the token `invitation` cannot be called `name`, or undefined if the
 * name is available.
 */
export function nameConflict(name: string, invitation: Token, context: ApplyContext<NamesState>): string | undefined {
  const { state, wallMs } = context;
  const isNamed = invitedName(invitation) === name;
  const inUse = (by: string) =>
    `${by} has the name ${name}: choose another name, or first run ${commandLine("node rm", name)}`;
  if (state.tokens.named(nodeTokenName(name)).length > 0) return inUse("a node");
  const member = state.membership?.members.find((one) => one.name.toLowerCase() === name);
  // An administrator can invite a member that lacks a token, as `dister init` does for the first server.
  if (member !== undefined) return isNamed && member.role === invitation.node?.role ? undefined : inUse("a member");
  if (state.machines.get(name) !== undefined) return inUse("a machine of the catalog");
  if (isNamed) return undefined;
  const isReserved =
    state.tokens.inviting(name).some((token) => !isExpired(token, wallMs)) ||
    state.services.atNode(name).some(({ instance }) => instance.machine?.toLowerCase() === name);
  if (!isReserved) return undefined;
  return `another invitation or an instance refers to the node ${name}: choose another name, or use the line of ${commandLine("invite", name)}`;
}
