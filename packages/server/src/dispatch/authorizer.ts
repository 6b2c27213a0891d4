import { describePolicyRule, grantsRights, isExpired, namesOf } from "@dister/model/access";
import { type Clock, DisterError, type StateReader } from "@dister/types";
import {
  type Access,
  type AccountName,
  ANONYMOUS,
  NO_ACCESS_CONTROL,
  type Permission,
  PREFIX_RIGHTS,
  tokenIdOf,
} from "@dister/types/internal";
import type { ApplicationRules } from "./application-rules.ts";
import { describeCaller, type LeaseOwners, Policy } from "./policy.ts";
import { tokenOf } from "./token-secret.ts";

/** Decides what callers may do. */
export interface Authorizer {
  /** True if this node enforces access control: its state contains tokens, or it is configured to require them. */
  readonly isOn: boolean;
  /**
   * Checks the caller's rights against the local state, and returns the caller's policy.
   * @throws DisterError `DISTER_ERR_TOKEN`, `DISTER_ERR_BEHIND`; `DISTER_ERR_DENIED` with the missing permission as its cause.
   */
  authorize(secret: string | undefined, needs: readonly Permission[]): Policy;
  /** Returns the account name of a caller that {@link authorize} has accepted. @throws DisterError as that method. */
  accountOf(secret: string | undefined): AccountName | Promise<AccountName>;
  /** Resolves when the local state includes every acknowledged change of tokens and roles. */
  refresh(): Promise<void>;
}

interface ClientAuthorizerParts {
  /** True if a forwarded token could be read on the network. */
  readonly isUnencrypted: boolean;
  readonly hasTokens: () => boolean;
  /** Requests the name of a valid token from a server. */
  readonly nameOf: (secret: string) => Promise<string>;
  /** Returns the name of a token that needs no server for that. */
  readonly assumedName?: (secret: string) => string | undefined;
}

const NODE_LIMIT =
  ". A node has that right only for its own instances, and only for the services that dister invite --service listed. For other services, run dister leave, and join with a new invitation";

/** How many token names a client node caches. */
const NAMES_MAX = 10_000;

/** Returns the authorizer of a client node. It checks no rights, because the server that receives the forwarded request does so. */
export function clientAuthorizer({ isUnencrypted, hasTokens, nameOf, assumedName }: ClientAuthorizerParts): Authorizer {
  const everything = new Policy(undefined, NO_ACCESS_CONTROL);
  const names = new Map<string, string>();
  const learn = async (secret: string): Promise<string> => {
    const name = await nameOf(secret);
    if (names.size >= NAMES_MAX) names.clear();
    names.set(secret, name);
    return name;
  };
  return {
    isOn: false,
    refresh: async () => undefined,
    accountOf(secret) {
      if (secret === undefined) return hasTokens() ? ANONYMOUS : undefined;
      return names.get(secret) ?? assumedName?.(secret) ?? learn(secret);
    },
    authorize(secret) {
      if (secret === undefined || !isUnencrypted) return everything;
      throw new DisterError("DISTER_ERR_FORBIDDEN", { reason: "this client node needs Tls to forward tokens" });
    },
  };
}

interface MemberAuthorizerParts {
  readonly state: LeaseOwners & Pick<StateReader, "access">;
  readonly clock: Pick<Clock, "wallMs">;
  readonly readBarrier: () => Promise<void>;
  /** True if the log may contain changes of tokens or roles that have stayed unapplied for more than a moment. */
  readonly hasOldRules: () => boolean;
  /** If true, every caller is refused while the state contains no tokens. */
  readonly requiresTokens?: boolean | undefined;
  readonly applicationRules?: ApplicationRules | undefined;
}

/** The authorizer of a member. */
export class MemberAuthorizer implements Authorizer {
  readonly #parts: MemberAuthorizerParts;
  /** The cached policy for each secret. Only valid secrets are cached, so the size is bounded. */
  readonly #policies = new Map<string | undefined, Policy>();
  /** The rules from which the cached policies were built. A further token does not replace this object. */
  #access: Access | undefined;

  constructor(parts: MemberAuthorizerParts) {
    this.#parts = parts;
  }

  get isOn(): boolean {
    return this.#parts.requiresTokens || this.#parts.state.access().tokens.size > 0;
  }

  accountOf(secret: string | undefined): AccountName {
    return this.isOn ? (this.authorize(secret, []).token?.name ?? ANONYMOUS) : undefined;
  }

