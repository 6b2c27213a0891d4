import { type Clock, DisterError, type ErrorCode, type Grants, isDisterError, type LogId } from "@dister/types";
import { type AccountName, type Caller, invariant, type Permission, tokenIdOf } from "@dister/types/internal";
import type { Authorizer } from "./authorizer.ts";
import type { Policy } from "./policy.ts";

/** One line of the audit trail. It never contains values or secrets. */
export interface AuditRecord {
  /** Milliseconds since 1970. */
  readonly wallMs: number;
  /** Id of the token that the caller has sent, valid or not. */
  readonly token: string | null;
  /** The name of the caller's token. Absent unless the token is valid. */
  readonly tokenName?: string;
  readonly address: string;
  /** Method and route. */
  readonly call: string;
  /**
   * The keys, prefixes, services, locks, leases, members, tokens, or roles that the call names. Those that were refused or
   * changed come first.
   */
  readonly names: readonly string[];
  /** The number of names that were left out of `names`. */
  readonly omitted?: number;
  /** The complete rights of a token or role that the call creates or changes. */
  readonly grants?: Grants;
  readonly outcome: "ok" | ErrorCode;
  /** True if access control has refused the call. */
  readonly isRefused: boolean;
  readonly logId?: LogId;
}

/** The access control settings that all requests of a node share. */
export interface AccessControl {
  /** @internal */
  readonly authorizer: Authorizer;
  readonly clock: Pick<Clock, "wallMs">;
  /** Receives each record of the audit trail. Default: none. */
  readonly audit?: ((record: AuditRecord) => void) | undefined;
  /**
   * If true, callers on other machines are treated like local ones: they need no TLS, and no token unless the cluster has tokens.
   */
  readonly insecure?: boolean | undefined;
}

const DENIALS: ReadonlySet<string> = new Set(["DISTER_ERR_TOKEN", "DISTER_ERR_DENIED", "DISTER_ERR_FORBIDDEN"]);
/** Limits of a record, so that a few large requests cannot displace the whole trail. */
const NAMES_MAX = 20;
const NAME_CHARS_MAX = 200;

/** The access control of one call, from its start to its line in the audit trail. */
export class RequestAuth {
  readonly caller: Caller;
  readonly #control: AccessControl;
  readonly #call: string;
  /** The permissions that the call requires. */
  #needs: readonly Permission[] = [];
  #tokenName: string | undefined;
  /** The permission whose lack caused a denial. */
  #missing: Permission | undefined;
  /**
   * If true, the call is recorded in the audit trail even if it is allowed. Calls that only read keys or services are still left
   * out.
   */
  isAudited = false;
  /** True for a read that has been allowed: its rights are checked again before the reply. */
  isReading = false;
  /**
   * The names that the call has actually changed, for the audit trail. Set when they differ from the names in the required
   * permissions.
   */
  changed: readonly string[] = [];
  grants: Grants | undefined;

  constructor(control: AccessControl, caller: Caller, call: string) {
    this.#control = control;
    this.caller = caller;
    this.#call = call;
  }

  /** Verifies the caller, and returns its account. Returns no promise in the usual case. @throws DisterError as {@link confirm}. */
  identify(): AccountName | Promise<AccountName> {
    const accountOf = () => this.#control.authorizer.accountOf(this.caller.secret);
    return this.require([])?.then(accountOf) ?? accountOf();
  }

  /**
   * Sets the permissions that the call requires, and checks them. Returns no promise in the usual case.
   * @throws DisterError as {@link confirm}.
   */
  require(needs: readonly Permission[]): Promise<void> | undefined {
    this.#needs = needs;
    try {
      this.confirm();
      return undefined;
    } catch (error) {
      return this.#reconsider(error);
    }
  }

