// Applies edits to the variables of a version, and seals the secret ones. That needs only the public key, so a pipeline can do it.

import { COMMIT_VARIABLE } from "@dister/model/deploys";
import {
  isSealed,
  publicKeyKey,
  RELEASE_VARIABLE,
  sortedVariables,
  type Variables,
  variableProblem,
} from "@dister/model/environment";
import { commandLine } from "@dister/model/text";
import { keyIdOf, seal } from "@dister/secrets";
import type { DeployClient } from "../records/application.ts";
import type { Version } from "../records/version.ts";
import { refused } from "../rollout/operation.ts";

/** Changes of the environment variables. */
export interface VariableEdits {
  /** New values by name. `undefined` removes a variable. */
  readonly variables?: Readonly<Record<string, string | undefined>> | undefined;
  /** The names among `variables` whose values are stored sealed. A variable that was sealed before stays sealed anyway. */
  readonly secret?: readonly string[] | undefined;
  /** Removes the variables that `variables` does not name. */
  readonly prune?: boolean | undefined;
}

/** Shorter secrets are not searched for in the other variables, because they would occur there by chance. */
const COPY_CHARS_MIN = 6;

/** Returns the public keys that this cluster has had for a service, and their ids, the current key first. */
export async function publishedKeys(client: DeployClient, service: string) {
  const { value = "", modifyIndex = 0 } = (await client.kv.record(publicKeyKey(service))) ?? {};
  const publicKeys = String(value).split(/\s+/).filter(Boolean);
  return { publicKeys, keyIds: publicKeys.map(keyIdOf), modifyIndex };
}

/** @throws DisterError `DISTER_ERR_INVALID`, which never quotes a value. */
export function checkEdits({ variables = {}, secret = [] }: VariableEdits): void {
  for (const [name, value] of Object.entries(variables)) {
    if (name === RELEASE_VARIABLE || name === COMMIT_VARIABLE)
      throw refused(`${name} names the release, and only a deploy changes it`);
    const problem = variableProblem(name, value);
    if (problem !== undefined) throw refused(problem);
  }
  const missing = secret.filter((name) => !Object.hasOwn(variables, name));
  if (missing.length > 0) throw refused(`${missing.join(", ")} should be sealed, but is not among the new values`);
}

/**
 * Returns the variables after the edits, and what the user should know about them.
 * @param versions - the stored versions, the current one first.
 * @throws DisterError `DISTER_ERR_NO_KEYPAIR`; `DISTER_ERR_INVALID` if a new secret also occurs in a plain value.
 */
export async function editedVariables(
  { client, service }: { readonly client: DeployClient; readonly service: string },
  versions: readonly Version[],
  edits: VariableEdits,
): Promise<{ variables: Variables; warnings: string[] }> {
  const before = versions[0]?.variables ?? {};
  const next = new Map(edits.prune ? [] : Object.entries(before));
  for (const [name, value] of Object.entries(edits.variables ?? {})) {
    if (value === undefined) next.delete(name);
    else next.set(name, value);
  }
  const secrets = secretsAmong(edits, versions);
  if (secrets.size > 0) {
    const [publicKey] = (await publishedKeys(client, service)).publicKeys;
    if (publicKey === undefined)
      throw refused(
        `${service} has no key pair. Run "${commandLine("keypair create", service)}" on a machine of the service`,
        "DISTER_ERR_NO_KEYPAIR",
      );
    for (const [name, value] of secrets) next.set(name, await seal({ service, name, value }, publicKey));
  }
  const variables = sortedVariables(next);
  const missing = Object.entries(edits.variables ?? {})
    .filter(([name, value]) => value === undefined && !Object.hasOwn(before, name))
    .map(([name]) => `${service} has no variable ${name} to remove`);
  return { variables, warnings: [...missing, ...secretWarnings(secrets, { before, variables })] };
}

/** @throws DisterError `DISTER_ERR_INVALID` if a new secret also occurs in a plain value. */
function secretWarnings(
  secrets: ReadonlyMap<string, string>,
  { before, variables }: Record<"before" | "variables", Variables>,
): string[] {
  const warnings: string[] = [];
  for (const [name, secret] of secrets) {
    const copy = plainCopyOf(secret, variables);
    const wasPlain = before[name] === secret || plainCopyOf(secret, before) !== undefined;
    const advice = `the value of ${name} also occurs in ${copy}, which is not sealed. Seal or remove that too`;
    if (copy !== undefined && !wasPlain) throw refused(`${advice}; nothing was changed`);
    if (copy !== undefined) warnings.push(advice);
    if (wasPlain) warnings.push(`${name} was stored as plain text, and may be in backups. Change that password`);
  }
  return warnings;
}

/**
 * Returns the edits whose values must be sealed: the named ones, and those that have been sealed at any time since they were
 * added. An import that forgets a name therefore stores no password as plain text, not even after a rollback to a plain value.
 */
function secretsAmong(
  { variables = {}, secret = [] }: VariableEdits,
  versions: readonly Version[],
): Map<string, string> {
  const secrets = new Map<string, string>();
  for (const [name, value] of Object.entries(variables)) {
    const newestNotPlain = versions.find(
      (one) => !Object.hasOwn(one.variables, name) || isSealed(one.variables[name]!),
    );
    const isSecret = secret.includes(name) || Object.hasOwn(newestNotPlain?.variables ?? {}, name);
    if (isSecret && value !== undefined && !isSealed(value)) secrets.set(name, value);
  }
  return secrets;
}

/** Returns the name of a variable that contains a secret as plain text. */
function plainCopyOf(secret: string, variables: Variables): string | undefined {
  if (secret.length < COPY_CHARS_MIN) return undefined;
  const spellings = [secret, encodeURIComponent(secret.toWellFormed())];
  return Object.keys(variables).find((name) => spellings.some((spelling) => variables[name]!.includes(spelling)));
}
