import type { NodeInfo } from "./node-info.ts";

/**
 * A message in the protocol of the original Go project: its type, a body, and the sender.
 * @see packages/wire/docs/message.md
 */
export interface Msg {
  /** The type of the message, 0 to 65535. Types below 600 have the same meaning as in dister's predecessor, a Go project. */
  readonly head: number;
  readonly body: Uint8Array;
  readonly info: NodeInfo;
}
