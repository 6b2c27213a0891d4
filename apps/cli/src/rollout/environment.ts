// `dister env` and `dister deploy`: read and change the variables of a service.

import type { Client, KvRecord, Service, Value } from "@dister/client";
import {
  configReports,
  editEnvironment,
  environmentKey,
  isRolloutKey,
  isSealed,
  layeredVariables,
  parseEnvironment,
  parseSealed,
  RELEASE_VARIABLE,
  type Variables,
} from "@dister/model";
import { keyFolders, keyIdOf, openVariables } from "@dister/secrets";
import { isDisterError } from "@dister/types";
import { purgeAfter } from "../kv/purge.ts";
import { assertNoOldValues, plainCopyOf, publicKeyFor, sealAll, secretsAmong } from "../secrets/sealed-edits.ts";
import type { Session } from "../session/session.ts";
import { EXIT } from "../terminal/exit-code.ts";
import { CommandError, refused } from "../terminal/failure.ts";
import { type Reply, warn } from "../terminal/output.ts";
import { printable, simpleTable } from "../terminal/table.ts";
import { type RolloutFlags, readText, rollOut, variablesIn } from "./rollout.ts";

/** The environment that a command changes: by default `SERVICE/env`. */
export interface EnvironmentName {
  readonly service: string;
  readonly key?: string | undefined;
}

/**
 * Selects the environment variables that a command reads. They are stored in keys of the cluster, such as `shop/env`. `key` lists
 * those keys; without it, the command reads every key from which the instances of `service` get their variables.
 */
export interface LayerNames {
  readonly service: string;
  readonly key?: readonly string[];
}

/** The options that all commands that change variables share. */
export interface ChangeRequest extends EnvironmentName, RolloutFlags {
  /** The names of the environment variables whose values are to be stored encrypted ("sealed"). */
  readonly secret?: readonly string[];
}

/** New values by name. A variable without a value is removed. */
type Edits = ReadonlyMap<string, string | undefined>;

/** Changes variables with a rollout. */
export async function setVariables(
  client: Client,
  request: ChangeRequest & { readonly edits: Edits; readonly isDeploy?: boolean },
  session: Session,
): Promise<Reply> {
  const { key, stored, layers } = await environmentToChange(client, request);
  // Refuse to deploy to an unknown service, so that a pipeline with a mistyped name fails.
  if (request.isDeploy && stored === undefined && layers.length === 0) {
    throw notFound(
      `${request.service} has neither an instance nor an environment. Check the name, or start it with "dister run"`,
    );
  }
  for (const warning of await overrides(client, { key, layers }, request.edits)) warn(session.io, warning);
  return await rollOutEdits(client, { ...request, key, stored }, session);
}

/**
 * Sets a service's environment variables from a file. With `prune`, variables that the file lacks are removed. The variable
 * `RELEASE` is never changed.
 */
export async function importVariables(
  client: Client,
  request: ChangeRequest & { readonly file: string; readonly prune?: boolean },
  session: Session,
): Promise<Reply> {
  const file = await readText(request.file, session.io);
  const edits = new Map(Object.entries(variablesIn(file, request.file)));
  const { key, stored, text, layers } = await environmentToChange(client, request);
  const { [RELEASE_VARIABLE]: release, ...before } = variablesIn(text, key);
  if (release !== undefined && (edits.get(RELEASE_VARIABLE) ?? release) !== release) {
    warn(session.io, `${RELEASE_VARIABLE} in the file is ignored; "dister deploy" changes the release`);
  }
  const kept = request.prune ? [] : Object.keys(before).filter((name) => !edits.has(name));
  if (kept.length > 0) warn(session.io, `${kept.join(", ")}: kept, although not in the file; add --prune to remove`);
  for (const warning of await overrides(client, { key, layers }, edits)) warn(session.io, warning);
  if (release !== undefined) edits.set(RELEASE_VARIABLE, release);
  const base = request.prune || stored === undefined ? file : undefined;
  return await rollOutEdits(client, { ...request, key, stored, edits, base }, session);
}

/** Decrypts the values that are sealed for old keys, seals them for the current key, and rolls out the result. */
export async function resealVariables(client: Client, request: ChangeRequest, session: Session): Promise<Reply> {
  const { key, stored, text } = await environmentToChange(client, request);
  const keyId = keyIdOf(await publicKeyFor(client, key));
  const old = Object.entries(variablesIn(text, key)).filter(
    ([, value]) => (parseSealed(value)?.keyId ?? keyId) !== keyId,
  );
  const opened = await openVariables([key], Object.fromEntries(old), { folders: keyFolders(session.io.env) });
  const edits = await sealAll(client, key, new Map(Object.entries(opened)));
  return await rollOutEdits(client, { ...request, key, stored, edits }, session);
}

/**
 * Seals the secret values, applies the edits, and rolls out the result. `base` is the text to edit; by default, the stored value.
 */
async function rollOutEdits(
  client: Client,
  request: ChangeRequest & { key: string; stored: KvRecord | undefined; edits: Edits; base?: string | undefined },
  session: Session,
): Promise<Reply> {
  const { key, stored, edits, secret: named = [] } = request;
  const before = variablesIn(stored?.value ?? "", key);
  const text = String(stored?.value ?? "");
  const { versions } = await client.kv.history(key);
  const earlier = versions.map(({ value }) => parseEnvironment(value).variables).filter((one) => one !== undefined);
  const secrets = secretsAmong(edits, named, [before, ...earlier]);
  const value = editEnvironment(request.base ?? text, new Map([...edits, ...(await sealAll(client, key, secrets))]));
  for (const [name, secret] of secrets) {
    const copy = plainCopyOf(secret, value, variablesIn(value, key));
    const wasPlain = before[name] === secret || plainCopyOf(secret, text, before) !== undefined;
    const advice = `the value of ${name} also occurs in ${copy}, which is not sealed. Seal or remove that too`;
    if (copy !== undefined && !wasPlain) throw refused(`${advice}; nothing was changed`);
    if (copy !== undefined) warn(session.io, advice);
    if (wasPlain) warn(session.io, `${name} was stored as plain text, and may be in backups. Change that password`);
  }
  assertNoOldValues(value, text, secrets);
  const reply = await rollOut(client, { ...request, value, isEnvironment: true }, session);
  return request.purge && !request.dryRun ? purgeAfter(reply, client, [key], session.io) : reply;
}

