import type { Msg, NodeInfo, Optional } from "@dister/types";
import { checkBytes, checkFields, checkInteger } from "@dister/types/internal/arguments";
import { MessageReader } from "./message-reader.ts";
import { MessageWriter } from "./message-writer.ts";
import { completeNodeInfo, packNodeInfo, readNodeInfo, writeNodeInfo } from "./node-info-codec.ts";

/** A `Msg` to send. What it does not say about its sender is sent as empty or zero. */
export interface OutgoingMsg extends Omit<Msg, "info"> {
  readonly info?: Optional<NodeInfo> | undefined;
}

/**
 * Encodes a `Msg` as its head, the node info, the length of the body, and the body.
 * @throws DisterError `DISTER_ERR_INVALID`.
 */
export function encodeMsg(msg: OutgoingMsg): Uint8Array {
  checkFields("msg", msg, ["head", "body", "info"]);
  checkInteger("msg.head", msg.head, 0, 65_535);
  checkBytes("msg.body", msg.body);
  const { info = {} } = msg;
  const packed = packNodeInfo(completeNodeInfo("msg.info", info));
  const out = new MessageWriter(Buffer.allocUnsafe(2 + packed.bytes + 4 + msg.body.length), 0);
  out.u16(msg.head);
  writeNodeInfo(out, packed);
  out.u32(msg.body.length);
  out.raw(msg.body);
  return out.bytes;
}

/**
 * Decodes a message; its body is a view of `bytes`.
 * @throws DisterError `DISTER_ERR_MESSAGE` for anything that the encoder does not write.
 */
export function decodeMsg(bytes: Uint8Array): Msg {
  const input = new MessageReader(bytes);
  const head = input.u16();
  const info = readNodeInfo(input);
  const body = input.raw(input.u32());
  input.end();
  return { head, info, body };
}
