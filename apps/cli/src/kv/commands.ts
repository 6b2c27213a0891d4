import { sep } from "node:path";
import type { Value, WriteOptions } from "@dister/client";
import { LIMITS } from "@dister/types";
import { Argument, type Command, InvalidArgumentError, Option } from "commander";
import { durationOption, filled, readInteger, readNonEmpty, readPath } from "../session/arguments.ts";
import { examples } from "../session/help.ts";
import type { Session } from "../session/session.ts";
import type { Io } from "../terminal/io.ts";
import { type DeletePrefixOptions, deletePrefix } from "./delete-prefix.ts";
import { type EditOptions, editKey } from "./edit.ts";
import { exportToDirectory, exportToFile, printExport } from "./export.ts";
import { SHOW_VALUES, type ShowFlag } from "./hidden.ts";
import { rollBack, showDifference, showHistory } from "./history.ts";
import type { ImportOptions } from "./import.ts";
import {
  deleteKeys,
  getRecord,
  getValue,
  type ListOptions,
  listPairs,
  printPairs,
  setValue,
  writeRawValue,
} from "./kv.ts";
import { PURGE, purgeAfter, purgeKeys } from "./purge.ts";
import { listSubscribers } from "./subscribers.ts";
import { readValue } from "./value.ts";

/** Adds `kv` and `txn`. */
export function addKv(program: Command, session: Session): void {
  const kv = program.command("kv").description("Read and write keys");
  addGet(kv, session);
  addPut(kv, session);
  addEdit(kv, session);
  addIncrement(kv, session);
  addRemove(kv, session);
  addList(kv, session);
  addHistory(kv, session);
  addTransfer(kv, session);
  addTxn(program, session);
}

function addGet(kv: Command, session: Session): void {
  kv.command("get")
    .description("Print the value of a key")
    .addArgument(filled("<key>"))
    .option("--meta", "Print the value with its version, indexes, and lease as JSON")
    .addOption(new Option("--raw", "Print exactly the bytes of the value").conflicts("meta"))
    .addOption(new Option("--subscribers", "List the subscribers that watch the key").conflicts(["meta", "raw"]))
    .addHelpText("after", examples("dister kv get color", "dister kv get --raw logo > logo.png"))
    .action((key: string, { meta, raw, subscribers }: { meta?: boolean; raw?: boolean; subscribers?: boolean }) => {
      if (subscribers === true) return session.read(({ client }) => listSubscribers(client, { key }));
      if (raw !== true) return session.read(({ client }) => (meta === true ? getRecord : getValue)(client, key));
      assertNoJson(session, "--raw");
      return session.run(({ client }) => writeRawValue(client, key, session.io));
    });
}

export interface MessageFlag {
  readonly message?: string;
}

/** Returns `-m, --message` of the commands that write values. */
export function messageOption(): Option {
  return new Option("-m, --message <text>", "Why the value is written, as shown by kv history").argParser((text) => {
    if (Buffer.byteLength(text) <= LIMITS.keyMessageBytesMax) return text;
    throw new InvalidArgumentError(`Expected at most ${LIMITS.keyMessageBytesMax} bytes.`);
  });
}

function modifyIndexOption(): Option {
  return new Option(
    "--if-modify-index <n>",
    "Only if the key still has this modifyIndex, as shown by kv get --meta or kv put --json",
  ).argParser((text) => readInteger(text, 0, Number.MAX_SAFE_INTEGER));
}

interface IndexFlag {
  readonly ifModifyIndex?: number;
}

interface PutFlags extends MessageFlag, IndexFlag {
  readonly file?: string;
  readonly ttl?: number;
  readonly ifAbsent?: boolean;
  readonly fence?: string;
}

function addPut(kv: Command, session: Session): void {
  const { leaseTtlMsMin, leaseTtlMsMax } = LIMITS;
  kv.command("put")
    .alias("set")
    .description("Set a key")
    .addArgument(filled("<key>"))
    .argument(
      "[value]",
      "Value, @FILE to read a file, or - for standard input. Double a leading @ that is part of the value, and put -- before a value with a leading dash",
    )
    .option("--file <path>", "Read the value from a file; the same as @FILE")
    .addOption(durationOption("--ttl", "Delete the key after this time, from 1s to 1d", leaseTtlMsMin, leaseTtlMsMax))
    .addOption(modifyIndexOption())
    .addOption(new Option("--if-absent", "Only if the key does not exist").conflicts("ifModifyIndex"))
    .option("--fence <lock:token>", "Only while this lock is held with this fencing token")
    .addOption(messageOption())
    .addHelpText(
      "after",
      examples(
        "dister kv put color blue",
        "dister kv put logo @logo.png -m 'new logo'",
        "dister kv put handle @@alice",
        "date | dister kv put started - --if-absent",
        'dister kv put report done --fence "$DISTER_LOCK_FENCE"',
      ),
    )
    .action((key: string, argument: string | undefined, { file, ttl, ...conditions }: PutFlags) => {
      if ((argument === undefined) === (file === undefined)) {
        throw new InvalidArgumentError(
          `${file === undefined ? "the value is missing. Give a value, or --file" : "give either a value or --file, not both"}`,
        );
      }
      return session.write(async ({ client, write }) => {
        noteTyping(file ?? argument?.replace(/^@/, ""), session.io);
        const value = await (file === undefined ? valueOfArgument(argument!, session.io) : readValue(file, session.io));
        if (value.length === 0 && argument !== "")
          session.io.stderr.write("warning: the input is empty, so the value will be empty\n");
        const options = { ...write, ...conditions, ...(ttl === undefined ? {} : { ttlMs: ttl }) };
        return setValue(client, { key, value, ...options });
      });
    });
}

