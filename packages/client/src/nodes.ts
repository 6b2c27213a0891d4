import type { NodeView } from "@dister/types";
import type { Caller, CallOptions, WriteOptions } from "./caller.ts";

/** Members of the cluster. */
export interface NodesClient {
  /** Returns all members; a node without a cluster returns only itself. */
  list(options?: CallOptions): Promise<NodeView[]>;
  /** Adds addresses of nodes: `host`, `host:raftPort`, or `[IPv6]:raftPort`. Nodes join when they have replied. */
  add(addresses: string | readonly string[], options?: WriteOptions): Promise<void>;
  /** Removes members by id or name. */
  remove(names: string | readonly string[], options?: WriteOptions): Promise<void>;
}

export function nodesClient(caller: Caller): NodesClient {
  return {
    list: (options) => caller.call("member.list", {}, options),
    async add(addresses, options) {
      await caller.call("member.add", { body: [addresses].flat() }, options);
    },
    async remove(names, options) {
      await caller.call("member.remove", { body: [names].flat() }, options);
    },
  };
}
