import { isExpired } from "@dister/model";
import {
  type Access,
  ANONYMOUS,
  type Clock,
  DisterError,
  type Need,
  NO_ACCESS_CONTROL,
  PREFIX_RIGHTS,
  type StateReader,
} from "@dister/types";
import { Grant, type LeaseOwners } from "./grant.ts";
import { tokenIdOf, tokenOf } from "./token-secret.ts";

/** Decides what callers may do. */
export interface Authority {
  /** True if this node has tokens. */
  readonly isOn: boolean;
  /**
   * Decides by the local state.
   * @throws DisterError `DISTER_ERR_TOKEN`, `DISTER_ERR_DENIED`.
   */
  authorize(secret: string | undefined, needs: readonly Need[]): Grant;
  /** Resolves when the local state has every acknowledged change of tokens and roles. */
  refresh(): Promise<void>;
}

/**
 * A client node has neither tokens nor rights: the server that gets its requests decides.
 * @param isUnencrypted - true if a forwarded token could be read on the network.
 */
export function clientAuthority(isUnencrypted: boolean): Authority {
  const everything = new Grant(undefined, NO_ACCESS_CONTROL);
  return {
    isOn: false,
    refresh: async () => undefined,
    authorize(secret) {
      if (secret === undefined || !isUnencrypted) return everything;
      throw new DisterError("DISTER_ERR_FORBIDDEN", { reason: "this client node needs Tls to forward tokens" });
    },
  };
}

interface MemberAuthorityParts {
  readonly state: LeaseOwners & Pick<StateReader, "access">;
  readonly clock: Pick<Clock, "wallMs">;
  readonly readBarrier: () => Promise<void>;
}

/** The authority of a member. */
export class MemberAuthority implements Authority {
  readonly #parts: MemberAuthorityParts;
  /** Only valid secrets, so that their number is bounded. */
  readonly #grants = new Map<string | undefined, Grant>();
  #access: Access | undefined;

  constructor(parts: MemberAuthorityParts) {
    this.#parts = parts;
  }

  get isOn(): boolean {
    return this.#parts.state.access().tokens.size > 0;
  }

  refresh(): Promise<void> {
    return this.#parts.readBarrier();
  }

  authorize(secret: string | undefined, needs: readonly Need[]): Grant {
    const { state, clock } = this.#parts;
    const access = state.access();
    if (access !== this.#access) this.#grants.clear();
    this.#access = access;
    const grant = this.#grants.get(secret) ?? this.#grantOf(secret, access);
    const { token } = grant;
    if (token === undefined && grant.rules.length === 0) throw invalidToken("none");
    if (token !== undefined && isExpired(token, clock.wallMs())) throw invalidToken("an expired token");
    for (const need of needs) {
      if (grant.allows(need, state)) continue;
      const caller = token === undefined ? `the role ${ANONYMOUS}` : `token '${token.name}' (${token.id})`;
      throw new DisterError("DISTER_ERR_DENIED", { caller, need: describe(need) });
    }
    return grant;
  }

  #grantOf(secret: string | undefined, access: Access): Grant {
    const token = secret === undefined ? undefined : tokenOf(secret, access);
    if (secret !== undefined && token === undefined) {
      if (access.tokens.size === 0) throw invalidToken("one for a cluster that has no tokens");
      throw invalidToken(tokenIdOf(secret) === undefined ? "other text" : "an unknown or revoked token");
    }
    const grant = new Grant(token, access);
    this.#grants.set(secret, grant);
    return grant;
  }
}

function invalidToken(got: string): DisterError {
  return new DisterError("DISTER_ERR_TOKEN", { got });
}

function describe(need: Need): string {
  if (need.right === "lease") {
    return need.id === undefined ? "kv:write or service:write" : `the ownership of lease ${need.id}`;
  }
  if (!PREFIX_RIGHTS.some((right) => right === need.right)) return `the right ${need.right}`;
  return `${need.right} for ${need.name ? `'${need.name.slice(0, 200)}'` : "all names"}`;
}
