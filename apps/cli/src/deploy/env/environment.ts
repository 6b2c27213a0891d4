// `dister env`: reads and changes the variables of a service.

import type { Client } from "@dister/client";
import { NO_VERSION, purge, readApplication, type Version, versionText } from "@dister/deploy/internal/browser";
import {
  disputedLines,
  isSealed,
  parseEnvironment,
  parseSealed,
  RELEASE_VARIABLE,
  sortedVariables,
  type Variables,
} from "@dister/model/environment";
import { commandLine, countText, shownWord } from "@dister/model/text";
import { keyDirectories, openVariables } from "@dister/secrets";
import { COPIES_REMAIN } from "../../kv/purge.ts";
import { fileName } from "../../kv/value.ts";
import type { Session } from "../../session/session.ts";
import { ask, notConfirmed } from "../../terminal/confirm.ts";
import { EXIT } from "../../terminal/exit-code.ts";
import { CommandError, refused, usageError } from "../../terminal/failure.ts";
import { type Reply, warn } from "../../terminal/output.ts";
import { printable, simpleTable } from "../../terminal/table.ts";
import { authorOf, type ChangeFlags, runChange } from "../changes/change.ts";
import { readText } from "../project/project.ts";
import { DRY_RUN } from "../text/change-text.ts";
import { likelySecrets, loaderAdvice } from "./dotenv-advice.ts";

/** The options of the commands that change variables. */
export interface EnvRequest extends ChangeFlags {
  readonly service: string;
  /** The names of the variables whose values are to be sealed. */
  readonly secret?: readonly string[];
}

/** Changes variables with a rollout. A variable without a value is removed. */
export async function setVariables(
  client: Client,
  request: EnvRequest & {
    readonly variables: Readonly<Record<string, string | undefined>>;
    prune?: boolean;
  },
  session: Session,
): Promise<Reply> {
  const { service, variables, secret, prune } = request;
  if (request.purge)
    warn(session.io, "--purge erases the variables of all earlier versions, so this change cannot be rolled back");
  const reply = await runChange(client, { service, variables, secret, prune }, request, session);
  if (!request.purge || request.dryRun) return reply;
  // An instance that has not followed does not keep the old values in the cluster.
  if (reply.exitCode && reply.exitCode !== EXIT.notFollowed) {
    warn(session.io, "nothing was purged");
    return reply;
  }
  const purged = await purgeVariables(client, { service }, session).catch((error: unknown) => {
    warn(
      session.io,
      `the change is stored, but the purge failed; repeat it with "${commandLine("env purge", service)}"`,
    );
    throw error;
  });
  return {
    ...reply,
    data: { ...(reply.data as object), ...(purged.data as object) },
    text: `${reply.text}\n${purged.text}`,
  };
}

/** Sets variables from a file. The release stays, whatever the file says. */
export async function importVariables(
  client: Client,
  request: EnvRequest & { readonly file: string; readonly prune?: boolean },
  session: Session,
): Promise<Reply> {
  const text = await readText(request.file, session.io);
  const { variables: all, problem } = parseEnvironment(text);
  if (problem !== undefined) throw usageError(printable(`${request.file}: ${problem}`));
  const disputed = disputedLines(text).map((line) => `  ${line}`);
  if (disputed.length > 0) {
    const title = `The loaders of Node.js, PHP, Ruby, and Python read these lines of ${fileName(request.file)} in different ways:`;
    throw usageError([title, ...disputed, ...loaderAdvice(request.file, request.service)].map(printable).join("\n"));
  }
  const { [RELEASE_VARIABLE]: inFile, ...variables } = all;
  const current = await awaitCurrent(client, request.service, session);
  if (inFile !== undefined && inFile !== current.release) {
    warn(session.io, `${RELEASE_VARIABLE} in the file is ignored; "dister deploy" changes the release`);
  }
  const kept = request.prune ? [] : Object.keys(current.variables).filter((name) => !Object.hasOwn(variables, name));
  if (kept.length > 0) warn(session.io, `${kept.join(", ")}: kept, although not in the file; add --prune to remove`);
  const isExposed = (name: string): boolean =>
    !request.secret?.includes(name) && !isSealed(variables[name]!) && !isSealed(current.variables[name] ?? "");
  const accepted = await offerSealing(client, request, likelySecrets(variables).filter(isExposed), session);
  const secret = [...(request.secret ?? []), ...accepted];
  return await setVariables(client, { ...request, variables, secret }, session);
}

/** Returns the version on which a change builds. An election or an overloaded cluster delays the change, and does not end it. */
async function awaitCurrent(client: Client, service: string, { io }: Session): Promise<Version> {
  const { readForChange } = await import("@dister/deploy");
  const { head } = await readForChange(client, service, { onWait: (reason) => warn(io, reason) });
  return head?.current ?? NO_VERSION;
}

