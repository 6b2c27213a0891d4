// The commands behind Consul's routes for policies and tokens. A policy is a role that has the field `consul`.

import { POLICIES_VERSION, storedRule, translatedRules } from "@dister/model/access";
import { LIMITS } from "@dister/types";
import type { Access, StoredRole, Token } from "@dister/types/internal";
import { encode, flag } from "../codec/codec.ts";
import { list, struct } from "../codec/composite.ts";
import { getAccess } from "../core/access-row.ts";
import { type ApplyContext, type CommandDefinitions, conflict } from "../core/command.ts";
import { NAME } from "../core/fields.ts";
import {
  assertAdminRemains,
  assertCoversSpellings,
  assertNoLimit,
  assertRolesExist,
  assertSize,
  isLastingAdmin,
  type SpellingsState,
} from "./conditions.ts";
import {
  type AccessState,
  DESCRIPTION,
  POLICY,
  POLICY_ID,
  ROLES,
  SEALED,
  setAccess,
  TOKEN_ID,
  tokenBytes,
} from "./table.ts";

export const POLICY_COMMANDS: CommandDefinitions<
  "policySet" | "policyDelete" | "tokenUpdate" | "sealingKeySet",
  AccessState & SpellingsState
> = {
  policySet: {
    tag: 36,
    since: POLICIES_VERSION,
    codec: struct({ name: NAME, policy: POLICY, isNew: flag }),
    grows: "nothing",
    apply({ name, policy, isNew }, context) {
      const roles = new Map(getAccess(context.state).roles);
      const old = roleOfPolicy(roles, policy.id);
      if (old !== undefined && isNew) return 0;
      if (old === undefined && !isNew) throw conflict("policy", `the policy ${name} has been deleted`);
      if (old !== undefined) roles.delete(old.name);
      if (roles.has(name)) throw conflict("policy", `A Policy with Name "${name}" already exists`);
      const rules = translatedRules(policy.rules).map((rule) => storedRule(rule, true));
      if (rules.length > LIMITS.rulesMax)
        throw conflict(
          "policy",
          `the policy becomes ${rules.length} rules, and a role has at most ${LIMITS.rulesMax}. Split it`,
        );
      const role = { ...old, name, rules, consul: policy };
      assertCoversSpellings(role, context.state);
      roles.set(name, role);
      const renamed = (token: Token): Token => ({
        ...token,
        roles: token.roles.map((one) => (one === old?.name ? name : one)),
      });
      change(context, roles, old === undefined ? [] : context.state.tokens.withRole(old.name).map(renamed));
      return 1;
    },
  },
  policyDelete: {
    tag: 37,
    since: POLICIES_VERSION,
    codec: struct({ id: POLICY_ID }),
    grows: "nothing",
    apply({ id }, context) {
      const roles = new Map(getAccess(context.state).roles);
      const name = roleOfPolicy(roles, id)?.name;
      if (name === undefined) return 0;
      roles.delete(name);
      const detached = (token: Token): Token => ({ ...token, roles: token.roles.filter((one) => one !== name) });
      change(context, roles, context.state.tokens.withRole(name).map(detached));
      return 1;
    },
  },
  tokenUpdate: {
    tag: 38,
    since: POLICIES_VERSION,
    codec: struct({ id: TOKEN_ID, roles: list(NAME, LIMITS.rulesMax), description: DESCRIPTION }),
    grows: "nothing",
    apply({ id, roles, description }, context) {
      const old = context.state.tokens.get(id);
      if (old?.consul === undefined) throw conflict("policy", `the token ${id} has been deleted`);
      change(context, getAccess(context.state).roles, [{ ...old, roles, consul: { ...old.consul, description } }]);
      return 1;
    },
  },
  sealingKeySet: {
    tag: 39,
    since: POLICIES_VERSION,
    codec: struct({ key: SEALED, replaces: SEALED }),
    grows: "nothing",
    apply({ key, replaces }, { state }) {
      const access = getAccess(state);
      if ((access.sealingKey ?? "") !== replaces) return 0;
      setAccess(state, { ...access, sealingKey: key });
      return 1;
    },
  },
};

function roleOfPolicy(roles: Access["roles"], id: string): StoredRole | undefined {
  return roles.values().find(({ consul }) => consul?.id === id);
}

/**
 * Stores the roles, and replaces tokens by those with the same ids.
 * @param changed - all tokens whose rights can change.
 * @throws Rejection `DISTER_ERR_CONFLICT`, `DISTER_ERR_TOO_LARGE`.
 */
function change({ state, wallMs }: ApplyContext<AccessState>, roles: Access["roles"], changed: readonly Token[]): void {
  const { tokens } = state;
  const replaced = new Set(changed.map(({ id }) => tokens.get(id)!));
  assertRolesExist(changed, { roles });
  assertNoLimit(changed, { roles }, wallMs);
  if (changed.length > 0) {
    const keepsAdmin = tokens.lastingAdmins(roles).some((token) => !replaced.has(token));
    assertAdminRemains(keepsAdmin || changed.some((token) => isLastingAdmin(token, { roles })));
  }
  const bytesOf = (some: readonly Token[]): number => some.reduce((sum, token) => sum + tokenBytes(token), 0);
  assertSize("tokens", tokens.bytes + bytesOf(changed) - bytesOf([...replaced]), LIMITS.tokensBytesMax);
  assertSize("roles", encode(ROLES, roles).length, LIMITS.rolesBytesMax);

  for (const token of replaced) tokens.delete(token, tokenBytes(token));
  for (const token of changed) tokens.add(token, tokenBytes(token));
  // A policy without tokens changes nobody's rights, so no write has to be repeated, and no cache verified.
  const version = changed.length > 0 && { rulesIndex: state.applied.index, rulesLogId: state.appliedLogId };
  setAccess(state, { ...getAccess(state), roles, ...version });
}