  /** Milliseconds until the caller's token expires; infinite if it never does. @throws DisterError as {@link confirm}. */
  validMs(): number {
    const expiresMs = this.confirm().token?.expiresMs || Number.POSITIVE_INFINITY;
    return Math.max(1, expiresMs - this.#control.clock.wallMs());
  }

  /**
   * Checks the required permissions against the current state. Call it again after a read, because the state may have changed
   * since the first check.
   * @throws DisterError `DISTER_ERR_FORBIDDEN`, `DISTER_ERR_TOKEN`, `DISTER_ERR_DENIED`.
   */
  confirm(): Policy {
    const { secret, channel } = this.caller;
    const { authorizer, insecure } = this.#control;
    if (channel === "plain" && !insecure) {
      throw new DisterError("DISTER_ERR_FORBIDDEN", {
        reason: "requests from other machines need https",
        needsTls: true,
      });
    }
    if ((channel === "tls" || channel === "proxy") && secret === undefined && !insecure) {
      const requests = channel === "tls" ? "requests from other machines" : "requests through a proxy";
      throw new DisterError(
        "DISTER_ERR_TOKEN",
        { got: "none from another machine", isAnonymous: true },
        { message: `${requests} need a token. Send it in the header Authorization: Bearer` },
      );
    }
    try {
      const policy = authorizer.authorize(secret, this.#needs);
      this.#tokenName = policy.token?.name;
      return policy;
    } catch (error) {
      if (isDisterError(error, "DISTER_ERR_DENIED")) this.#missing = error.cause as Permission;
      throw error;
    }
  }

  /** As {@link confirm}, before a write. A write that has required no permission would be open to everyone. */
  confirmWrite(): Policy {
    invariant(this.#needs.length > 0, "a write declares its needs");
    return this.confirm();
  }

  /**
   * Writes the audit record of the call. A denial is always recorded; other outcomes only if `isAudited` is set and the cluster
   * has tokens.
   */
  end(outcome: AuditRecord["outcome"], logId?: LogId): void {
    const { audit, authorizer, clock } = this.#control;
    const isRefused = DENIALS.has(outcome);
    if (audit === undefined || !(isRefused || (this.isAudited && authorizer.isOn))) return;
    const needs = this.#needs;
    // Skip transactions that only read. Otherwise, a reader could push the records of writes out of the audit trail.
    if (!isRefused && needs.length > 0 && needs.every(isRead)) return;
    const { secret = "", address } = this.caller;
    const first = isRefused ? [this.#missing && nameOf(this.#missing)] : this.changed;
    const others = [...needs.filter((need) => !isRead(need)), ...needs.filter(isRead)].map(nameOf);
    const names = [...new Set([...first, ...others])].filter((name) => name !== undefined);
    audit({
      ...(this.#tokenName && { tokenName: this.#tokenName }),
      wallMs: clock.wallMs(),
      token: tokenIdOf(secret) ?? null,
      address,
      call: this.#call,
      names: names.slice(0, NAMES_MAX).map((name) => name.slice(0, NAME_CHARS_MAX)),
      ...(names.length > NAMES_MAX && { omitted: names.length - NAMES_MAX }),
      ...(this.grants && { grants: this.grants }),
      outcome,
      isRefused,
      ...(logId && { logId }),
    });
  }

  /**
   * Catches up with the leader after a denial, and checks again. This node may not have applied a token, role, or lease that
   * another node has just acknowledged.
   */
  async #reconsider(denial: unknown): Promise<void> {
    const isDenied = isDisterError(denial, "DISTER_ERR_DENIED");
    const isUnknown = isDisterError(denial, "DISTER_ERR_TOKEN") && tokenIdOf(this.caller.secret ?? "") !== undefined;
    if (!isDenied && !isUnknown) throw denial;
    // If there is no leader, an unknown token gets that error instead of a denial, so that the client tries another node.
    await this.#control.authorizer.refresh().catch((error: unknown) => Promise.reject(isDenied ? denial : error));
    this.confirm();
  }
}

function isRead({ right }: Permission): boolean {
  // Whatever writes also needs a right of ours.
  return right === "kv:read" || right === "service:read" || right === "policy";
}

function nameOf(need: Permission): string | undefined {
  return need.right === "lease" ? need.id?.toString() : need.name;
}
