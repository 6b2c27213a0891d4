// `dister role set` and `dister role add`. Both write under the condition that the role is still as they have read it.

import type { Client, WriteOptions, WriteResult } from "@dister/client";
import { withoutField } from "@dister/client/internal";
import { isExact, withoutStar } from "@dister/model/access";
import { type AccessRole, NO_REVISION, type Rule } from "@dister/types/internal";
import type { Connection } from "../session/connection.ts";
import {
  assertNothingOmitted,
  changedMeanwhile,
  goneItems,
  isChangedMeanwhile,
  replaced,
} from "../session/replacement.ts";
import type { Session } from "../session/session.ts";
import { done, type Reply } from "../terminal/output.ts";
import { quotaTexts } from "./quotas.ts";
import { ruleNotes, withNotes } from "./rule-notes.ts";

/** @throws CommandError if the role has a quota that the options leave out. */
export async function setRole(
  { client, write }: Connection,
  { force, ...role }: AccessRole & { readonly force?: boolean },
  session: Session,
): Promise<Reply> {
  const old = await roleNamed(client, role.name);
  const oldQuota = quotaTexts(old ?? {});
  const isOmitted = role.quota === undefined && oldQuota.length > 0;
  const omissions = isOmitted ? [{ what: "quota", keep: { quota: oldQuota.join(",") } }] : [];
  if (!force) assertNothingOmitted({ record: `the role ${role.name}`, omissions }, session);
  const result = await replaceRole(client, { old, role }, write).catch(changedMeanwhile);
  const stored = await storedRules(client, role);
  const reply = replaced(result, [
    ...goneItems("rule", old?.rules ?? [], stored),
    ...goneItems("quota of", Object.keys(old?.quota ?? {}), Object.keys(role.quota ?? {})),
  ]);
  return withNotes(reply, await ruleNotes(client, { given: role.rules, stored }));
}

/** Adds rules to a role, or creates it. An attempt fails only because another writer has succeeded. */
export async function addRules({ client, write }: Connection, given: AccessRole): Promise<Reply> {
  for (let options = write; ; options = { ...write, requestId: undefined }) {
    const old = await roleNamed(client, given.name);
    const added = given.rules.filter((rule) => !old?.rules.some((one) => isSameRule(one, rule)));
    const role = { ...old, name: given.name, rules: [...(old?.rules ?? []), ...added] };
    const result = await replaceRole(client, { old, role }, options).catch((error: unknown) => {
      if (!isChangedMeanwhile(error)) throw error;
    });
    if (result === undefined) continue;
    return withNotes(done(result), await ruleNotes(client, { given: added, stored: await storedRules(client, role) }));
  }
}

async function roleNamed(client: Client, name: string): Promise<AccessRole | undefined> {
  const roles = await client.roles
    .list({ revisions: true })
    .catch(withoutField("revisions", () => client.roles.list()));
  return roles.find((role) => role.name === name);
}

function replaceRole(
  client: Client,
  { old, role }: { readonly old: AccessRole | undefined; readonly role: AccessRole },
  options: WriteOptions,
): Promise<WriteResult> {
  const set = (more?: Pick<AccessRole, "revision">) => client.roles.set({ ...role, ...more }, options);
  return set({ revision: old?.revision ?? NO_REVISION }).catch(withoutField("revision", set));
}

/** The rules of a role as the cluster shows them. The new rules may have taken the right to list roles from this very token. */
async function storedRules(client: Client, { name, rules }: AccessRole): Promise<readonly Rule[]> {
  const roles = await client.roles.list().catch(() => []);
  return roles.find((role) => role.name === name)?.rules ?? rules;
}

function isSameRule(a: Rule, b: Rule): boolean {
  return isExact(a) === isExact(b) && withoutStar(a) === withoutStar(b);
}
