// The options of `TcpPeers.listen`, with their checks and defaults.

import {
  type Clock,
  DisterError,
  LIMITS,
  type Logger,
  type NodeInfo,
  type ObservedAddress,
  type Optional,
  type Ports,
  type Rng,
} from "@dister/types";
import { drawHexId } from "@dister/types/internal";
import { isLoopback } from "@dister/types/internal/addresses";
import {
  accepts,
  CONTRACT_CHECKS,
  checkBoolean,
  checkFunction,
  checkHexId,
  checkObject,
  checkOneOf,
  checkPort,
  checkPorts,
  checkString,
  guardedLogger,
  invalidArgument,
  withDefaults,
} from "@dister/types/internal/arguments";
import { systemClock, systemRng } from "@dister/types/system";
import { completeNodeInfo } from "../codec/node-info-codec.ts";
import { Secret } from "../codec/preface.ts";
import type { HandshakeSide } from "../connection/handshake.ts";
import type { PeerTls } from "../tls/peer-tls.ts";
import { TlsCredentials } from "../tls/tls-credentials.ts";

/** The address of a peer. The port of its API is not needed. */
export interface WireAddress {
  readonly host: string;
  readonly ports: Pick<Ports, "raft" | "repl"> & { readonly api?: number };
}

/** What a node says about itself in a handshake. Only `id` is required, and `name` defaults to the id. */
export type SelfInfo = Pick<NodeInfo, "id"> & Optional<NodeInfo>;

/** The options of {@link TcpPeers.listen}. On loopback, only `self.id` is required. */
export interface TcpPeersOptions {
  /** Address to listen on, for example "0.0.0.0"; default: "127.0.0.1". */
  readonly host?: string | undefined;
  /** Ports to listen on; 0, the default, for any free port. If both numbers are the same, one port takes both kinds of connections. */
  readonly ports?: Pick<Ports, "raft" | "repl"> | undefined;
  /** Nodes of other groups are rejected. Default: the group in `self`, or else "default.group.dister". */
  readonly group?: string | undefined;
  /**
   * Shared secret of the servers and monitors in the group. With it, nothing is read from a peer that has not proven
   * the secret, and connections are encrypted even without `tls`. It must be long and random. With a list, the node dials with the first and accepts all.
   */
  readonly secret?: string | Uint8Array | readonly string[] | undefined;
  /**
   * Shared secret of the client nodes, which have no other secret. A peer that proves it gets only the rights of a client node;
   * see packages/wire/docs/handshake.md. A server with a `secret` accepts client nodes only if it also has `clientSecret`.
   */
  readonly clientSecret?: TcpPeersOptions["secret"];
  /** Certificates for both ports. With them, all connections use TLS, and plain ones are rejected. */
  readonly tls?: PeerTls | undefined;
  /** Set this to listen on another address than loopback with neither a secret nor `tls`. Anyone who can connect is then served. */
  readonly insecure?: boolean | undefined;
  /** The info of this node, or a function that returns it for every handshake. Ports of 0 are replaced by the bound ones. */
  readonly self: SelfInfo | (() => SelfInfo);
  /** Called after every handshake, except an incoming one of a client node, with the info and the address of the peer. */
  readonly onInfo?: ((info: NodeInfo, observedAddress: ObservedAddress) => void) | undefined;
  /** Limit of incoming connections per port; default: `LIMITS.peerConnectionsMax`. */
  readonly connectionsMax?: number;
  /** How many client nodes can be connected, in addition to `connectionsMax`; default: `LIMITS.clientNodesMax`. */
  readonly clientsMax?: number;
  /** For example `console` or `pino()`. Default: warnings and errors go to standard error. */
  readonly logger?: Logger | undefined;
  /** Measures timeouts, and the pauses between attempts to connect. Default: the clock of the system. */
  readonly clock?: Clock | undefined;
  /** The source of the nonces for handshakes, whose `bytes` must be unpredictable. Default: the random numbers of the system. */
  readonly rng?: Rng | undefined;
}

const { optional } = accepts;

/** The checks of the options that `tcpNetwork` has too. */
export const NETWORK_CHECKS = {
  host: optional(checkString),
  group: optional(checkString),
  secret: optional(checkSecret),
  tls: optional(accepts.fields<PeerTls>({ credentials: checkCredentials, strictHosts: optional(checkBoolean) })),
  insecure: optional(checkBoolean),
};

const checkOptions = accepts.fields<TcpPeersOptions>({
  ...NETWORK_CHECKS,
  ports: optional(checkPorts),
  clientSecret: optional(checkSecret),
  self: checkSelf,
  onInfo: optional(checkFunction),
  connectionsMax: optional(accepts.integer(1)),
  clientsMax: optional(accepts.integer(0)),
  logger: optional(CONTRACT_CHECKS.logger),
  clock: optional(CONTRACT_CHECKS.clock),
  rng: optional(CONTRACT_CHECKS.rng),
});

