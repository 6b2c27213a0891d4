import type { PeerRpc } from "@dister/types";
import { Peers, type PeersParts } from "../src/peers/peers.ts";

const unexpected = (): Promise<never> => Promise.reject(new Error("unexpected call"));

/** The real calls over some methods of an rpc. Calls of the other methods fail. */
export function peersOver(rpc: Partial<PeerRpc>, parts: Partial<PeersParts> = {}): Peers {
  const absent = { serve: () => {}, call: unexpected, hello: unexpected, ports: () => ({ raft: 1, repl: 2 }) };
  return new Peers({ rpc: { ...absent, ...rpc }, self: "self", ...parts });
}
