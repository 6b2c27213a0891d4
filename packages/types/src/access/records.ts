import type { PREFIX_RIGHTS, Right } from "../base/permission.ts";
import type { Role } from "../cluster/node-info.ts";
import type { Amounts } from "./shares.ts";

/** A right, optionally with a space and a prefix: `kv:read app/`. */
export type Rule = Right | `${(typeof PREFIX_RIGHTS)[number]} ${string}`;

/** Name of callers without a token, and of the role with their rules. */
export const ANONYMOUS = "anonymous";

/** The role of the tokens that nodes get when they join. */
export const NODE_ROLE = "node";

/** The names under which a node can join. Those of agents are lower case. */
export const NODE_NAME = /^[a-z\d][a-z\d._-]{0,63}$/;

/** The name of the token of a node. */
export function nodeTokenName(node: string): string {
  return `node:${node}`;
}

/** A token as the cluster stores it. It never changes. */
export interface Token {
  /** Public, 16 hexadecimal digits. */
  readonly id: string;
  /** SHA-256 of the secret in hexadecimal. */
  readonly hash: string;
  /** Tokens with the same name are one owner, with the same leases and share, so that one can replace the other. */
  readonly name: string;
  readonly rules: readonly Rule[];
  readonly roles: readonly string[];
  /** End of validity in milliseconds since 1970, by the wall clock like that of a certificate; 0: never. */
  readonly expiresMs: number;
  /** Replaces parts of the default share of its name. The highest number of all its tokens and their roles counts. */
  readonly share?: Partial<Amounts>;
  /** Only for an invitation, and for the token that a node got for one. */
  readonly node?: {
    readonly role: Role;
    /** When the invitation was used, in milliseconds since 1970; 0: this is the invitation. */
    readonly joinedMs: number;
  };
  /** What an invitation says besides the role. Absent below state version 2. */
  readonly invitation?: {
    /** The name of the node, or with `reusable` the start of each name. Default: the machine chooses. */
    readonly name?: string | undefined;
    /** The services of which the node can register instances. */
    readonly services: readonly string[];
    /** Any number of client nodes can use it. */
    readonly reusable: boolean;
  };
}

/** The CA with which the servers sign the certificates of nodes. All texts are PEM. */
export interface Authority {
  /** 1 for the first CA of a cluster, and one more for each replacement. */
  readonly generation: number;
  readonly cert: string;
  /** Its private key, encrypted with the `Secret` (PKCS #8). */
  readonly key: string;
  /** Certificates of this CA and some earlier ones, each by the one before it, for nodes that trust only an earlier one. */
  readonly bridge: string;
}

/** A token in replies. */
export interface TokenView extends Omit<Token, "hash" | "expiresMs" | "node"> {
  /** ISO 8601 in UTC; null: never. */
  readonly expires: string | null;
}

/** A name for a list of rules. */
export interface AccessRole {
  readonly name: string;
  readonly rules: readonly Rule[];
  /** As that of a token; each owner with the role has a share of its own. */
  readonly share?: Partial<Amounts>;
}

/** Tokens and roles. Access control is on if there is a token. A change replaces the whole object. */
export interface Access {
  /** Index of the last entry that changed the rules of existing callers; 0 for none. */
  readonly rulesIndex: number;
  /** By id, oldest first. */
  readonly tokens: ReadonlyMap<string, Token>;
  readonly roles: ReadonlyMap<string, AccessRole>;
  /** Only in a cluster that `dister init` has made. */
  readonly authority?: Authority;
}

export const NO_ACCESS_CONTROL: Access = Object.freeze({ rulesIndex: 0, tokens: new Map(), roles: new Map() });

/** The basis on which a node has allowed a command. The state machine refuses the command if it no longer holds. */
export interface Authorization {
  /** Id of the token; empty without one. */
  readonly token: string;
  readonly rulesIndex: number;
}

/** A record of the audit trail in replies. */
export interface AuditView {
  /** ISO 8601 in UTC. */
  readonly time: string;
  /** Id of the token that the caller has sent, valid or not. */
  readonly token: string | null;
  readonly address: string;
  readonly call: string;
  /** The first names, each truncated. */
  readonly names: readonly string[];
  /** Number of names that are not in `names`. */
  readonly omitted: number;
  readonly grants?: Grants;
  /** Present if the caller has made the same call several times in a row; `time` is that of the last call. */
  readonly count?: number;
  /** `ok`, or the code of the error. */
  readonly outcome: string;
}

/** What a new token or a role grants. */
export type Grants = Pick<Token, "rules" | "share"> & Partial<Pick<Token, "roles">>;

/** The file in `SavePath` in which `dister init` leaves the id and the hash of the root token, separated by a space. */
export const FIRST_TOKEN_FILE = "first-token";
