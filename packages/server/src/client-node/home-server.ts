import type { NodeId } from "@dister/types";

/**
 * Remembers the server that a client node has lost first, so that the node goes back when that server has restarted. Otherwise, a
 * restart of all servers in turn would gather the fleet at the last one, and then move all machines at once.
 *
 * Only a new connection leads back, and only once. So a server that stays connected but fails does not draw its machines again and again.
 */
export class HomeServer {
  #id: NodeId | undefined;
  #wasDisconnected = false;

  /** @param isMember - false for a server that will not return. */
  lost(server: NodeId, isMember: (id: NodeId) => boolean): void {
    if (this.#id !== undefined && isMember(this.#id)) return;
    this.#id = server;
    this.#wasDisconnected = false;
  }

  /** Returns the server to try now, if there is one. Call it before each heartbeat. */
  takeTurn(following: NodeId | null, connected: () => readonly NodeId[]): NodeId | undefined {
    if (following === this.#id) this.#id = undefined;
    if (this.#id === undefined) return undefined;
    const isConnected = connected().includes(this.#id);
    const isBack = isConnected && this.#wasDisconnected;
    this.#wasDisconnected = !isConnected;
    return isBack && following !== null ? this.#id : undefined;
  }
}
