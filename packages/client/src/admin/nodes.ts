import type { NodeView, OperationReply, RoleName } from "@dister/types";
import type { Caller, CallOptions, WriteOptions } from "../connection/caller.ts";

/** A join token with its id and its expiry. The cluster cannot return it again. */
export type Invitation = OperationReply<"invitation.create">;

export interface InviteOptions extends CallOptions {
  /** Default: `server`. */
  readonly role?: RoleName;
  /** Milliseconds until the token expires, up to a week; default: an hour. */
  readonly ttlMs?: number;
}

/** Members of the cluster. */
export interface NodesClient {
  /** Returns all members; a node without a cluster returns only itself. */
  list(options?: CallOptions): Promise<NodeView[]>;
  /** Adds addresses of nodes: `host`, `host:raftPort`, or `[IPv6]:raftPort`. Nodes join when they have replied. */
  add(addresses: string | readonly string[], options?: WriteOptions): Promise<void>;
  /** Removes members by id or name, and revokes the tokens of nodes that were invited, including client nodes. */
  remove(names: string | readonly string[], options?: WriteOptions): Promise<void>;
  /**
   * Creates a token with which one node can run `dister join`. Needs the right `admin`.
   * @throws DisterError `DISTER_ERR_CONFLICT` in a cluster that `dister init` has not made.
   */
  invite(options?: InviteOptions): Promise<Invitation>;
  /** Replaces the CA, and returns the certificate of the new one. The nodes follow by themselves. Needs the right `admin`. */
  rotateAuthority(options?: CallOptions): Promise<OperationReply<"certificate.rotate">>;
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
    invite: (options = {}) =>
      caller.call("invitation.create", { body: { role: options.role, ttl: options.ttlMs } }, options, [
        "role",
        "ttlMs",
      ]),
    rotateAuthority: (options) => caller.call("certificate.rotate", {}, options),
  };
}
