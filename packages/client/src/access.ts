import type { AccessRole, Rule, TokenView } from "@dister/types";
import type { Caller, CallOptions, WriteOptions } from "./caller.ts";
import type { WriteResult } from "./kv.ts";
import { objectOf } from "./shape.ts";

export interface TokenRequest {
  /** Its user. Tokens with the same name share their leases, so that one can replace the other. */
  readonly name: string;
  readonly rules?: readonly Rule[];
  readonly roles?: readonly string[];
  /** Milliseconds until it expires; default: never. */
  readonly ttl?: number;
}

/** A new token. The cluster cannot return its secret again. */
export interface NewToken extends TokenView {
  readonly secret: string;
}

/** Tokens. All methods except `bootstrap` and `self` need the right `admin`. */
export interface TokensClient {
  /** Creates the first token, which has all rights, and turns access control on. Needs the loopback address of a server. */
  bootstrap(options?: CallOptions): Promise<NewToken>;
  /** A retry can leave a second token whose secret is lost. */
  create(token: TokenRequest, options?: CallOptions): Promise<NewToken>;
  list(options?: CallOptions): Promise<TokenView[]>;
  /** Returns the token of this client with all its rules; the id is null without a token. */
  self(options?: CallOptions): Promise<{ readonly id: string | null; readonly name: string; readonly rules: Rule[] }>;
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
  const read =
    (path: string) =>
    async <T extends object>(options?: CallOptions) =>
      objectOf<T>(await caller.read({ method: "GET", path }, options), `GET ${path}`);
  const write =
    (method: "POST" | "DELETE", path: string) =>
    async <T extends object>(body: object, options?: WriteOptions) =>
      objectOf<T>(await caller.write({ method, path, body: JSON.stringify(body) }, options), `${method} ${path}`);
  return {
    tokens: {
      bootstrap: (options) => write("POST", "/token/bootstrap")({}, options),
      create: write("POST", "/token"),
      list: read("/token"),
      self: read("/token/self"),
      revoke: write("DELETE", "/token"),
    },
    roles: { list: read("/role"), set: write("POST", "/role"), remove: write("DELETE", "/role") },
  };
}