/** Returns the text of the argument, or the contents of the file or standard input that the argument names. */
async function valueOfArgument(argument: string, io: Io): Promise<Value> {
  if (argument.startsWith("@@")) return argument.slice(1);
  if (argument.startsWith("@")) return readValue(argument.slice(1), io);
  return argument === "-" ? readValue("-", io) : argument;
}

function addIncrement(kv: Command, session: Session): void {
  const readStep = (text: string): number => {
    if (/^-?\d{1,15}$/.test(text)) return Number(text);
    throw new InvalidArgumentError("Expected an integer with at most 15 digits.");
  };
  kv.command("incr")
    .description("Add to the integer in a key atomically, and print the sum; a missing key counts as 0")
    .addArgument(filled("<key>"))
    .addArgument(new Argument("[by]", "Integer to add, also a negative one").argParser(readStep).default(1))
    .addHelpText("after", examples("dister kv incr builds", "dister kv incr stock -5"))
    .action((key: string, by: number) =>
      session.write(async ({ client, write }) => {
        const data = await client.kv.increment(key, by, write);
        return { data, text: String(data.value) };
      }),
    );
}

type RemoveFlags = Partial<DeletePrefixOptions> & IndexFlag & { readonly purge?: boolean };

function addRemove(kv: Command, session: Session): void {
  kv.command("rm")
    .alias("del")
    .description("Delete keys atomically; missing keys are ignored")
    .argument("[key...]")
    .addOption(new Option("--prefix <prefix>", "Delete all keys with this prefix, in batches").argParser(readNonEmpty))
    .option("--yes", "With --prefix: do not ask for confirmation (dister asks only in a terminal)")
    .addOption(new Option(...PURGE).conflicts("prefix"))
    .addOption(modifyIndexOption().conflicts("prefix"))
    .addHelpText("after", examples("dister kv rm color size", "dister kv rm --prefix cache/ --yes"))
    .action((keys: string[], { prefix, yes, purge, ifModifyIndex }: RemoveFlags) => {
      if ((keys.length === 0) === (prefix === undefined)) {
        throw new InvalidArgumentError(
          `${keys.length === 0 ? "nothing to delete. Name the keys, or use --prefix" : "give either keys or --prefix, not both"}`,
        );
      }
      if (prefix === undefined) {
        return session.write(async (connection) => {
          const reply = await deleteKeys(connection, keys, ifModifyIndex);
          return purge ? purgeAfter(reply, connection.client, keys, session.io) : reply;
        });
      }
      return session.write(async ({ client, write }) => {
        assertNoRequestId(write);
        return deletePrefix(client, { prefix, yes: yes === true }, session.io);
      });
    });
  kv.command("purge")
    .description("Erase the earlier versions of keys, also of deleted keys; the current values stay")
    .argument("<key...>")
    .addHelpText("after", examples("dister kv purge db/password"))
    .action((keys: string[]) => session.write(({ client, write }) => purgeKeys(client, keys, write)));
}

function addList(kv: Command, session: Session): void {
  kv.command("ls")
    .description("List keys and values")
    .argument("[prefix]", "Only keys with this prefix", "")
    .option("--keys", "Print only the keys, one per line")
    .option(...SHOW_VALUES)
    .addHelpText("after", examples("dister kv ls app/", "dister kv ls --keys | wc -l"))
    .action((prefix: string, flags: Omit<ListOptions, "prefix">) =>
      session.json
        ? session.read(({ client }) => listPairs(client, { prefix, ...flags }))
        : session.run(({ client }) => printPairs(client, { prefix, ...flags }, session.io)),
    );
}

function addHistory(kv: Command, session: Session): void {
  const index = (): Argument =>
    new Argument("[index]", "An INDEX that kv history lists (default: the previous value)").argParser((text) =>
      readInteger(text, 1, Number.MAX_SAFE_INTEGER),
    );
  kv.command("history")
    .description("List the versions of a key with time, author, and message; works for deleted keys too")
    .addArgument(filled("<key>"))
    .option(...SHOW_VALUES)
    .addHelpText("after", examples("dister kv history app/config"))
    .action((key: string, flag: ShowFlag) => session.read(({ client }) => showHistory(client, key, flag)));
  kv.command("diff")
    .description("Print the changes from an earlier value to the current one")
    .addArgument(filled("<key>"))
    .addArgument(index())
    .option(...SHOW_VALUES)
    .addHelpText("after", examples("dister kv diff app/config", "dister kv diff app/config 4821"))
    .action((key: string, at: number | undefined, flag: ShowFlag) =>
      session.read(({ client }) => showDifference(client, { key, index: at, ...flag }, session.io)),
    );
  kv.command("rollback")
    .description("Set a key to an earlier value, unless it has changed in the meantime")
    .addArgument(filled("<key>"))
    .addArgument(index())
    .addOption(messageOption())
    .addHelpText("after", examples("dister kv rollback app/config", "dister kv rollback app/config 4821"))
    .action((key: string, at: number | undefined, flags: MessageFlag) =>
      session.write(({ client, write }) => rollBack(client, { key, index: at, ...write, ...flags })),
    );
}

