import { LIMITS, ROLE as NODE_ROLES } from "@dister/types";
import {
  type Access,
  type Amounts,
  type Authority,
  byResource,
  type ConsulPolicy,
  type ConsulToken,
  POLICY_RESOURCES,
  type PolicyRule,
  type StoredRole,
  type StoredRule,
  type Token,
} from "@dister/types/internal";
import { BytesError } from "../codec/bytes.ts";
import { type Codec, choice, convert, encode, flag, text, uint } from "../codec/codec.ts";
import { type Fields, list, optional, struct } from "../codec/composite.ts";
import { type AccessRowState, getAccess, ONLY_ROW } from "../core/access-row.ts";
import { NAME } from "../core/fields.ts";
import { defineTable, type Table } from "../core/table.ts";
import type { RemovedNode, RemovedNodes } from "./removed-nodes.ts";
import type { StoredTokens } from "./tokens.ts";

/** The part of the state that stores the tokens, the roles, and the CA. */
export interface AccessState extends AccessRowState {
  readonly tokens: StoredTokens;
  readonly removedNodes: RemovedNodes;
}

type AccessRow = Omit<Access, "tokens">;

export const TOKEN_ID_BYTES = 16;
export const TOKEN_ID: Codec<string> = text(1, TOKEN_ID_BYTES);

/** A list of access rules. Each rule is a right and a name, and each UTF-16 unit of the name takes at most three bytes. */
const RULES = list(text(1, 3 * LIMITS.keyBytesMax) as Codec<StoredRule>, LIMITS.rulesMax);

const QUOTA = optional(struct<Partial<Amounts>>(byResource(() => optional(uint()))));

export const DESCRIPTION: Codec<string> = text(0, LIMITS.consulBodyBytesMax);
export const POLICY_ID: Codec<string> = text(1, 36);
export const SEALED: Codec<string> = text(0, 256);

export const POLICY: Codec<ConsulPolicy> = struct<ConsulPolicy>({
  id: POLICY_ID,
  description: DESCRIPTION,
  datacenters: list(NAME, LIMITS.rulesMax),
  text: text(0, LIMITS.consulBodyBytesMax),
  rules: list(
    struct<PolicyRule>({
      resource: choice(POLICY_RESOURCES),
      access: choice(["read", "write"]),
      name: text(0, LIMITS.keyBytesMax),
      isPrefix: flag,
    }),
    LIMITS.rulesMax,
  ),
});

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
  consul: optional(
    struct<ConsulToken>({
      description: DESCRIPTION,
      isLocal: flag,
      createdMs: uint(),
      createIndex: uint(),
      sealed: SEALED,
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

export const ROLE_FIELDS: Fields<Omit<StoredRole, "consul">> = { name: NAME, rules: RULES, quota: QUOTA };
const ROLE = struct<StoredRole>({ ...ROLE_FIELDS, consul: optional(POLICY) });

/** Stores only the values, because each role contains its name. */
export const ROLES: Codec<Access["roles"]> = convert(list(ROLE, LIMITS.rolesBytesMax), {
  pack: (roles: Access["roles"]) => [...roles.values()],
  unpack: (roles) => new Map(roles.map((role) => [role.name, role])),
});

export const ACCESS_TABLE: Table<AccessState, AccessRow> = defineTable<AccessState, AccessRow>({
  name: "access",
  tag: 9,
  codec: struct<AccessRow>({
    rulesIndex: uint(),
    rulesLogId: uint(),
    roles: ROLES,
    authority: optional(AUTHORITY),
    stateBytesMax: optional(uint()),
    sealingKey: optional(SEALED),
  }),
  keyOf: () => ONLY_ROW,
  rows: ({ access }) => access,
  restore: setAccess,
  weight: (state) => getAccess(state).roles.size,
});

export const TOKEN_TABLE: Table<AccessState, Token> = defineTable<AccessState, Token>({
  name: "token",
  tag: 11,
  codec: TOKEN,
  keyOf: ({ id }) => id,
  rows: ({ tokens }) => tokens.rows,
  restore(state, token) {
    // Without that row, the state would show no tokens, and so allow everything.
    if (state.access.size === 0) throw new BytesError("a token has no access rules");
    state.tokens.add(token, tokenBytes(token));
  },
});

export const REMOVED_NODE_TABLE: Table<AccessState, RemovedNode> = defineTable<AccessState, RemovedNode>({
  name: "removedNode",
  tag: 12,
  codec: struct<RemovedNode>({ tokenId: TOKEN_ID, name: NAME, index: uint() }),
  keyOf: ({ tokenId }) => tokenId,
  rows: ({ removedNodes }) => removedNodes.rows,
  restore: ({ removedNodes }, node) => removedNodes.add(node),
  isPlausible: ({ index }, { position }) => index <= position.index,
});

export function setAccess({ access, tokens }: AccessState, row: AccessRow): void {
  tokens.rolesChanged(getAccess({ access }).roles, row.roles);
  access.set(ONLY_ROW, { ...row, tokens });
}

/** Returns the size of a token's row, in bytes. */
export function tokenBytes(token: Token): number {
  return encode(TOKEN, token).length;
}
