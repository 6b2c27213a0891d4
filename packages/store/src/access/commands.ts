import {
  EXACT_NAMES_VERSION,
  grantsRights,
  isExpired,
  isStoredExact,
  nodeOfToken,
  POLICIES_VERSION,
} from "@dister/model/access";
import { LIMITS, ROLE } from "@dister/types";
import {
  type Access,
  type AccessCommand,
  ANONYMOUS,
  type Authorization,
  type StoredRole,
  stateVersionOf,
  type Token,
} from "@dister/types/internal";
import { encode, flag, text, uint } from "../codec/codec.ts";
import { list, optional, struct } from "../codec/composite.ts";
import { getAccess } from "../core/access-row.ts";
import { type ApplyContext, type CommandDefinitions, conflict, Rejection } from "../core/command.ts";
import { NAME } from "../core/fields.ts";
import { assertRevision, REVISIONS_VERSION, type Revised, revisionOf } from "../core/revisions.ts";
import {
  assertAdminRemains,
  assertNoLimit,
  assertRolesExist,
  assertSize,
  isLastingAdmin,
  type SpellingsState,
} from "./conditions.ts";
import { type NamesState, nameConflict } from "./node-names.ts";
import { POLICY_COMMANDS } from "./policy-commands.ts";
import { REMOVED_NODES_VERSION } from "./removed-nodes.ts";
import { type AccessState, AUTHORITY, ROLE_FIELDS, ROLES, setAccess, TOKEN, TOKEN_ID, tokenBytes } from "./table.ts";
import { invitedName } from "./tokens.ts";

type Context = ApplyContext<AccessState>;

/** Joins through a reusable invitation stop at this size of all tokens, so that room remains for administrators' tokens. */
export const REUSABLE_BYTES_MAX: number = 0.75 * LIMITS.tokensBytesMax;

export const ACCESS_COMMANDS: CommandDefinitions<AccessCommand["type"], NamesState & SpellingsState> = {
  tokenAdd: {
    tag: 11,
    since: ({ token }) => (token.consul === undefined ? versionOfRules(token) : POLICIES_VERSION),
    codec: struct({ token: TOKEN, isFirst: flag }),
    grows: "nothing",
    apply({ token, isFirst }, context) {
      const { tokens } = context.state;
      if (tokens.get(token.id) !== undefined) return 0;
      if (isFirst && tokens.size > 0) throw conflict("noTokens", "the cluster already has tokens");
      assertFreeName(invitedName(token), token, context);
      const stamp = token.consul && { consul: { ...token.consul, createIndex: context.state.applied.index } };
      changeTokens(context, { added: [{ ...token, ...stamp }] });
      return 1;
    },
  },
  tokenDelete: {
    tag: 12,
    codec: struct({ ids: list(TOKEN_ID, LIMITS.rulesMax) }),
    grows: "nothing",
    apply({ ids }, context) {
      const deleted = [...new Set(ids)].flatMap((id) => context.state.tokens.get(id) ?? []);
      if (deleted.length > 0) changeTokens(context, { deleted });
      for (const token of deleted) rememberIfClientNode(context, token);
      return deleted.length;
    },
  },
  roleSet: {
    tag: 13,
    since: ({ role }) => (role.revision === undefined ? versionOfRules(role) : REVISIONS_VERSION),
    codec: struct({
      role: struct<Omit<StoredRole, "consul"> & { revision?: string }>({
        ...ROLE_FIELDS,
        revision: optional(text(1, 20)),
      }),
    }),
    grows: "nothing",
    apply({ role: { revision, ...given } }, context) {
      const { roles } = getAccess(context.state);
      const role = withPolicyOf(roles.get(given.name), given);
      if (revision !== undefined) assertRevision(revision, revised(role.name, roles.get(role.name)), role);
      const changed = new Map(roles).set(role.name, role);
      // All machines can have this role, so the search starts at the policies.
      const holders = context.state.tokens.withPolicy(roles).filter((token) => token.roles.includes(role.name));
      assertNoLimit(holders, { roles: changed }, context.wallMs);
      setRoles(context, changed);
      return 1;
    },
  },
  roleDelete: {
    tag: 14,
    codec: struct({ names: list(NAME, LIMITS.rulesMax) }),
    grows: "nothing",
    apply({ names }, context) {
      const roles = new Map(getAccess(context.state).roles);
      const deleted = names.filter((name) => roles.delete(name)).length;
      if (deleted > 0) setRoles(context, roles);
      return deleted;
    },
  },
  invitationUse: {
    tag: 21,
    since: ({ token }) => (token.consul === undefined ? 1 : POLICIES_VERSION),
    codec: struct({ id: TOKEN_ID, token: TOKEN }),
    grows: "nothing",
    apply({ id, token }, context) {
      const { tokens } = context.state;
      const invitation = tokens.get(id);
      if (invitation?.node?.joinedMs !== 0) throw new Rejection("DISTER_ERR_TOKEN", { got: "a used invitation" });
      assertFreeName(nodeOfToken(token), invitation, context);
      if (tokens.get(token.id) !== undefined || tokens.named(token.name).length > 0) {
        throw conflict(
          "nameFree",
          `the token '${token.name}' exists: choose another --name, or first run dister node rm`,
        );
      }
      const isReusable = invitation.invitation?.reusable;
      if (isReusable) assertSize("tokens", tokens.bytes, REUSABLE_BYTES_MAX);
      changeTokens(context, { added: [token], deleted: isReusable ? [] : [invitation] });
      return 1;
    },
  },
  authoritySet: {
    tag: 22,
    codec: struct({ authority: AUTHORITY }),
    grows: "nothing",
    apply({ authority }, { state }) {
      const access = getAccess(state);
      const { generation = 0, cert } = access.authority ?? {};
      if (authority.generation <= generation && authority.cert !== cert)
        throw conflict("currentCa", "the CA has been replaced");
      setAccess(state, { ...access, authority });
      return 1;
    },
  },
  stateLimitSet: {
    tag: 35,
    since: 6,
    codec: struct({ bytes: uint() }),
    grows: "nothing",
    apply({ bytes }, { state }) {
      setAccess(state, { ...getAccess(state), stateBytesMax: bytes });
      return 1;
    },
  },
  ...POLICY_COMMANDS,
};