function addTransfer(kv: Command, session: Session): void {
  kv.command("export")
    .description("Export keys as JSON lines, or as a directory with one file per key")
    .argument("[file]", "New file, new directory if it ends with a slash, or - for standard output", "-")
    .option("--prefix <prefix>", "Only keys with this prefix")
    .option("--force", "Overwrite an existing file")
    .addHelpText("after", examples("dister kv export keys.jsonl", "dister kv export --prefix app/ | gzip > app.gz"))
    .action((file: string, options: { prefix?: string; force?: boolean }) => {
      if (file.endsWith("/") || file.endsWith(sep))
        return session.read((connection) => exportToDirectory(connection, file, options));
      if (file !== "-") return session.read((connection) => exportToFile(connection, { file, ...options }, session.io));
      assertNoJson(session, "kv export without a file");
      return session.run((connection) => printExport(connection, options, session.io));
    });
  kv.command("import")
    .description(
      "Show how a directory or an export differs from the stored keys, and write the changes; safe to repeat",
    )
    .argument(
      "[path]",
      "Directory with one file per key, file from kv export or consul kv export, or - for standard input",
      "-",
    )
    .option("--prefix <prefix>", "Key prefix: put before each path of a directory, or used to filter an export")
    .option("--prune", "Remove keys under the prefix that are not in the source, except keys with a lease")
    .option("--dry-run", "Only show the difference")
    .option("--check", "Only show the difference, and exit with 8 if there is one")
    .option("--force", "Allow --prune to remove more than half of the keys")
    .option("--yes", "Do not ask for confirmation (dister asks only in a terminal)")
    .addOption(messageOption())
    .option(...SHOW_VALUES)
    .addHelpText(
      "after",
      examples("dister kv import config/shop --prefix shop/ --prune --dry-run", "gunzip < app.gz | dister kv import"),
    )
    .action((path: string, options: Omit<ImportOptions, "path">) =>
      session.write(async ({ client, write }) => {
        assertNoRequestId(write);
        noteTyping(path, session.io);
        const { importKeys } = await import("./import.ts");
        return importKeys(client, { path, ...options }, session);
      }),
    );
}

function addEdit(kv: Command, session: Session): void {
  kv.command("edit")
    .description("Change a value in $VISUAL or $EDITOR, unless the key changes in the meantime")
    .addArgument(filled("<key>"))
    .option("--file <path>", "Continue an earlier edit that was kept in this file", readPath)
    .option("--yes", "Do not ask for confirmation, even if the value is no longer valid JSON")
    .addOption(messageOption())
    .option(...SHOW_VALUES)
    .addHelpText("after", examples("dister kv edit shop/limits -m 'larger pool'"))
    .action((key: string, options: Omit<EditOptions, "key">) =>
      session.write(({ client, write }) => {
        assertNoRequestId(write);
        return editKey(client, { key, ...options }, session);
      }),
    );
}

function addTxn(program: Command, session: Session): void {
  program
    .command("txn")
    .description("Run a transaction of the HTTP API; exits with 8 if a comparison is false")
    .argument("[file]", "JSON file, or - for standard input", "-")
    .option(...SHOW_VALUES)
    .addHelpText(
      "after",
      examples(
        "dister txn move.json",
        `echo '{"compare":[{"key":"a","modifyIndex":42}],"then":[{"op":"delete","key":"a"}]}' | dister txn`,
      ),
    )
    .action((path: string, flag: ShowFlag) =>
      session.write(async (connection) => {
        noteTyping(path, session.io);
        const { runTransaction } = await import("./txn.ts");
        return runTransaction(connection, { path, ...flag }, session);
      }),
    );
}

/** Says that a command is waiting for what the user types, which would otherwise look like a hang. */
function noteTyping(path: string | undefined, io: Io): void {
  if (path === "-" && io.stdin.isTTY) io.stderr.write("reading standard input; end it with Ctrl-D\n");
}

/** Rejects `--json` for a command whose output is not a single JSON document. */
function assertNoJson({ json }: Session, what: string): void {
  if (json) throw new InvalidArgumentError(`${what} cannot be combined with --json`);
}

/** Rejects `--request-id` for a command that can send several writes, because a request id identifies a single write. */
function assertNoRequestId({ requestId }: WriteOptions): void {
  if (requestId === undefined) return;
  throw new InvalidArgumentError(
    "--request-id is for a single write, but this command can send several; repeating it is safe",
  );
}
