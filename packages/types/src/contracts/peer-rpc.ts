import type { NodeId } from "../base/ids.ts";
import type { NodeInfo, Ports } from "../cluster/node-info.ts";

/**
 * Handles a call. A thrown DisterError reaches the caller with code, details, and message; other errors become internal
 * errors.
 * @param closed - aborts when the connection of the call has closed, or takes no further calls. All its calls share it.
 */
export type RpcHandler = (from: NodeInfo, body: Uint8Array, closed: AbortSignal) => Promise<Uint8Array>;

/**
 * Calls between nodes: forwarded writes and reads, joining, bootstrap.
 *
 * Duties:
 * 1. Every call ends with the reply, the error of the peer, or a timeout after `timeoutMs`.
 * 2. A broken connection rejects all of its calls at once with `DISTER_ERR_PEER_UNREACHABLE`; `details.sent` is false
 *    if the peer cannot have received the call.
 * 3. Replies can arrive in any order; a slow call does not block others.
 * 4. Until its first `serve`, a node is starting: calls to it fail as unreachable and not sent, so that callers try another one.
 */
export interface PeerRpc {
  /** Registers the handler of a method; one per method. */
  serve(method: string, handler: RpcHandler): void;
  /**
   * Calls a peer whose address was set with `Transport.setPeer`.
   * @param method - 1 to 64 ASCII characters.
   * @throws DisterError the error of the peer, `DISTER_ERR_PEER_UNREACHABLE`, `DISTER_ERR_PEER_METHOD`, `DISTER_ERR_TIMEOUT`
   * (possibly executed), `DISTER_ERR_BUSY` (not executed). An answer that does not fit the peer's send queue is reported as
   * `DISTER_ERR_PEER_UNREACHABLE`, with `details.sent` true.
   */
  call(to: NodeId, method: string, body: Uint8Array, options: { timeoutMs: number }): Promise<Uint8Array>;
  /**
   * Greets the node at an address whose node id is not known yet.
   * @returns what that node says about itself. If the node has no configured `ip`, the result's `ip` is the remote address of the
   * connection.
   * @param options - `timeoutMs` is at most `LIMITS.handshakeTimeoutMs`, which is the default.
   * @throws DisterError `DISTER_ERR_PEER_UNREACHABLE`, `DISTER_ERR_HANDSHAKE` (different group, secret, or version;
   * `details.itself` is true if the address belongs to this node).
   */
  hello(address: { host: string; raftPort: number }, options?: { timeoutMs: number }): Promise<NodeInfo>;
  /** The bound ports; they differ from the configured ones only if those are 0. */
  ports(): Pick<Ports, "raft" | "repl">;
}
