import { stat } from "node:fs/promises";
import type { Client, Condition, KvRecord, Operation } from "@dister/client";
import { withoutField } from "@dister/client/internal";
import { isReservedKey } from "@dister/model/keys";
import { countText } from "@dister/model/text";
import { LIMITS } from "@dister/types";
import { conflict } from "@dister/types/internal";
import { repeatable } from "../session/repeatable.ts";
import type { Session } from "../session/session.ts";
import { confirm } from "../terminal/confirm.ts";
import { EXIT } from "../terminal/exit-code.ts";
import { CommandError } from "../terminal/failure.ts";
import type { Io } from "../terminal/io.ts";
import type { Reply } from "../terminal/output.ts";
import { Progress } from "../terminal/progress.ts";
import { printable } from "../terminal/table.ts";
import { differenceText, isSameValue, shownDifference } from "./difference.ts";
import type { ShowFlag } from "./hidden.ts";
import { assertDirectoryPrefix, readDirectory } from "./key-directory.ts";
import { readLines } from "./key-lines.ts";
import { encoded, type ImportedKey, invalidInput } from "./value.ts";

export interface ImportOptions extends ShowFlag {
  /** A directory, a file of JSON lines, or `-` for standard input. */
  readonly path: string;
  readonly prefix?: string;
  readonly prune?: boolean;
  readonly dryRun?: boolean;
  readonly check?: boolean;
  readonly force?: boolean;
  readonly yes?: boolean;
  readonly message?: string;
}

interface Change {
  readonly type: "added" | "changed" | "removed";
  readonly key: string;
  readonly before?: KvRecord;
  readonly after?: ImportedKey;
}

interface Plan {
  /** The changes in the order of writing. Removals come last, so that an interrupted import does not lose a renamed key. */
  readonly changes: readonly Change[];
  readonly unchanged: readonly Condition[];
}

interface Batch {
  readonly compare: Condition[];
  readonly then: Operation[];
}

/**
 * The maximum size of the changes in one transaction, which leaves room for comparing unchanged keys. A larger change is written
 * alone.
 */
const BATCH_BYTES = LIMITS.httpBodyBytesMax - LIMITS.txnOperationsMax * (LIMITS.keyBytesMax + 100);
/** The maximum size of a single change, which leaves room for the rest of the request. */
const CHANGE_BYTES_MAX = LIMITS.httpBodyBytesMax - 1024;
/** The changes are printed in pieces of about this length, because each write is a system call. */
const PRINTED_CHARS = 65_536;

/**
 * Shows how the cluster differs from a directory or an export, and writes that difference. Repeating an import is safe.
 * @throws DisterError `DISTER_ERR_INVALID` before anything is written; `DISTER_ERR_CONFLICT` if someone else writes a key
 * meanwhile.
 */
export async function importKeys(client: Client, options: ImportOptions, session: Session): Promise<Reply> {
  const { io, json } = session;
  const { changes, unchanged } = await planImport(client, await readSource(options, io), options);
  const batches = batchesOf({ changes, unchanged }, options);
  if (!json) printChanges(changes, options, io);

  const keys = (type: Change["type"]) => changes.filter((change) => change.type === type).map(({ key }) => key);
  const added = keys("added");
  const changed = keys("changed");
  const removed = keys("removed");
  const differences =
    json && options.showValues
      ? changes.map(({ key, before, after }) => differenceText(key, before?.value, after?.value))
      : undefined;
  const data = { added, changed, removed, differences, unchanged: unchanged.length, transactions: batches.length };
  const counts = `${added.length} added, ${changed.length} changed, ${removed.length} removed, ${unchanged.length} unchanged`;
  const summary = batches.length > 1 ? `${counts}; not atomic: ${batches.length} transactions` : counts;
  const dryRun = { data, text: `dry run: ${summary}` };
  if (options.check) return { ...dryRun, exitCode: changes.length > 0 ? EXIT.conflict : EXIT.done };

  const existing = removed.length + changed.length + unchanged.length;
  if (removed.length > existing / 2 && !options.force) {
    const problem = `--prune would remove ${removed.length} of ${countText(existing, "key")}, no changes made`;
    throw new CommandError(
      "DISTER_ERR_INVALID",
      `${problem}; check the path and the prefix, or add --force`,
      EXIT.failed,
    );
  }
  if (options.dryRun) return dryRun;
  if (!options.yes && changes.length > added.length) await confirm(`${summary}. Write this?`, io);
  await writeBatches(client, batches, io);
  return { data, text: summary };
}

async function readSource({ path, prefix = "", prune }: ImportOptions, io: Io): Promise<Map<string, ImportedKey>> {
  const isDirectory = path !== "-" && (await stat(path).catch(() => undefined))?.isDirectory() === true;
  if (prune || (isDirectory && prefix !== "")) assertDirectoryPrefix(prefix);
  const source = new Map<string, ImportedKey>();
  let skipped = 0;
  for await (const item of isDirectory ? readDirectory(path, prefix) : readLines(path, io.stdin)) {
    if (!item.key.startsWith(prefix)) {
      skipped++;
      continue;
    }
    if (isReservedKey(item.key))
      throw invalidInput(
        "key",
        item.key,
        "a name that deploys do not use",
        `cannot import ${item.key}, because deploys use that prefix`,
      );
    const first = source.get(item.key);
    if (first !== undefined) {
      const place = item.line === undefined ? "" : `, in lines ${first.line} and ${item.line}`;
      const message = `the key ${item.key} is set twice${place}. Remove one of them`;
      throw invalidInput("key", item.key, "each key once", message);
    }
    source.set(item.key, item);
  }
  // An empty source is what a failed program leaves in a pipe.
  if (source.size === 0 && (prune || skipped === 0)) {
    const effect = prune ? "--prune would remove all of them" : "nothing was imported";
    const message = `${path === "-" ? "standard input" : path} contains no keys, so ${effect}. Check the path and the prefix`;
    throw invalidInput("source", `no keys in ${path}`, "at least one key", message);
  }
  if (skipped > 0 && source.size === 0) {
    const message = `none of the ${countText(skipped, "key")} in the export starts with ${prefix}. With an export, --prefix selects keys, and does not rename them`;
    throw invalidInput("prefix", prefix, "a prefix of keys in the export", message);
  }
  return source;
}

