/** Frames, messages, handshakes, and connections between dister nodes. */

export { DisterError, isDisterError } from "@dister/types";
export {
  encodeFrame,
  FRAME_FLAG,
  FRAME_HEADER_BYTES,
  FRAME_KIND,
  type Frame,
  type FrameHead,
  type FrameKind,
} from "./codec/frame.ts";
export { FrameDecoder } from "./codec/frame-decoder.ts";
export { decodeMsg, encodeMsg, type OutgoingMsg } from "./codec/msg-codec.ts";
export type { CallHandler } from "./connection/call-server.ts";
export { type ReceiveOptions, receive, type SendOptions, send } from "./connection/one-shot.ts";
export type {
  SelfInfo,
  TcpPeersOptions,
  WireAddress,
} from "./peers/peers-config.ts";
export { type TcpNetworkOptions, tcpNetwork } from "./peers/tcp-network.ts";
export { TcpPeers } from "./peers/tcp-peers.ts";
export type { PeerTls } from "./tls/peer-tls.ts";
export { TlsCredentials, type TlsPem, type TlsUse } from "./tls/tls-credentials.ts";