/** A policy stays one, because the same rules would grant more in a plain role, and its text would no longer be true. */
function withPolicyOf(stored: StoredRole | undefined, given: StoredRole): StoredRole {
  if (stored?.consul === undefined) return given;
  if (new Set(given.rules).symmetricDifference(new Set(stored.rules)).size === 0)
    return { ...given, rules: stored.rules, consul: stored.consul };
  const reason = `the role ${given.name} is a policy of Consul, so only its quota can be changed here. Change its rules with consul acl policy update`;
  throw conflict("policy", reason);
}

function rememberIfClientNode({ state, wallMs }: Context, token: Token): void {
  const name = nodeOfToken(token);
  if (name === undefined || token.node?.role !== ROLE.client) return;
  if (stateVersionOf(state.membership) < REMOVED_NODES_VERSION) return;
  state.removedNodes.add({ tokenId: token.id, name, index: state.applied.index });
  state.removedNodes.noteRemoval(wallMs);
}

/** A member of an earlier state version would store an exact name, but could not read it. */
function versionOfRules({ rules }: Pick<Token, "rules">): number {
  return rules.some(isStoredExact) ? EXACT_NAMES_VERSION : 1;
}

/**
 * Checks that a command is still authorized when it is applied: its token must still be valid, and the access rules must not have
 * changed since a node allowed the command.
 * @returns the name of the token, or `ANONYMOUS`; undefined while the cluster has no tokens.
 * @throws Rejection `DISTER_ERR_TOKEN`, `DISTER_ERR_RULES_CHANGED`.
 */
export function authorizedCaller(state: AccessState, given: Authorization, wallMs: number): string | undefined {
  const { tokens, rulesIndex } = getAccess(state);
  const token = tokens.get(given.token);
  if (given.token !== "") {
    if (token === undefined) throw new Rejection("DISTER_ERR_TOKEN", { got: "a revoked token" });
    if (isExpired(token, wallMs)) throw new Rejection("DISTER_ERR_TOKEN", { got: "an expired token" });
  }
  if (given.rulesIndex !== rulesIndex) throw new Rejection("DISTER_ERR_RULES_CHANGED");
  return token?.name ?? (tokens.size > 0 ? ANONYMOUS : undefined);
}

/**
 * Adds and deletes tokens.
 * @throws Rejection `DISTER_ERR_CONFLICT`, `DISTER_ERR_TOO_LARGE`.
 */
function changeTokens(
  { state, wallMs }: Context,
  { added = [], deleted = [] }: { added?: Token[]; deleted?: Token[] },
): void {
  const { tokens } = state;
  const access = getAccess(state);
  const turnsOn = tokens.size === 0;
  assertRolesExist(added, access);
  assertNoLimit(added, access, wallMs);
  if (turnsOn || deleted.some((token) => isLastingAdmin(token, access))) {
    const keepsAdmin = tokens.lastingAdmins(access.roles).some((token) => !deleted.includes(token));
    assertAdminRemains(keepsAdmin || added.some((token) => isLastingAdmin(token, access)));
  }
  const bytesOf = (some: Token[]): number => some.reduce((sum, token) => sum + tokenBytes(token), 0);
  assertSize("tokens", tokens.bytes + bytesOf(added) - bytesOf(deleted), LIMITS.tokensBytesMax);

  for (const token of deleted) tokens.delete(token, tokenBytes(token));
  for (const token of added) tokens.add(token, tokenBytes(token));
  if (turnsOn) setAccess(state, { ...access, rulesIndex: state.applied.index, rulesLogId: state.appliedLogId });
  else if (deleted.some(grantsRights)) setAccess(state, { ...access, rulesLogId: state.appliedLogId });
}

/** @throws Rejection `DISTER_ERR_CONFLICT`, `DISTER_ERR_TOO_LARGE`. */
export function roleRevision(role: StoredRole): string {
  return revisionOf(revised(role.name, role));
}

function revised(name: string, content: StoredRole | undefined): Revised {
  return { name: `the role ${name}`, content };
}

function setRoles({ state }: Context, roles: Access["roles"]): void {
  const { tokens } = state;
  assertRolesExist(tokens.withRoleOutside(roles), { roles });
  if (tokens.size > 0) assertAdminRemains(!tokens.lastingAdmins(roles).next().done);
  assertSize("roles", encode(ROLES, roles).length, LIMITS.rolesBytesMax);
  setAccess(state, { ...getAccess(state), roles, rulesIndex: state.applied.index, rulesLogId: state.appliedLogId });
}

function assertFreeName(name: string | undefined, invitation: Token, context: ApplyContext<NamesState>): void {
  if (name === undefined) return;
  const reason = nameConflict(name, invitation, context);
  if (reason !== undefined) throw conflict("nameFree", reason);
}
