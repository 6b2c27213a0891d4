import type { AccessRole, OperationReply, Rule, TokenView } from "@dister/types";
import type { Caller, CallOptions, WriteOptions } from "./caller.ts";
import type { WriteResult } from "./kv.ts";

export interface TokenRequest {
  /** Its user. Tokens with the same name share their leases, so that one can replace the other. */
  readonly name: string;
  readonly rules?: readonly Rule[];
  readonly roles?: readonly string[];
  /** Milliseconds until it expires; default: never. */
  readonly ttl?: number;
}

/** A new token. The cluster cannot return its secret again. */
export type NewToken = OperationReply<"token.create">;

/** Tokens. All methods except `bootstrap` and `self` need the right `admin`. */
export interface TokensClient {
  /** Creates the first token, which has all rights, and turns access control on. Needs the loopback address of a server. */
  bootstrap(options?: CallOptions): Promise<NewToken>;
  /** After `DISTER_ERR_UNKNOWN_OUTCOME`, a token whose secret is lost can exist. */
  create(token: TokenRequest, options?: CallOptions): Promise<NewToken>;
  list(options?: CallOptions): Promise<TokenView[]>;
  /** Returns the token of this client with all its rules; the id is null without a token. */
  self(options?: CallOptions): Promise<OperationReply<"token.self">>;
  /** @throws DisterError `DISTER_ERR_CONFLICT` for the last token with the right `admin`. */
  revoke(ids: readonly string[], options?: WriteOptions): Promise<WriteResult>;
}

/** Names for lists of rules. All methods need the right `admin`. */
export interface RolesClient {
  list(options?: CallOptions): Promise<AccessRole[]>;
  /** Creates or replaces a role, also for the tokens that already have it. */
  set(role: AccessRole, options?: WriteOptions): Promise<WriteResult>;
  /** @throws DisterError `DISTER_ERR_CONFLICT` while a token has one of the roles. */
  remove(names: readonly string[], options?: WriteOptions): Promise<WriteResult>;
}

export function accessClients(caller: Caller): { tokens: TokensClient; roles: RolesClient } {
  return {
    tokens: {
      bootstrap: (options) => caller.call("token.bootstrap", {}, options),
      create: (body, options) => caller.call("token.create", { body }, options),
      list: (options) => caller.call("token.list", {}, options),
      self: (options) => caller.call("token.self", {}, options),
      revoke: (body, options) => caller.call("token.revoke", { body }, options),
    },
    roles: {
      list: (options) => caller.call("role.list", {}, options),
      set: (body, options) => caller.call("role.set", { body }, options),
      remove: (body, options) => caller.call("role.delete", { body }, options),
    },
  };
}
