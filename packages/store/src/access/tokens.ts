import { isDeepStrictEqual } from "node:util";
import { writtenRules } from "@dister/model/access";
import { compareText, SortedList } from "@dister/model/collections";
import { type Amounts, ANONYMOUS, type StoredRole, type Token, type Tokens } from "@dister/types/internal";
import { Attachments } from "../core/attachments.ts";
import { RowMap, type Rows } from "../core/row-map.ts";
import { quotaOf } from "./quota.ts";

type Roles = ReadonlyMap<string, StoredRole>;

/** Stores all tokens, indexed by id, by name, by role, and by the name of the node that they invite. */
export class StoredTokens implements Tokens {
  /** The size of all rows, in bytes. */
  bytes = 0;
  readonly #byId = new RowMap<string, Token>();
  readonly #named = new Attachments<string>();
  readonly #inviting = new Attachments<string>();
  readonly #ids = new SortedList<string>(compareText);
  readonly #withRole = new Attachments<string>();
  /** As `#withRole`, for the tokens that never expire. */
  readonly #lastingWithRole = new Attachments<string>();
  /** The tokens that never expire, and have the right admin by a rule of their own. */
  readonly #lastingAdmins = new Set<Token>();
  /** The quotas that have been computed. Only owners with a token have an entry. */
  readonly #quotas = new Map<string, Partial<Amounts>>();
  readonly #onQuotaChange: (owner: string) => void;

  /** @param onQuotaChange - is called for each owner whose quota may have changed. */
  constructor(onQuotaChange: (owner: string) => void) {
    this.#onQuotaChange = onQuotaChange;
  }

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

  from(id: string): Iterable<Token> {
    return this.#ids.from(id).map((one) => this.get(one)!);
  }

  named(name: string): Token[] {
    return this.#named.of(name).map((id) => this.get(id)!);
  }

  /** Returns the invitations for exactly this name of a node, in no defined order. */
  inviting(node: string): Token[] {
    return this.#inviting.of(node).map((id) => this.get(id)!);
  }

  /** Returns the tokens that have this role, in no defined order. */
  withRole(role: string): Token[] {
    return this.#withRole.of(role).map((id) => this.get(id)!);
  }

  /** Returns the tokens that have a policy of Consul, in no defined order. A token can occur several times. */
  withPolicy(roles: Roles): Token[] {
    return [...roles.values()].flatMap(({ name, consul }) => (consul === undefined ? [] : this.withRole(name)));
  }

  /** Returns the tokens that have a role which is not among `roles`, in no defined order. */
  withRoleOutside(roles: Roles): Token[] {
    const missing = this.#withRole.holders().filter((role) => !roles.has(role));
    return missing.flatMap((role) => this.withRole(role));
  }

  /** Iterates over the tokens that never expire, and have the right admin with these roles. A token can occur several times. */
  *lastingAdmins(roles: Roles): Generator<Token> {
    yield* this.#lastingAdmins;
    for (const role of roles.values()) {
      if (grantsAdmin(role)) yield* this.#lastingWithRole.each(role.name).map((id) => this.get(id)!);
    }
  }

  /** Returns the limits that replace the default quota of an owner. */
  quotaOf(owner: string, roles: Roles): Partial<Amounts> | undefined {
    if (!this.#quotas.has(owner) && (owner === ANONYMOUS || this.#named.count(owner) > 0))
      this.#quotas.set(owner, quotaOf(owner, { tokens: this, roles }));
    return this.#quotas.get(owner);
  }

  /** Call this for each change of the roles. It reads only the tokens of the roles whose quota differs. */
  rolesChanged(previous: Roles, roles: Roles): void {
    if (previous === roles) return;
    for (const role of new Set([...previous.keys(), ...roles.keys()])) {
      if (isDeepStrictEqual(previous.get(role)?.quota, roles.get(role)?.quota)) continue;
      if (role === ANONYMOUS) this.#quotaChanged(ANONYMOUS);
      for (const id of this.#withRole.each(role)) this.#quotaChanged(this.get(id)!.name);
    }
  }

  /** @param bytes - the size of the token's row. */
  add(token: Token, bytes: number): void {
    this.#byId.set(token.id, token);
    this.#ids.set(token.id);
    for (const [index, holder] of this.#placesOf(token)) index.add(holder, token.id);
    if (token.expiresMs === 0 && grantsAdmin(token)) this.#lastingAdmins.add(token);
    this.#quotaChanged(token.name);
    this.bytes += bytes;
  }

  /** @param bytes - the size of the token's row. */
  delete(token: Token, bytes: number): void {
    this.#byId.delete(token.id);
    this.#ids.delete(token.id);
    for (const [index, holder] of this.#placesOf(token)) index.delete(holder, token.id);
    this.#lastingAdmins.delete(token);
    this.#quotaChanged(token.name);
    this.bytes -= bytes;
  }

  *#placesOf(token: Token): Generator<[index: Attachments<string>, holder: string]> {
    const node = invitedName(token);
    yield [this.#named, token.name];
    if (node !== undefined) yield [this.#inviting, node];
    for (const role of token.roles) {
      yield [this.#withRole, role];
      if (token.expiresMs === 0) yield [this.#lastingWithRole, role];
    }
  }

  #quotaChanged(owner: string): void {
    this.#quotas.delete(owner);
    this.#onQuotaChange(owner);
  }
}

function grantsAdmin(source: Token | StoredRole): boolean {
  return writtenRules(source).includes("admin");
}

/**
 * Returns the only node name under which a machine can join with this invitation token, or undefined if the machine can choose
 * its own name.
 */
export function invitedName({ invitation }: Token): string | undefined {
  return invitation?.reusable ? undefined : invitation?.name;
}
