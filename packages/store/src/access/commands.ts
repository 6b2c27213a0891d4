import { isExpired, nodeOfToken, rulesOf } from "@dister/model";
import {
  type Access,
  type AccessCommand,
  ANONYMOUS,
  type Authorization,
  LIMITS,
  type Token,
} from "@dister/types/internal";
import { encode, flag } from "../codec/codec.ts";
import { list, struct } from "../codec/composite.ts";
import { type ApplyContext, type CommandDefinitions, conflict, Rejection } from "../core/command.ts";
import { NAME } from "../core/fields.ts";
import { invitedName, type NamesState, nameConflict } from "./node-names.ts";
import { ACCESS_TABLE, type AccessState, AUTHORITY, getAccess, ROLE, setAccess, TOKEN, TOKEN_ID } from "./table.ts";

/**
 * Joins through a reusable invitation can fill only this much of the access table, so that room remains for administrators'
 * tokens.
 */
const REUSABLE_BYTES_MAX = 0.75 * LIMITS.accessBytesMax;

export const ACCESS_COMMANDS: CommandDefinitions<AccessCommand["type"], NamesState> = {
  tokenAdd: {
    tag: 11,
    codec: struct({ token: TOKEN, isFirst: flag }),
    grows: "nothing",
    apply({ token, isFirst }, context) {
      const { tokens } = getAccess(context.state);
      if (tokens.has(token.id)) return 0;
      if (isFirst && tokens.size > 0) throw conflict("noTokens", "the cluster already has tokens");
      assertFreeName(invitedName(token), token, context);
      update(context, { tokens: new Map(tokens).set(token.id, token) });
      return 1;
    },
  },
  tokenDelete: {
    tag: 12,
    codec: struct({ ids: list(TOKEN_ID, LIMITS.rulesMax) }),
    grows: "nothing",
    apply({ ids }, context) {
      const tokens = new Map(getAccess(context.state).tokens);
      const deleted = ids.filter((id) => tokens.delete(id)).length;
      if (deleted > 0) update(context, { tokens });
      return deleted;
    },
  },
  roleSet: {
    tag: 13,
    codec: struct({ role: ROLE }),
    grows: "nothing",
    apply({ role }, context) {
      update(context, { roles: new Map(getAccess(context.state).roles).set(role.name, role) });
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
      if (deleted > 0) update(context, { roles });
      return deleted;
    },
  },
  invitationUse: {
    tag: 21,
    codec: struct({ id: TOKEN_ID, token: TOKEN }),
    grows: "nothing",
    apply({ id, token }, context) {
      const tokens = new Map(getAccess(context.state).tokens);
      const invitation = tokens.get(id);
      if (invitation?.node?.joinedMs !== 0) throw new Rejection("DISTER_ERR_TOKEN", { got: "a used invitation" });
      assertFreeName(nodeOfToken(token), invitation, context);
      if (tokens.has(token.id) || [...tokens.values()].some(({ name }) => name === token.name)) {
        throw conflict(
          "nameFree",
          `the token '${token.name}' exists: choose another --name, or first run dister node rm`,
        );
      }
      if (invitation.invitation?.reusable) assertSize(getAccess(context.state), REUSABLE_BYTES_MAX);
      else tokens.delete(id);
      update(context, { tokens: tokens.set(token.id, token) });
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
};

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

/** @throws Rejection `DISTER_ERR_CONFLICT`, `DISTER_ERR_TOO_LARGE`. */
function update({ state }: ApplyContext<AccessState>, change: Pick<Access, "tokens"> | Pick<Access, "roles">): void {
  const before = getAccess(state);
  const wasOn = before.tokens.size > 0;
  const keepsRules = wasOn && "tokens" in change;
  const after = { ...before, ...change, rulesIndex: keepsRules ? before.rulesIndex : state.applied.index };
  assertUsable(after, wasOn || after.tokens.size > 0);
  setAccess(state, after);
}

function assertUsable(access: Access, isOn: boolean): void {
  const tokens = [...access.tokens.values()];
  for (const { name, roles } of tokens) {
    const missing = roles.find((role) => !access.roles.has(role));
    if (missing !== undefined)
      throw conflict("roleExists", `token '${name}' requires the role '${missing}' to exist`, { role: missing });
  }
  // At least one admin token must never expire, because an expiry needs no command and so could not be refused. This rule also
  // keeps access control from being turned off.
  if (isOn && !tokens.some((token) => token.expiresMs === 0 && rulesOf(token, access).includes("admin"))) {
    throw conflict("adminRemains", "one token must keep the right admin and never expire");
  }
  assertSize(access, LIMITS.accessBytesMax);
}

function assertSize(access: Access, allowed: number): void {
  const bytes = encode(ACCESS_TABLE.codec, access).length;
  if (bytes > allowed) throw new Rejection("DISTER_ERR_TOO_LARGE", { field: "tokens and roles", bytes, allowed });
}

function assertFreeName(name: string | undefined, invitation: Token, context: ApplyContext<NamesState>): void {
  if (name === undefined) return;
  const reason = nameConflict(name, invitation, context);
  if (reason !== undefined) throw conflict("nameFree", reason);
}
