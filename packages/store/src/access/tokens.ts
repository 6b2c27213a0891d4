import { type Amounts, ANONYMOUS, type StoredRole, type Token, type Tokens } from "@dister/types/internal";
import { Attachments } from "../core/attachments.ts";
import { RowMap, type Rows } from "../core/row-map.ts";
import { quotaOf } from "./quota.ts";

type Roles = ReadonlyMap<string, StoredRole>;

/** Stores all tokens, indexed by id, by name, and by the name of the node that they invite. */
export class StoredTokens implements Tokens {
  /** The size of all rows, in bytes. */
  bytes = 0;
  readonly #byId = new RowMap<string, Token>();
  readonly #named = new Attachments<string>();
  readonly #inviting = new Attachments<string>();
  /** The quotas that have been computed from `#quotaRoles`. Only owners with a token have an entry. */
  readonly #quotas = new Map<string, Partial<Amounts>>();
  #quotaRoles: Roles | undefined;

  get rows(): Rows<Token> {
    return this.#byId;
  }

  get size(): number {
    return this.#byId.size;
  }

  get(id: string): Token | undefined {
    return this.#byId.get(id);
  }

  values(): Iterable<Token> {
    return this.#byId.values();
  }

  named(name: string): Token[] {
    return this.#named.of(name).map((id) => this.get(id)!);
  }

  /** Returns the invitations for exactly this name of a node, in no defined order. */
  inviting(node: string): Token[] {
    return this.#inviting.of(node).map((id) => this.get(id)!);
  }

  /** Returns the limits that replace the default quota of an owner. */
  quotaOf(owner: string, roles: Roles): Partial<Amounts> | undefined {
    if (roles !== this.#quotaRoles) this.#quotas.clear();
    this.#quotaRoles = roles;
    if (!this.#quotas.has(owner) && (owner === ANONYMOUS || this.#named.count(owner) > 0))
      this.#quotas.set(owner, quotaOf(owner, { tokens: this, roles }));
    return this.#quotas.get(owner);
  }

  /** @param bytes - the size of the token's row. */
  add(token: Token, bytes: number): void {
    const node = invitedName(token);
    this.#byId.set(token.id, token);
    this.#named.add(token.name, token.id);
    if (node !== undefined) this.#inviting.add(node, token.id);
    this.#quotas.delete(token.name);
    this.bytes += bytes;
  }

  /** @param bytes - the size of the token's row. */
  delete(token: Token, bytes: number): void {
    const node = invitedName(token);
    this.#byId.delete(token.id);
    this.#named.delete(token.name, token.id);
    if (node !== undefined) this.#inviting.delete(node, token.id);
    this.#quotas.delete(token.name);
    this.bytes -= bytes;
  }
}

/**
 * Returns the only node name under which a machine can join with this invitation token, or undefined if the machine can choose
 * its own name.
 */
export function invitedName({ invitation }: Token): string | undefined {
  return invitation?.reusable ? undefined : invitation?.name;
}