export async function listVariables(
  client: Client,
  request: LayerNames & Pick<RolloutFlags, "showValues">,
): Promise<Reply> {
  const { layers, variables } = await readVariables(client, request);
  const data = Object.entries(variables).map(([name, value]) => ({
    name,
    key: layers.findLast((layer) => Object.hasOwn(layer.variables, name))!.key,
    value: (request.showValues || name === RELEASE_VARIABLE) && !isSealed(value) ? value : undefined,
    sealedFor: parseSealed(value)?.keyId,
  }));
  const rows = data.map(({ name, key, sealedFor, value = "(hidden)" }) => [
    name,
    key,
    sealedFor ? `(sealed for the key ${sealedFor})` : value || '""',
  ]);
  return { data, text: simpleTable(["NAME", "KEY", "VALUE"], rows) ?? "no variables" };
}

export async function getVariable(client: Client, request: LayerNames, name: string): Promise<Reply> {
  const { variables } = await readVariables(client, request);
  if (!Object.hasOwn(variables, name)) throw notFound(`${request.service} has no variable ${name}`);
  if (!isSealed(variables[name]!)) return { data: variables[name], text: variables[name]! };
  throw refused(
    `${name} is sealed. Where the private key is, run: dister env exec ${request.service} -- printenv ${name}`,
  );
}

/** Returns the variables that `dister run` gives the program, and the keys that they come from. */
export async function readVariables(client: Client, { service, key: named }: LayerNames) {
  const lists = named ? [named] : layersOf(await client.services.get(service));
  if (lists.length > 1) {
    const choices = lists.map((keys) => keys.map((key) => `--key ${key}`).join(" ")).join('" or "');
    throw refused(`the instances of ${service} read different keys; add "${choices}"`);
  }
  const layers: { key: string; variables: Variables }[] = [];
  for (const key of lists[0] ?? [environmentKey(service)]) {
    const text = await client.kv.get(key);
    // A missing key is normally an error, so that a command such as a migration cannot run without its variables after a typo.
    const mayBeMissing = lists.length > 0 && !named && key === environmentKey(service);
    if (text === undefined && !mayBeMissing) throw notFound(`${service} has no environment: ${key} does not exist`);
    layers.push({ key, variables: variablesIn(text ?? "", key) });
  }
  return { layers, variables: layeredVariables(layers.map(({ variables }) => variables)) };
}

/**
 * Returns the key of the environment to change, with its stored value.
 * @throws CommandError if the instances of the service read only other keys.
 */
export async function environmentToChange(client: Client, { service, key = environmentKey(service) }: EnvironmentName) {
  const found = await client.services.get(service, { consistency: "linearizable" });
  const reports = found?.instances.flatMap(({ meta }) => configReports(meta)) ?? [];
  const followed = new Set(reports.map((report) => report.key).filter((name) => !isRolloutKey(name)));
  if (followed.size > 0 && !followed.has(key)) {
    throw refused(`${service} reads ${[...followed].join(" and ")}, not ${key}; choose the key with --key`);
  }
  const stored = await client.kv.record(key);
  const text: Value = stored?.value ?? "";
  return { key, stored, text, layers: layersOf(found) };
}

/** Returns the different lists of `--env` keys among the instances. Absent instances count only if no other instance exists. */
function layersOf(service: Service | undefined): string[][] {
  const { instances = [] } = service ?? {};
  const present = instances.filter(({ state }) => state !== "absent");
  const lists = (present.length > 0 ? present : instances).map(({ meta }) =>
    configReports(meta).flatMap(({ key }) => (isRolloutKey(key) ? [] : key)),
  );
  return [...new Map(lists.filter((keys) => keys.length > 0).map((keys) => [keys.join(), keys])).values()];
}

/**
 * Returns a warning for each edit that has no effect, because the program gets that variable from another key.
 * @throws CommandError if the edit sets the release.
 */
async function overrides(
  client: Client,
  { key, layers }: { readonly key: string; readonly layers: readonly string[][] },
  edits: Edits,
): Promise<string[]> {
  const warnings: string[] = [];
  const later = layers.flatMap((keys) => keys.slice(keys.indexOf(key) + 1));
  for (const other of new Set(layers.flat().filter((name) => name !== key))) {
    const text = await client.kv.get(other).catch((error: unknown) => {
      if (!isDisterError(error, "DISTER_ERR_DENIED")) throw error;
      if (later.includes(other)) warnings.push(`${other} may override this change; the token cannot read that key`);
    });
    for (const name of Object.keys(variablesIn(text ?? "", other))) {
      if (!edits.has(name) || (edits.get(name) !== undefined && !later.includes(other))) continue;
      const warning = `the program gets ${name} from ${other}; to change it there, add --key ${other}`;
      if (name === RELEASE_VARIABLE && edits.get(name) !== undefined) throw refused(warning);
      warnings.push(warning);
    }
  }
  return warnings;
}

function notFound(message: string): CommandError {
  return new CommandError("DISTER_ERR_KEY_NOT_FOUND", printable(message), EXIT.notFound);
}
