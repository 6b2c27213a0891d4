// `dister keypair` creates, copies, rotates, and purges the private keys that decrypt sealed (encrypted) environment variables.

import { rmSync } from "node:fs";
import type { Client } from "@dister/client";
import { publishedKeys } from "@dister/deploy";
import { readApplication } from "@dister/deploy/internal/browser";
import { parseSealed, publicKeyKey } from "@dister/model/environment";
import { commandLine } from "@dister/model/text";
import {
  createPrivateKey,
  keyDirectories,
  keyFiles,
  keyIdOf,
  publicKeyOf,
  SYSTEM_KEY_DIRECTORY,
} from "@dister/secrets";
import { onDisk } from "@dister/types/internal/files";
import type { Command } from "commander";
import { filled } from "../../session/arguments.ts";
import { examples } from "../../session/help.ts";
import { repeatable } from "../../session/repeatable.ts";
import type { Session } from "../../session/session.ts";
import { refused } from "../../terminal/failure.ts";
import type { Io } from "../../terminal/io.ts";
import type { Reply } from "../../terminal/output.ts";
import { printable } from "../../terminal/table.ts";
import { keyLine, readKeyLine, storeKey } from "../access/key-line.ts";
import { refuseRequestId } from "../changes/commands.ts";

/** A key pair that gets a new key. */
interface Addition extends Awaited<ReturnType<typeof publishedKeys>> {
  readonly keypair: string;
  /** The last line of the output, which tells the user the next step. */
  readonly next: string;
}

export function addKeypair(program: Command, session: Session): void {
  const { io } = session;
  const keypair = program
    .command("keypair")
    .description("Manage the keys that seal and open the passwords of a service");
  const add = (name: string, description: string, work: (client: Client, service: string, io: Io) => Promise<Reply>) =>
    keypair
      .command(name)
      .description(description)
      .addArgument(filled("<service>"))
      .addHelpText("after", examples(`dister keypair ${name} shop`))
      .action((service: string) => session.read(({ client }) => work(client, service, io)));
  add("create", "Store a new private key on this machine, and its public key in the cluster", create);
  add("rotate", "Replace the key pair; the old private keys stay, for values that are already sealed", rotate).hook(
    "preAction",
    refuseRequestId,
  );
  add("purge", "Remove the private keys from this machine that no current value needs", purge);
  keypair
    .command("export")
    .description("Print the private keys as one line, for another machine or a safe place")
    .argument("<service...>")
    .addHelpText("after", examples("dister keypair export shop | ssh root@vm2 dister keypair import"))
    .action(async (services: string[]) => {
      const line = await keyLine(services, io.env);
      session.show({ data: line, text: line });
    });
  keypair
    .command("import")
    .description("Store the private keys of a line from standard input; running services need no restart")
    .addHelpText("after", examples("dister keypair import < shop.keys"))
    .action(async () => session.show(await importKeys(io)));
}

/** Creates the first key of a key pair. Changes nothing if this machine already has the current key. */
async function create(client: Client, keypair: string, io: Io): Promise<Reply> {
  const published = await publishedKeys(client, keypair);
  const [keyId] = published.keyIds;
  const next = `Then seal a value with: ${commandLine("env set", keypair, { secret: "NAME" })}`;
  if (keyId === undefined) return await addKey(client, { ...published, keypair, next }, io);
  const file = keyFiles(keypair, keyDirectories(io.env)).find((one) => one.keyId === keyId);
  if (file !== undefined) return { data: file, text: `${keypair} already has the key ${keyId}, in ${file.path}` };
  const remedy = 'Copy it here with "dister keypair export" and "import". If it is lost, use "dister keypair rotate"';
  throw refused(`${keypair} already has the key ${keyId}, but not in ${keyDirectories(io.env)[0]}. ${remedy}`);
}

async function rotate(client: Client, keypair: string, io: Io): Promise<Reply> {
  const published = await publishedKeys(client, keypair);
  if (published.keyIds.length === 0) noKeypair(keypair);
  const next = `Then seal the present values for the new key with: ${commandLine("env reseal", keypair)}`;
  return await addKey(client, { ...published, keypair, next }, io);
}

