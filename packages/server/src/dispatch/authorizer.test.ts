import { randomBytes } from "node:crypto";
import { encodeCommand, openStore } from "@dister/store";
import { type Command, ENTRY_KIND, NO_LOGGER, ROLE } from "@dister/types";
import type { Token } from "@dister/types/internal";
import { expect, onTestFinished, test } from "vitest";
import { MemberAuthorizer } from "./authorizer.ts";
import { newToken, ROOT_TOKEN } from "./token-secret.ts";

/** An authorizer on a real state machine that has a root token. */
async function secured() {
  const state = await openStore({ path: ":memory:", logger: NO_LOGGER });
  onTestFinished(() => state.close());
  const write = (command: Command) => {
    const index = state.applied().index + 1;
    const payload = encodeCommand({ requestId: `r${index}`, timeMs: 0, wallMs: 0, command });
    return state.apply([{ index, term: 1, r: 0, kind: ENTRY_KIND.command, payload }]);
  };
  const add = async (settings: Partial<Token> = {}) => {
    const { token, secret } = newToken({ bytes: randomBytes }, { ...ROOT_TOKEN, ...settings });
    await write({ type: "tokenAdd", token, isFirst: false });
    return { id: token.id, secret };
  };
  const parts = { state, clock: { wallMs: () => 0 }, readBarrier: async () => {}, hasOldRules: () => false };
  return { authorizer: new MemberAuthorizer(parts), write, add, root: await add() };
}

test("a cached policy outlasts a further token, but not the revocation of its own", async () => {
  const { authorizer, write, add, root } = await secured();
  const policy = authorizer.authorize(root.secret, []);
  const other = await add();
  expect(authorizer.authorize(other.secret, []).token?.id).toBe(other.id);
  expect(authorizer.authorize(root.secret, [])).toBe(policy);
  await write({ type: "tokenDelete", ids: [root.id] });
  expect(() => authorizer.authorize(root.secret, [])).toThrow("was revoked");
});

test("a deleted invitation is refused, although its deletion leaves the cached policies", async () => {
  const { authorizer, write, add, root } = await secured();
  const invitation = await add({ rules: [], node: { role: ROLE.client, joinedMs: 0 } });
  const policy = authorizer.authorize(root.secret, []);
  authorizer.authorize(invitation.secret, []);
  await write({ type: "tokenDelete", ids: [invitation.id] });
  expect(() => authorizer.authorize(invitation.secret, [])).toThrow("was revoked");
  expect(authorizer.authorize(root.secret, [])).toBe(policy);
});
