import { type Member, nodeTokenName, type StateReader, type Token } from "@dister/types";
import type { MembershipManager } from "../../cluster/membership/membership-manager.ts";
import type { Writes } from "../../dispatch/call.ts";

interface RemovalParts {
  readonly membership: Pick<MembershipManager, "remove">;
  readonly members: () => readonly Member[];
  readonly state: Pick<StateReader, "access" | "machine">;
  readonly writes: Writes;
}

/**
 * On the leader, removes nodes with their machines, and revokes the tokens that they got when they joined.
 * @throws DisterError as {@link MembershipManager.remove}.
 */
export async function removeNodes(names: readonly string[], parts: RemovalParts): Promise<void> {
  const { membership, members, state, writes } = parts;
  const tokenOf = (name: string): Token | undefined =>
    [...state.access().tokens.values()].find((token) => token.node && token.name === nodeTokenName(name));
  const revoke = async (name: string): Promise<void> => {
    const token = tokenOf(name);
    if (token !== undefined) await writes.write({ type: "tokenDelete", ids: [token.id] });
    if (state.machine(name) !== undefined) await writes.write({ type: "machineDelete", name });
  };
  const isMember = (name: string): boolean => members().some((one) => one.name.toLowerCase() === name.toLowerCase());
  const others = names.filter((name) => (tokenOf(name) ?? state.machine(name)) && !isMember(name));
  // The token goes first, because a leader that has removed itself cannot write.
  await membership.remove(
    names.filter((name) => !others.includes(name)),
    async ({ id, name }) => {
      const hasSuccessor = members().some((member) => member.name === name && member.id !== id);
      if (!hasSuccessor) await revoke(name);
    },
  );
  for (const name of others) await revoke(name);
}
