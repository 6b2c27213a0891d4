// The calls between replicas whose bodies are JSON. Peers are authenticated members of one application, and are trusted.
import type { ClusterId, NodeId, PeerRpc } from "@dister/types";
import type { Commitment } from "../identity/initial-members.ts";

interface Calls {
  /** Returns what a replica has stored, and its sorted `bootstrap` list. */
  "bootstrap.state": (request: null) => Commitment & { readonly list: readonly string[] };
  /** Makes a replica without a cluster store the cluster of the caller. */
  "bootstrap.join": (cluster: ClusterId) => null;
  /** Answers when the replica has applied all entries that were committed before the call. */
  "members.catchUp": (request: null) => null;
  /** These two run on the leader, and return the index of a committed membership that includes the change. */
  "members.add": (address: string) => number;
  "members.remove": (id: NodeId) => number;
}

/** How long a replica waits for the reply to each call, in milliseconds. */
export const TIMEOUTS_MS: Readonly<Record<keyof Calls | "propose", number>> = {
  propose: 5_000,
  "bootstrap.state": 5_000,
  "bootstrap.join": 5_000,
  // A learner has caught up if it needs no more than this for the entries that it still lacks (Raft dissertation §4.2.1).
  "members.catchUp": 1_000,
  "members.add": 5_000,
  "members.remove": 5_000,
};

type Request<Name extends keyof Calls> = Parameters<Calls[Name]>[0];
type Reply<Name extends keyof Calls> = Promise<ReturnType<Calls[Name]>>;

const encode = (value: unknown): Uint8Array => Buffer.from(JSON.stringify(value));
const decode = (bytes: Uint8Array) => JSON.parse(Buffer.from(bytes).toString());

export function serve<Name extends keyof Calls>(
  rpc: PeerRpc,
  name: Name,
  handle: (request: Request<Name>) => Reply<Name>,
): void {
  rpc.serve(name, async (_from, body) => encode(await handle(decode(body))));
}

export async function call<Name extends keyof Calls>(
  rpc: PeerRpc,
  to: NodeId,
  name: Name,
  request: Request<Name>,
): Reply<Name> {
  return decode(await rpc.call(to, name, encode(request), { timeoutMs: TIMEOUTS_MS[name] }));
}