/** Accepts any text as host, because an address can come from a peer, and a wrong one only fails to connect. */
export const checkAddress = accepts.having({
  host: accepts.string(0),
  ports: accepts.having({ raft: checkPort, repl: checkPort }),
});

const GROUP_DEFAULT = "default.group.dister";
const OPTION_DEFAULTS = {
  host: "127.0.0.1",
  ports: { raft: 0, repl: 0 },
  onInfo: (_info: NodeInfo, _observedAddress: ObservedAddress): void => {},
  connectionsMax: LIMITS.peerConnectionsMax as number,
  clientsMax: LIMITS.clientNodesMax as number,
};

/** The checked configuration of {@link TcpPeers}, with all defaults. */
export type PeersSettings = typeof OPTION_DEFAULTS & { readonly side: HandshakeSide };

/** @throws DisterError `DISTER_ERR_INVALID`, also if the ports would be open to other machines without a request for that. */
export function settingsOf(given: TcpPeersOptions): PeersSettings {
  checkOptions("options", given);
  const { clock = systemClock, rng = systemRng } = given;
  const logger = guardedLogger(given.logger);
  const options = withDefaults(OPTION_DEFAULTS, given);
  const { host } = options;
  const tls = options.tls && guardedTls(options.tls, logger);
  const secrets = { server: secretsOf(options.secret), client: secretsOf(options.clientSecret) };
  const isGuarded = secrets.server.length > 0 || secrets.client.length > 0 || tls !== undefined;
  if (!isGuarded && !isLoopback(host) && options.insecure !== true) {
    const details = { field: "options.secret", got: "none", allowed: "a secret, tls, or insecure: true" };
    const message = `options.secret is not set, so any machine could connect to ${host}. Set secret or tls, listen on a loopback address, or set insecure: true`;
    throw new DisterError("DISTER_ERR_INVALID", details, { message });
  }
  const group = options.group ?? infoOf(options.self).group ?? GROUP_DEFAULT;
  const boot = drawHexId(rng);
  const self = withLastResult("options.self", logger, (): NodeInfo => {
    const info = infoOf(options.self);
    checkHexId("options.self.id", info?.id);
    return completeNodeInfo("options.self", info, { name: info.id, group, boot });
  });
  // Check the info now, and not only in the first handshake.
  checkOneOf("options.self.group", self().group, [group]);
  const onInfo = (info: NodeInfo, observedAddress: ObservedAddress): void => {
    try {
      options.onInfo(info, observedAddress);
    } catch (error) {
      logger.error("callback failed", { name: "options.onInfo", error });
    }
  };
  return { ...options, onInfo, side: { clock, rng, logger, group, secrets, tls, self } };
}

function guardedTls(tls: PeerTls, logger: Logger): PeerTls {
  return { ...tls, credentials: withLastResult("options.tls.credentials", logger, () => tls.credentials()) };
}

/**
 * Wraps a function of the user that is called for each connection. Its first exception comes from `listen`. A later one has no caller
 * to go to, so it is logged, and the last result is used.
 */
function withLastResult<T>(name: string, logger: Logger, read: () => T): () => T {
  let last = read();
  return () => {
    try {
      last = read();
    } catch (error) {
      logger.error("callback failed", { name, error });
    }
    return last;
  };
}

function infoOf(self: TcpPeersOptions["self"]): SelfInfo {
  return typeof self === "function" ? self() : self;
}

function checkSelf(field: string, value: unknown): void {
  const info: unknown = infoOf(value as TcpPeersOptions["self"]);
  if (typeof info !== "object") throw invalidArgument(field, info, 'an object such as { id: "00000000000000A1" }');
  checkObject(field, info);
}

function secretsOf(keys: TcpPeersOptions["secret"] = []): Secret[] {
  return [keys].flat().map((key) => new Secret(key));
}

function checkSecret(field: string, value: unknown): void {
  if (Array.isArray(value)) return accepts.arrayOf(checkString)(field, value);
  if ((typeof value === "string" || value instanceof Uint8Array) && value.length > 0) return;
  throw invalidArgument(field, value, "a string or bytes that are not empty, or an array of such strings");
}

function checkCredentials(field: string, value: unknown): void {
  checkFunction(field, value);
  const result = (value as () => unknown)();
  if (!(result instanceof TlsCredentials))
    throw invalidArgument(`result of ${field}`, result, "the result of TlsCredentials.of");
}
