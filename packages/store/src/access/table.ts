import {
  type Access,
  type AccessRole,
  type Amounts,
  type Authority,
  byResource,
  LIMITS,
  NO_ACCESS_CONTROL,
  ROLE as NODE_ROLES,
  type Rule,
  type Token,
} from "@dister/types/internal";
import { type Codec, choice, convert, flag, text, uint } from "../codec/codec.ts";
import { list, optional, struct } from "../codec/composite.ts";
import { NAME } from "../core/fields.ts";
import type { LedgerState } from "../core/ledger.ts";
import type { RowMap } from "../core/row-map.ts";
import { defineTable, type Table } from "../core/table.ts";

/** The part of the state that stores the tokens, the roles, and the CA. They all share one row, which the first change creates. */
export interface AccessState extends LedgerState {
  readonly access: RowMap<typeof ONLY_ROW, Access>;
}

const ONLY_ROW = 0;

export const TOKEN_ID_BYTES = 16;
export const TOKEN_ID: Codec<string> = text(1, TOKEN_ID_BYTES);

/** A list of access rules. Each rule is a right and a prefix, and each UTF-16 unit of the prefix takes at most three bytes. */
const RULES = list(text(1, 3 * LIMITS.keyBytesMax) as Codec<Rule>, LIMITS.rulesMax);

const QUOTA = optional(struct<Partial<Amounts>>(byResource(() => optional(uint()))));

export const TOKEN: Codec<Token> = struct<Token>({
  id: TOKEN_ID,
  hash: text(1, 64),
  name: NAME,
  rules: RULES,
  roles: list(NAME, LIMITS.rulesMax),
  expiresMs: uint(),
  quota: QUOTA,
  node: optional(
    struct<NonNullable<Token["node"]>>({
      role: choice([NODE_ROLES.server, NODE_ROLES.client, NODE_ROLES.monitor]),
      joinedMs: uint(),
    }),
  ),
  invitation: optional(
    struct<NonNullable<Token["invitation"]>>({
      name: optional(NAME),
      services: list(NAME, LIMITS.rulesMax),
      reusable: flag,
    }),
  ),
});

const PEM_BYTES_MAX = 8_192;

export const AUTHORITY: Codec<Authority> = struct<Authority>({
  generation: uint(),
  cert: text(1, PEM_BYTES_MAX),
  key: text(1, PEM_BYTES_MAX),
  bridge: text(0, PEM_BYTES_MAX),
});

export const ROLE: Codec<AccessRole> = struct<AccessRole>({ name: NAME, rules: RULES, quota: QUOTA });

export const ACCESS_TABLE: Table<AccessState, Access> = defineTable({
  name: "access",
  tag: 9,
  codec: struct<Access>({
    rulesIndex: uint(),
    tokens: valuesBy(TOKEN, ({ id }) => id),
    roles: valuesBy(ROLE, ({ name }) => name),
    authority: optional(AUTHORITY),
  }),
  keyOf: () => ONLY_ROW,
  rows: ({ access }) => access,
  restore: setAccess,
  weight: (state) => getAccess(state).tokens.size + getAccess(state).roles.size,
});

export function getAccess({ access }: AccessState): Access {
  return access.get(ONLY_ROW) ?? NO_ACCESS_CONTROL;
}

export function setAccess(state: AccessState, access: Access): void {
  state.access.set(ONLY_ROW, access);
  state.ledger.setQuotas(access);
}

/** Returns a codec for a map that stores only the values, because `keyOf` can compute each key from its value. */
function valuesBy<T>(codec: Codec<T>, keyOf: (value: T) => string): Codec<ReadonlyMap<string, T>> {
  return convert(list(codec, LIMITS.accessBytesMax), {
    pack: (map) => [...map.values()],
    unpack: (values) => new Map(values.map((value) => [keyOf(value), value])),
  });
}
