import type { LogId } from "../base/ids.ts";
import type { ApplicationRight, PolicyNeed, PREFIX_RIGHTS, Right } from "../base/permission.ts";
import type { Role } from "../cluster/node-info.ts";
import type { Amounts } from "./quotas.ts";

/**
 * A right, optionally with a space and a name: `service:write orders`, `run shop`. A name is a prefix if it ends in `*`, or in one of
 * `/ . : - _`, as in `kv:read shop/`. Otherwise it is exact.
 */
export type Rule = Right | `${(typeof PREFIX_RIGHTS)[number] | ApplicationRight} ${string}`;

/** A rule in the state. There, a name behind a space is always a prefix and has no `*`, and an exact name stands behind `=`. */
export type StoredRule = Rule | `${(typeof PREFIX_RIGHTS)[number]}=${string}`;

/** The name for callers without a token, and of the role that holds their rules. */
export const ANONYMOUS = "anonymous";

/** The role of the tokens that nodes get when they join. */
export const NODE_ROLE = "node";

/** The pattern for the name of a joining node. It is lower case, like the names of agents. */
export const NODE_NAME = /^[a-z\d][a-z\d._-]{0,63}$/;

/** The name of the token of a node. */
export function nodeTokenName(node: string): string {
  return `node:${node}`;
}

/** A rule of a policy of Consul, such as `key_prefix "shop/" { policy = "read" }`. Those for `operator` and `acl` are empty prefixes. */
export interface PolicyRule extends PolicyNeed {
  readonly isPrefix: boolean;
}

/** What a role has that was written as a policy of Consul. */
export interface ConsulPolicy {
  /** A UUID, which stays when the policy gets another name. */
  readonly id: string;
  readonly description: string;
  readonly datacenters: readonly string[];
  /** The rules as they were written. */
  readonly text: string;
  readonly rules: readonly PolicyRule[];
}

/** What a token has that was created through the Consul API. */
export interface ConsulToken {
  readonly description: string;
  /** Only read back, because there is one datacenter. */
  readonly isLocal: boolean;
  /** Milliseconds since 1970. */
  readonly createdMs: number;
  /** The index of the log entry that added the token. The state machine sets it. */
  readonly createIndex: number;
  /** The secret, encrypted with `Access.sealingKey`. */
  readonly sealed: string;
}

/** A token as the cluster stores it. Only one with `consul` can change: its roles, and its description. */
export interface Token {
  /** The public id of the token: 16 hexadecimal digits. */
  readonly id: string;
  /** SHA-256 of the secret in hexadecimal. */
  readonly hash: string;
  /**
   * Who uses the token. Tokens with the same name count as one owner and share their leases and limits, so a new token can take
   * over from an old one.
   */
  readonly name: string;
  readonly rules: readonly StoredRule[];
  readonly roles: readonly string[];
  /** When the token expires, in milliseconds since 1970; 0: never. Like the expiry of a certificate, it follows the wall clock. */
  readonly expiresMs: number;
  /** Overrides parts of the owner's default quota. If several of the owner's tokens or roles set a limit, the highest applies. */
  readonly quota?: Partial<Amounts>;
  /** Present only in an invitation, and in the token that a node received in exchange for an invitation. */
  readonly node?: {
    readonly role: Role;
    /**
     * When the node exchanged its invitation for this token, in milliseconds since 1970. It is 0 if this token is itself the
     * invitation.
     */
    readonly joinedMs: number;
  };
  /**
   * For a token that invites a node to join: the name and the services that the node may use, and whether several nodes may join.
   */
  readonly invitation?: {
    /** The name of the new node; with `reusable`, the prefix of each node's name. Default: the machine chooses. */
    readonly name?: string | undefined;
    /** The services for which the node may register instances. */
    readonly services: readonly string[];
    /** Whether any number of client nodes can join with this invitation. */
    readonly reusable: boolean;
  };
  readonly consul?: ConsulToken;
}

