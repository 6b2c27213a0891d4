import { DisterError, isDisterError, type ReplicaNetwork } from "@dister/types";
import { accepts, checkNoSurplus } from "@dister/types/internal/arguments";
import { NETWORK_CHECKS, type TcpPeersOptions } from "./peers-config.ts";
import { TcpPeers } from "./tcp-peers.ts";

/** The options of {@link tcpNetwork}. On another address than loopback, one of `secret`, `tls`, and `insecure` is required. */
export interface TcpNetworkOptions extends Pick<TcpPeersOptions, "group" | "secret" | "tls" | "insecure"> {
  /** The local address to listen on, such as "0.0.0.0" in a container. Default: the host in the `address` of the replica. */
  readonly host?: string | undefined;
}

const checkOptions = accepts.fields<TcpNetworkOptions>(NETWORK_CHECKS);

/**
 * Returns the `network` of a replica of `@dister/raft`. It opens one TCP port when the replica starts.
 * @throws DisterError `DISTER_ERR_INVALID`.
 * @example
 * ```js
 * const replica = await startReplica({ address, storage, stateMachine, network: tcpNetwork({ secret: process.env.SECRET }) });
 * ```
 */
export function tcpNetwork(options: TcpNetworkOptions = {}, ...surplus: undefined[]): ReplicaNetwork {
  checkNoSurplus(surplus);
  checkOptions("options", options);
  return {
    async listen({ self, onInfo, logger }) {
      const { ip, ports } = self();
      const { host = ip } = options;
      try {
        return await TcpPeers.listen({ ...options, host, ports, self, onInfo, logger });
      } catch (error) {
        if (!isDisterError(error, "DISTER_ERR_CONFIG") || error.details["key"] === "host") throw error;
        // The original message names a setting of the daemon.
        const message = `cannot listen on ${error.details["got"]}. Check that this machine has that address, and that the port is free`;
        throw new DisterError(error.code, { ...error.details, key: "address" }, { message, cause: error.cause });
      }
    },
  };
}