/**
 * Creates a new key for a key pair. The private key is written to disk before the public key is published, so that no value is
 * ever encrypted for a key that nobody has.
 */
async function addKey(client: Client, { keypair, publicKeys, modifyIndex, next }: Addition, io: Io): Promise<Reply> {
  const secret = await createPrivateKey();
  const publicKey = await publicKeyOf(secret);
  const keyId = keyIdOf(publicKey);
  const path = await storeKey({ keypair, keyId, secret }, keyDirectories(io.env)[0]);
  await keysChanged(io);
  await repeatable(
    client.kv.set(publicKeyKey(keypair), [publicKey, ...publicKeys].join("\n"), { ifModifyIndex: modifyIndex }),
  );
  const lines = [
    `created the key ${keyId} for ${keypair}, in ${path}`,
    "No backup of the cluster contains it. Keep a copy in a safe place, and give it to each machine of the service:",
    `  ${commandLine("keypair export", keypair)} | ssh MACHINE dister keypair import`,
  ];
  return { data: { keypair, keyId, path }, text: [...lines, next].join("\n") };
}

async function importKeys(io: Io): Promise<Reply> {
  const { keys } = await readKeyLine(io);
  if (keys.length === 0) throw refused("the line contains a token, but no private key");
  const paths: string[] = [];
  for (const key of keys) paths.push(await storeKey(key, keyDirectories(io.env)[0]));
  await keysChanged(io);
  return { data: paths, text: paths.map((path) => `wrote ${path}`).join("\n") };
}

/**
 * Removes old private keys from this machine. Only keys that this cluster has replaced are removed, because an unknown key may
 * belong to another cluster. A key is kept if the current version has a value that is sealed for it, or the version of a
 * running rollout has.
 */
async function purge(client: Client, keypair: string, io: Io): Promise<Reply> {
  const files = keyFiles(keypair, keyDirectories(io.env).slice(0, 1));
  const [current = noKeypair(keypair), ...replaced] = (await publishedKeys(client, keypair)).keyIds;
  if (!files.some(({ keyId }) => keyId === current)) {
    throw refused(`the current key ${current} is not in ${keyDirectories(io.env)[0]}. Import it first`);
  }
  const old = files.filter(({ keyId }) => keyId !== current && replaced.includes(keyId));
  const unknown = files.filter(({ keyId }) => keyId !== current && !replaced.includes(keyId));
  const users = new Map<string, string>();
  const { head, trial } = await readApplication(client, keypair);
  for (const [name, value] of [head?.current, trial?.version].flatMap((one) => Object.entries(one?.variables ?? {}))) {
    const keyId = parseSealed(value)?.keyId;
    if (old.some((file) => file.keyId === keyId)) users.set(keyId!, name);
  }
  const unused = old.filter(({ keyId }) => !users.has(keyId));
  for (const { path } of unused) onDisk("remove", path, () => rmSync(path));
  await keysChanged(io);
  const lines = [
    ...unused.map(({ keyId }) => `removed the key ${keyId}; a rollback to values that were sealed for it now fails`),
    ...[...users].map(
      ([keyId, name]) => `kept the key ${keyId}, because ${name} needs it. Run "dister env reseal" first`,
    ),
    ...unknown.map(({ path }) => `kept ${path}, because this cluster does not know that key`),
  ];
  const kept = files.filter((file) => !unused.includes(file));
  const data = { removed: unused.map(({ keyId }) => keyId), kept: kept.map(({ keyId }) => keyId) };
  return { data, text: lines.map(printable).join("\n") || `this machine has no old keys of ${keypair}` };
}

function noKeypair(keypair: string): never {
  const message = `${keypair} has no key pair. Check the name, or run "${commandLine("keypair create", keypair)}"`;
  throw refused(message, "DISTER_ERR_NO_KEYPAIR");
}

async function keysChanged({ env }: Io): Promise<void> {
  if (keyDirectories(env)[0] === SYSTEM_KEY_DIRECTORY)
    await (await import("../units/unit-keys.ts")).updateUnitKeys(env);
}
