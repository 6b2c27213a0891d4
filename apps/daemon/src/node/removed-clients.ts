import { nodeOfSubject } from "@dister/certificates";
import type { StateReader } from "@dister/types";
import type { TcpPeers } from "@dister/wire";

/**
 * Keeps the client nodes that the state lists as removed away from a member's ports. Their certificates are still valid.
 * @returns the function that stops following the state.
 */
export function refuseRemovedClients(
  state: Pick<StateReader, "access" | "isRemovedNode" | "onCommands" | "onReset">,
  peers: Pick<TcpPeers, "refuseClients">,
): () => void {
  const isRemoved = (subject: string): boolean => {
    const node = nodeOfSubject(subject);
    return node !== undefined && state.isRemovedNode(node);
  };
  let checkedLogId: number | undefined;
  const check = (): void => {
    // The deletion of a node's token changes this log id.
    const { rulesLogId } = state.access();
    if (rulesLogId !== checkedLogId) peers.refuseClients(isRemoved);
    checkedLogId = rulesLogId;
  };
  check();
  const stops = [state.onCommands(check), state.onReset(check)];
  return () => {
    for (const stop of stops) stop();
  };
}