/** Returns the names to seal. With a key pair, these are all of them, unless a user at a terminal declines. */
async function offerSealing(
  client: Client,
  { service, file, dryRun }: EnvRequest & { readonly file: string },
  names: readonly string[],
  { io }: Session,
): Promise<readonly string[]> {
  if (names.length === 0) return [];
  const { publishedKeys } = await import("@dister/deploy");
  const hasKey = (await publishedKeys(client, service)).keyIds.length > 0;
  const fact = `${names.join(", ")} ${names.length === 1 ? "looks like a password" : "look like passwords"}`;
  if (hasKey && io.stdin.isTTY && file !== "-" && !dryRun) {
    const answer = await ask(`${fact}. Seal, so that only the machines of ${service} can read that? [Y/n]`, io);
    if (answer === undefined) throw notConfirmed();
    return /^no?$/.test(answer) ? [] : names;
  }
  const create = `run "${commandLine("keypair create", service)}" on a machine of the service, and import again`;
  const sequel = hasKey
    ? `Sealing that, so that only the machines of ${service} can read it`
    : `To keep that out of the cluster and its backups, ${create}`;
  warn(io, `${fact}. ${sequel}`);
  return hasKey ? names : [];
}

/** Opens the values that are sealed for old keys, and rolls them out sealed for the current key. */
export async function resealVariables(client: Client, request: EnvRequest, session: Session): Promise<Reply> {
  const { publishedKeys } = await import("@dister/deploy");
  const { service } = request;
  const current = await awaitCurrent(client, service, session);
  const [keyId] = (await publishedKeys(client, service)).keyIds;
  if (keyId === undefined && current === NO_VERSION) throw withoutVersion(service);
  if (keyId === undefined)
    throw refused(
      `${service} has no key pair. Run "${commandLine("keypair create", service)}" on a machine of the service`,
      "DISTER_ERR_NO_KEYPAIR",
    );
  if (current === NO_VERSION) throw notFound(`${service} has no stored version yet, so there is nothing to seal again`);
  const old = Object.entries(current.variables).filter(([, value]) => (parseSealed(value)?.keyId ?? keyId) !== keyId);
  const variables = await openVariables(service, Object.fromEntries(old), {
    directories: keyDirectories(session.io.env),
  });
  return await setVariables(client, { ...request, variables, secret: Object.keys(variables) }, session);
}

/** Says which rollbacks will be lost, and then erases the variables of the earlier versions. */
export async function purgeVariables(
  client: Client,
  { service, dryRun }: Pick<EnvRequest, "service" | "dryRun">,
  { io, json }: Session,
): Promise<Reply> {
  const onPlan = (lost: readonly Version[]): void => {
    if (lost.length === 0) return;
    const line = `No rollback will restore the variables of ${lost.map(versionText).join(", ")}. A rollback to their releases keeps working.`;
    io[json ? "stderr" : "stdout"].write(`${printable(line)}\n`);
  };
  const lost = await purge(client, service, { author: authorOf(io), dryRun, onPlan });
  const text = dryRun
    ? DRY_RUN
    : `erased the variables of ${countText(lost.length, "earlier version")}; each machine erases its copies when it sees that\n${COPIES_REMAIN}`;
  return { data: { erased: lost.map(({ number }) => number) }, text };
}

export async function listVariables(client: Client, service: string, { showValues }: ChangeFlags): Promise<Reply> {
  const data = Object.entries(await readVariables(client, service)).map(([name, value]) => ({
    name,
    value: (showValues || name === RELEASE_VARIABLE) && !isSealed(value) ? value : undefined,
    sealedFor: parseSealed(value)?.keyId,
  }));
  const rows = data.map(({ name, sealedFor, value = "(hidden)" }) => [
    name,
    sealedFor ? `(sealed for the key ${sealedFor})` : value || '""',
  ]);
  return { data, text: simpleTable(["NAME", "VALUE"], rows) ?? "no variables" };
}

export async function getVariable(client: Client, service: string, name: string): Promise<Reply> {
  const variables = await readVariables(client, service);
  if (!Object.hasOwn(variables, name)) throw notFound(`${service} has no variable ${name}`);
  if (!isSealed(variables[name]!)) return { data: variables[name], text: variables[name]! };
  throw refused(`${name} is sealed. To see it, run: ${commandLine("exec", service)} -- printenv ${shownWord(name)}`);
}

export async function readCurrent(client: Client, service: string): Promise<Version> {
  const { head, instances } = await readApplication(client, service);
  // An unknown name is an error, so that a command such as a migration cannot run without its variables after a typo.
  if (head === undefined && instances.length === 0) throw withoutVersion(service);
  return head?.current ?? NO_VERSION;
}

/** Returns the variables that `dister run` gives the program, with the sealed values still sealed. */
async function readVariables(client: Client, service: string): Promise<Variables> {
  const { variables, release } = await readCurrent(client, service);
  return sortedVariables(new Map(Object.entries({ ...variables, ...(release && { [RELEASE_VARIABLE]: release }) })));
}

function withoutVersion(service: string): CommandError {
  return notFound(`${service} has no stored version. Check the name`);
}

function notFound(message: string): CommandError {
  return new CommandError("DISTER_ERR_KEY_NOT_FOUND", printable(message), EXIT.notFound);
}