  refresh(): Promise<void> {
    return this.#parts.readBarrier();
  }

  authorize(secret: string | undefined, needs: readonly Permission[]): Policy {
    const { state, clock, hasOldRules, requiresTokens } = this.#parts;
    if (hasOldRules()) {
      const reason = "its log may contain changes to tokens or roles that it cannot apply without a leader";
      throw new DisterError("DISTER_ERR_BEHIND", { reason });
    }
    const access = state.access();
    if (requiresTokens && access.tokens.size === 0) {
      const reason =
        "it has not received any tokens yet, and refuses requests until it has. If no server has tokens, run dister token reset";
      throw new DisterError("DISTER_ERR_BEHIND", { reason });
    }
    if (access !== this.#access) this.#policies.clear();
    this.#access = access;
    const policy = this.#policies.get(secret) ?? this.#findPolicy(secret, access);
    const { token } = policy;
    if (token === undefined && policy.rules.length === 0) throw invalidToken("none");
    if (token !== undefined && isExpired(token, clock.wallMs())) throw invalidToken("an expired token");
    const missing = policy.firstMissing(needs, state);
    if (missing === undefined) return policy;
    const caller = describeCaller(token);
    const limit = token?.node && missing.right === "service:write" ? NODE_LIMIT : exactNameAdvice(missing, policy);
    const details = {
      caller,
      need: describe(missing, policy) + limit,
      ...(token === undefined && { isAnonymous: true }),
    };
    throw new DisterError("DISTER_ERR_DENIED", details, { cause: missing });
  }

  #findPolicy(secret: string | undefined, access: Access): Policy {
    const token = secret === undefined ? undefined : tokenOf(secret, access);
    if (secret !== undefined && token === undefined) {
      if (access.tokens.size === 0) throw invalidToken("one for a cluster that has no tokens");
      throw invalidToken(tokenIdOf(secret) === undefined ? "a malformed token" : "an unknown or revoked token");
    }
    const policy = new Policy(token, access, this.#parts.applicationRules);
    // A token without rights, such as an invitation, is deleted without a change of `access`.
    if (token === undefined || grantsRights(token)) this.#policies.set(secret, policy);
    return policy;
  }
}

/** The message for each value of `details.got`. */
const TOKEN_PROBLEMS = {
  none: "this request needs a token. Send it in the header Authorization: Bearer",
  "an expired token": "the token has expired",
  "one for a cluster that has no tokens":
    "a token was sent, but this cluster has no tokens. Send the request without a token",
  "a malformed token": "the token is malformed. Check that it was copied completely",
  "an unknown or revoked token": "the token is unknown to this cluster, or was revoked",
} as const;

function invalidToken(got: keyof typeof TOKEN_PROBLEMS): DisterError {
  const details = { got, ...(got === "none" && { isAnonymous: true }) };
  return new DisterError("DISTER_ERR_TOKEN", details, { message: TOKEN_PROBLEMS[got] });
}

/** Says what to write, if the caller has a rule for an exact name that would be enough as a prefix. */
function exactNameAdvice(need: Permission, { rules }: Policy): string {
  if (need.right === "lease" || need.right === "policy") return "";
  const name = namesOf(rules, need.right).find((exact) => need.name?.startsWith(exact));
  if (name === undefined) return "";
  const rule = `${need.right} ${name}`;
  return `. Its rule '${rule}' is for exactly that name; for all names that begin with it, write '${rule}*'`;
}

function describe(need: Permission, { isOfPolicies }: Policy): string {
  if (need.right === "policy") return describePolicyRule({ ...need, isPrefix: false });
  if (need.right === "lease") {
    return need.id === undefined ? "kv:write or service:write" : `the ownership of lease ${need.id}`;
  }
  if (isOfPolicies && need.orPolicy !== undefined) return describePolicyRule({ ...need.orPolicy, isPrefix: false });
  if (need.right === "checks")
    return "the right checks, for a script, a loopback address, or another address than that of the instance";
  if (!PREFIX_RIGHTS.some((right) => right === need.right)) return `the right ${need.right}`;
  const other = need.or === undefined ? "" : `the right ${need.or}, or `;
  if (!need.name) return `${other}${need.right} for all names`;
  return `${other}${need.right} for ${need.isPrefix ? "the prefix " : ""}'${need.name.slice(0, 200)}'`;
}
