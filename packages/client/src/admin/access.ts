import type { AccessRole, Amounts, OperationReply, OwnerUsage, Rule, TokenView } from "@dister/types/internal";
import {
  CALL_OPTIONS,
  type Caller,
  type CallOptions,
  itemsOf,
  WHOLE_LIST,
  type WriteOptions,
} from "../connection/caller.ts";
import { type OwnToken, ownToken } from "../connection/own-token.ts";
import { assertConditions, assertOptions } from "../connection/settings.ts";
import type { RevisionsOption, WriteResult } from "../kv/kv.ts";

/** Describes a token to create. docs/reference/access.md explains the rules. */
export interface TokenRequest {
  /** Who uses the token. Tokens with the same name count as one owner, so a new token can take over from an old one. */
  readonly name: string;
  /** The rights that the token has besides those of its roles. Default: none. */
  readonly rules?: readonly Rule[];
  /** The names of roles. A later change of a role also changes the rights of the token. Default: none. */
  readonly roles?: readonly string[];
  /** Milliseconds until the token expires; default: never. */
  readonly ttlMs?: number;
  /** Overrides parts of the default quota: the limits on what the owner with this name may store. */
  readonly quota?: Partial<Amounts>;
}

/** A new token. The cluster cannot return its secret again. */
export type NewToken = OperationReply<"token.create">;

/** Tokens. All methods except `bootstrap`, `forServer`, and `self` need the right `admin`. */
export interface TokensClient {
  /** Creates the first token, which has all rights, and turns access control on. Needs the loopback address of a server. */
  bootstrap(options?: CallOptions): Promise<NewToken>;
  /**
   * Creates the token of root on a server, which has all rights, in place of an earlier one. Needs the node token of that server.
   * @internal
   */
  forServer(options?: CallOptions): Promise<NewToken>;
  /** Creates a token. After `DISTER_ERR_UNKNOWN_OUTCOME`, the token may exist even though you never received its secret. */
  create(token: TokenRequest, options?: CallOptions): Promise<NewToken>;
  /** Returns all tokens, without their secrets. */
  list(options?: CallOptions): Promise<TokenView[]>;
  /**
   * Returns this client's token with all its access rules, and how much of its storage quota is used. The id is null
   * if the client has no token.
   */
  self(options?: CallOptions): Promise<OwnToken>;
  /**
   * Revokes tokens by their ids.
   * @throws DisterError `DISTER_ERR_CONFLICT` for the last token with the right `admin`.
   */
  revoke(ids: readonly string[], options?: WriteOptions): Promise<WriteResult>;
}

/** Manages roles, which are named lists of rules. All methods need the right `admin`. */
export interface RolesClient {
  /** Returns all roles. */
  list(options?: CallOptions & RevisionsOption): Promise<AccessRole[]>;
  /** Creates or replaces a role, also for the tokens that already have it. */
  set(role: AccessRole, options?: WriteOptions): Promise<WriteResult>;
  /**
   * Removes roles.
   * @throws DisterError `DISTER_ERR_CONFLICT` while a token has one of the roles.
   */
  remove(names: readonly string[], options?: WriteOptions): Promise<WriteResult>;
}

/** The records that belong to an owner: their counts, and the first few names. */
export type OwnerHoldings = OperationReply<"owner.remove">;

/** Manages owners. An owner is the name of a token; the keys, instances, and leases created with the token belong to it. */
export interface OwnersClient {
  /**
   * Returns how much of its storage quota each owner uses, starting with the owner that is closest to a limit. Needs
   * the right `observe`. With `limit`, from 1 to 1,000, it returns only the first owners.
   */
  list(options?: CallOptions & { readonly limit?: number | undefined }): Promise<readonly OwnerUsage[]>;
  /**
   * Removes everything that belongs to an owner, and returns a summary. It is not atomic, so repeat it after an error. Needs the
   * right `admin`.
   */
  remove(owner: { readonly name: string; readonly dryRun?: boolean }, options?: CallOptions): Promise<OwnerHoldings>;
}

export function accessClients(caller: Caller): { tokens: TokensClient; roles: RolesClient; owners: OwnersClient } {
  return {
    tokens: {
      bootstrap: (options) => caller.call("token.bootstrap", {}, options),
      forServer: (options) => caller.call("token.forServer", {}, options),
      async create(token, options) {
        assertOptions(token, ["name", "rules", "roles", "ttlMs", "quota"]);
        assertConditions(token, ["ttlMs", "quota"]);
        return await caller.call("token.create", { body: token }, options);
      },
      list: (options) => caller.call("token.list", WHOLE_LIST, options).then(itemsOf),
      self: (options) => caller.call("token.self", {}, options).then(ownToken),
      revoke: (id, options) => caller.call("token.revoke", { query: { id } }, options),
    },
    owners: {
      list: (options) =>
        caller
          .call("owner.list", { query: { limit: options?.limit ?? 0 } }, options, ["limit", ...CALL_OPTIONS])
          .then(itemsOf),
      async remove(query, options) {
        assertConditions(query, ["dryRun"]);
        return await caller.call("owner.remove", { query }, options);
      },
    },
    roles: {
      list: (options) =>
        caller
          .call("role.list", { query: { ...WHOLE_LIST.query, revisions: options?.revisions } }, options, [
            ...CALL_OPTIONS,
            "revisions",
          ])
          .then(itemsOf),
      async set(body, options) {
        assertConditions(body, ["revision"]);
        return await caller.call("role.set", { query: { name: body.name }, body }, options);
      },
      remove: (name, options) => caller.call("role.delete", { query: { name } }, options),
    },
  };
}