async function planImport(
  client: Client,
  source: Map<string, ImportedKey>,
  { prefix = "", prune }: Pick<ImportOptions, "prefix" | "prune">,
): Promise<Plan> {
  const missing = new Map(source);
  const changed: Change[] = [];
  const removed: Change[] = [];
  const unchanged: Condition[] = [];
  // List only the common prefix of the imported keys, because the token may have no right to read other keys.
  const records = client.kv.list(prune ? prefix : [...source.keys()].reduce(commonPrefix));
  for await (const before of records) {
    const { key, value, flags = "0", modifyIndex, lease } = before;
    const after = source.get(key);
    missing.delete(key);
    if (after === undefined) {
      if (prune && lease === undefined && !isReservedKey(key)) removed.push({ type: "removed", key, before });
    } else if (isSameValue(value, after.value) && (after.flags ?? flags) === flags)
      unchanged.push({ key, modifyIndex });
    else changed.push({ type: "changed", key, before, after });
  }
  const added = Array.from(missing, ([key, after]): Change => ({ type: "added", key, after }));
  return { changes: [...added, ...changed, ...removed], unchanged };
}

function commonPrefix(prefix: string, key: string): string {
  let common = prefix;
  while (!key.startsWith(common) || !common.isWellFormed()) common = common.slice(0, -1);
  return common;
}

function printChanges(changes: readonly Change[], flag: ShowFlag, io: Io): void {
  let text = "";
  for (const change of changes) {
    text += changeText(change, flag, io);
    if (text.length < PRINTED_CHARS && change !== changes.at(-1)) continue;
    io.stdout.write(text);
    text = "";
  }
}

function changeText({ type, key, before, after }: Change, { showValues }: ShowFlag, { stdout, env }: Io): string {
  const difference = before && after && shownDifference({ key, showValues }, [before.value, after.value], stdout, env);
  return `${type} ${printable(key)}\n${difference ? `${difference}\n` : ""}`;
}

function writeBatch(client: Client, batch: Batch) {
  const plain = (operation: Operation): Operation => {
    if (operation.op !== "put") return operation;
    const { keep: _keep, ...put } = operation;
    return put;
  };
  return client.txn(batch).catch(withoutField("keep", () => client.txn({ ...batch, then: batch.then.map(plain) })));
}

function batchesOf({ changes, unchanged }: Plan, { message }: Pick<ImportOptions, "message">): Batch[] {
  const batches: Batch[] = [];
  let batchBytes = Number.POSITIVE_INFINITY;
  for (const { key, before, after } of changes) {
    const condition = { key, modifyIndex: before?.modifyIndex ?? 0 };
    const flags = after?.flags ?? before?.flags ?? "0";
    const keep = (before?.lease ?? before?.lockIndex) !== undefined;
    const operation: Operation = after
      ? {
          op: "put",
          key,
          value: after.value,
          message,
          ...((flags !== "0" || keep) && { flags }),
          ...(keep && { keep }),
        }
      : { op: "delete", key };
    const bytes = Buffer.byteLength(JSON.stringify([condition, "value" in operation ? encoded(operation) : operation]));
    if (bytes > CHANGE_BYTES_MAX)
      throw invalidInput(`value of ${key}`, `${bytes} bytes of JSON`, `at most ${CHANGE_BYTES_MAX}`);
    batchBytes += bytes;
    if (batchBytes > BATCH_BYTES || batches.at(-1)!.then.length === LIMITS.txnOperationsMax) {
      batches.push({ compare: [], then: [] });
      batchBytes = bytes;
    }
    batches.at(-1)!.compare.push(condition);
    batches.at(-1)!.then.push(operation);
  }
  if (batches.length === 1 && batchBytes <= BATCH_BYTES) {
    batches[0]!.compare.push(...unchanged.slice(0, LIMITS.txnOperationsMax - changes.length));
  }
  return batches;
}

async function writeBatches(client: Client, batches: readonly Batch[], io: Io): Promise<void> {
  const progress = new Progress(io);
  const total = countText(
    batches.reduce((sum, { then }) => sum + then.length, 0),
    "change",
  );
  let written = 0;
  try {
    for (const batch of batches) {
      const { succeeded } = await repeatable(writeBatch(client, batch));
      const reason = "a key was changed during the import; repeat the import to see the new difference";
      if (!succeeded) throw conflict("ifModifyIndex", reason);
      written += batch.then.length;
      progress.show(`wrote ${written} of ${total}`);
    }
  } catch (error) {
    progress.end();
    if (written > 0) io.stderr.write(`wrote ${written} of ${total}; repeat the import to continue\n`);
    throw error;
  }
  progress.end();
}
