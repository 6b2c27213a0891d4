import { nodeOfToken } from "@dister/model/access";
import { assertQuorum } from "@dister/raft/internal";
import { type Member, type NodeId, ROLE, type StateReader, type Transport } from "@dister/types";
import { conflict } from "@dister/types/internal";
import type { MembershipManager } from "../../cluster/membership/membership-manager.ts";
import { tokenOfNode } from "../../cluster/membership/node-token.ts";
import type { Handler } from "../../dispatch/call.ts";
import { serverRootIds } from "../../dispatch/token-secret.ts";
import type { Writes } from "../../dispatch/writes.ts";
import type { Peers } from "../../peers/peers.ts";
import { wrongKind } from "./node-handlers.ts";

interface RemovalParts {
  readonly membership: Pick<MembershipManager, "remove">;
  readonly members: () => readonly Member[];
  readonly state: Pick<StateReader, "access" | "machine" | "lease">;
  readonly writes: Writes;
}

interface LeaveParts extends Omit<RemovalParts, "membership"> {
  readonly self: NodeId;
  readonly peers: Pick<Peers, "atLeader">;
  readonly transport: Pick<Transport, "isUp">;
}

/**
 * Lets a node remove itself. This needs the token from the node's join, not a right, because only that token proves which node is
 * calling.
 */
export function leaveHandler(parts: LeaveParts): Handler<"machine.leave"> {
  const { self, members, peers, transport } = parts;
  return async ({ body: { dryRun } }, call) => {
    const { token } = call.auth.confirm();
    const name = nodeOfToken(token);
    if (name === undefined) throw wrongKind(token, "the token of a node");
    const ids = members().flatMap((member) => (member.name.toLowerCase() === name ? [member.id] : []));
    if (ids.length > 0) {
      if (token?.node?.role === ROLE.client) throw wrongKind(token, `the token of the member ${name}`);
      const voters = members().flatMap(({ id, voter }) => (voter && !ids.includes(id) ? [id] : []));
      assertQuorum(voters, (id) => id === self || transport.isUp(id));
    }
    if (dryRun) return null;
    call.auth.changed = [name];
    // Send ids, not the name. The leader also matches addresses, and a node could have chosen a server's address as its name.
    if (ids.length > 0) call.logId = await peers.atLeader("members.remove", ids);
    else await forget(name, parts);
    return null;
  };
}

/**
 * On the leader, removes nodes from the cluster, deletes the records of their machines, and revokes the tokens that the nodes got
 * when they joined.
 * @throws DisterError as {@link MembershipManager.remove}, or `DISTER_ERR_CONFLICT` for a client node that would join again.
 */
export async function removeNodes(names: readonly string[], parts: RemovalParts): Promise<void> {
  const { membership, members, state } = parts;
  const isMember = (name: string): boolean => members().some((one) => one.name.toLowerCase() === name.toLowerCase());
  const others = names.filter((name) => (tokenOfNode(name, state.access()) ?? state.machine(name)) && !isMember(name));
  for (const name of others) assertStaysAway(name, state);
  // Revoke a member's token before removing the member, because a leader that has removed itself can no longer write.
  await membership.remove(
    names.filter((name) => !others.includes(name)),
    async ({ id, name, address }) => {
      const hasSuccessor = members().some((member) => member.name === name && member.id !== id);
      if (hasSuccessor) return;
      // The record with the member's name can belong to a client node, which must keep its drain and its instances.
      const record = state.machine(name);
      const isOfOtherMachine = record?.lease !== undefined && record.address !== address.host;
      await (isOfOtherMachine ? revokeTokens(name, parts) : forget(name, parts));
    },
  );
  for (const name of others) await forget(name, parts);
}

/** A running agent joins again at once, unless the removal revokes its token. Only an invited node has a token of its own. */
function assertStaysAway(name: string, state: RemovalParts["state"]): void {
  const machine = state.machine(name);
  if (machine?.lease === undefined || tokenOfNode(name, state.access()) !== undefined) return;
  const seconds = Math.ceil(state.lease(machine.lease)!.ttlMs / 1_000);
  const reason =
    `the node ${name} at ${machine.address} still has its lease, and would join again if it runs. ` +
    `Stop it, and repeat this when dister node ls shows it as away, about ${seconds} s later`;
  throw conflict("stopped", reason);
}

/** Deletes the tokens and the machine of a node. The tokens go first, so that the agent of a client node cannot join again. */
async function forget(name: string, parts: Pick<RemovalParts, "state" | "writes">): Promise<void> {
  await revokeTokens(name, parts);
  if (parts.state.machine(name) !== undefined) await parts.writes.write({ type: "machineDelete", name });
}

async function revokeTokens(name: string, { state, writes }: Pick<RemovalParts, "state" | "writes">): Promise<void> {
  const token = tokenOfNode(name, state.access());
  const ids = token === undefined ? [] : [token.id, ...serverRootIds(name, state.access())];
  if (ids.length > 0) await writes.write({ type: "tokenDelete", ids });
}