/** The CA with which the servers sign the certificates of nodes. All texts are PEM. */
export interface Authority {
  /** 1 for the first CA of a cluster, and one more for each replacement. */
  readonly generation: number;
  readonly cert: string;
  /** The CA's private key (PKCS #8), encrypted with the `Secret` from the cluster's configuration. */
  readonly key: string;
  /**
   * Cross-signed certificates: this CA and some earlier CAs, each signed by its predecessor. They let a node that trusts only an
   * earlier CA verify this one.
   */
  readonly bridge: string;
}

/** A token in replies. */
export interface TokenView extends Omit<Token, "hash" | "rules" | "expiresMs" | "node" | "consul"> {
  readonly rules: readonly Rule[];
  /** ISO 8601 in UTC; null: never. */
  readonly expires: string | null;
}

/** A name for a list of rules. */
export interface AccessRole {
  readonly name: string;
  /** From a read with `revisions`. A write that has it fails if the role has been changed or removed since. */
  readonly revision?: string;
  readonly rules: readonly Rule[];
  /**
   * Overrides some of the default storage limits, like `Token.quota`. The limits apply separately to each owner (token name) with
   * this role.
   */
  readonly quota?: Partial<Amounts>;
}

/** A role as the cluster stores it. */
export interface StoredRole extends Omit<AccessRole, "rules" | "revision"> {
  /** With `consul`, these are what the policy grants to a token that has no other. */
  readonly rules: readonly StoredRule[];
  readonly consul?: ConsulPolicy;
}

/** The node to which the cluster's CA has issued a certificate. */
export interface CertifiedNode {
  readonly name: string;
  /** The id of the token with which the node has requested the certificate. Absent if a member has signed its own, and in 0.6.0. */
  readonly tokenId?: string;
}

/** The tokens of a cluster. Lists have no defined order. */
export interface Tokens {
  readonly size: number;
  get(id: string): Token | undefined;
  /** Returns the tokens with this name, without reading the others. */
  named(name: string): Token[];
  values(): Iterable<Token>;
  /** Iterates in the order of the ids, from the first that is not before `id`. */
  from(id: string): Iterable<Token>;
}

/**
 * Tokens and roles. Access control is on if there is a token. The object is replaced when `rulesLogId` or the CA changes, so the
 * rights that were computed for a token with rules or roles hold as long as the object is current.
 */
export interface Access {
  /** The index of the last log entry that changed a role or the roles of a token, or added the first token; 0 if none has. */
  readonly rulesIndex: number;
  /**
   * The log id of the last entry that may have taken rights from a caller; 0 if none has. That is the entry of `rulesIndex`, the
   * deletion of a token with rules or roles, or the start from a backup. A further token does not change it.
   */
  readonly rulesLogId: LogId;
  /** The current tokens. Unlike the other fields, they change in place. */
  readonly tokens: Tokens;
  readonly roles: ReadonlyMap<string, StoredRole>;
  /** The CA of the cluster. Present only if the cluster was created by `dister init`. */
  readonly authority?: Authority;
  /** The `State.bytesMax` that a leader has recorded last. The default quota of bytes follows it. */
  readonly stateBytesMax?: number;
  /** The key of `ConsulToken.sealed`. Like that of the CA, it is encrypted with the `Secret` from the cluster's configuration. */
  readonly sealingKey?: string;
}

export const NO_ACCESS_CONTROL: Access = Object.freeze({
  rulesIndex: 0,
  rulesLogId: 0,
  tokens: { size: 0, get: () => undefined, named: () => [], values: () => [], from: () => [] },
  roles: new Map(),
});

/**
 * The token and the version of the rules under which a node allowed a command. The state machine refuses the command if they have
 * changed since.
 */
export interface Authorization {
  /** Id of the token; empty without one. */
  readonly token: string;
  readonly rulesIndex: number;
}

/** A record of the audit trail in replies. */
export interface AuditView {
  /** ISO 8601 in UTC. */
  readonly time: string;
  /** The id of the token that the audited request carried, whether or not that token was valid. */
  readonly token: string | null;
  readonly address: string;
  readonly call: string;
  /** The first few names that the call concerned, such as keys or services, each truncated. */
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
export type Grants = Pick<TokenView, "rules" | "quota"> & Partial<Pick<Token, "roles">>;

/** The file in `SavePath` in which `dister init` leaves the id and the hash of the root token, separated by a space. */
export const FIRST_TOKEN_FILE = "first-token";
