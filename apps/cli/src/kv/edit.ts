import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import type { Client, KvRecord, Value } from "@dister/client";
import { parseJsonFile } from "@dister/model/json";
import { argumentsText, fileProblem } from "@dister/model/text";
import { isDisterError } from "@dister/types";
import { diskError } from "@dister/types/internal/files";
import { repeatable } from "../session/repeatable.ts";
import type { Session } from "../session/session.ts";
import { confirm } from "../terminal/confirm.ts";
import { withoutCredentials } from "../terminal/credentials.ts";
import { EXIT } from "../terminal/exit-code.ts";
import { CommandError, conflictError } from "../terminal/failure.ts";
import type { Io } from "../terminal/io.ts";
import { done, type Reply } from "../terminal/output.ts";
import { printable } from "../terminal/table.ts";
import { isSameValue, shownDifference } from "./difference.ts";
import type { ShowFlag } from "./hidden.ts";
import { readValue } from "./value.ts";

export interface EditOptions extends ShowFlag {
  readonly key: string;
  /** The path of a file with an earlier edit, which is continued. */
  readonly file?: string;
  readonly message?: string;
  readonly yes?: boolean;
}

/**
 * Opens a value in the user's editor, and writes the result unless the key has changed in the meantime. After a failure, the
 * edited file is kept, so that the user can continue.
 */
export async function editKey(client: Client, options: EditOptions, session: Session): Promise<Reply> {
  const { key, file, message } = options;
  const { io } = session;
  const before = await client.kv.record(key);
  const old = before?.value ?? "";
  if (typeof old !== "string")
    throw failed("this key contains binary data, which cannot be edited; use kv get --raw and kv put --file");
  // Edit in a private temporary directory, which also protects any backup files that the editor creates.
  const start = resolve(tmpdir(), "dister-edit-");
  const path = resolve(file ?? join(await mkdtemp(start), fileName(key, old)));
  let isKept = false;
  if (file === undefined) await writeCopy(path, old);
  try {
    // Print the path before the editor starts, so that the user can find the edit even if a signal ends this process.
    io.stderr.write(`editing ${path}\n`);
    await runEditor(path, io);
    const edited = await readValue(path, io);
    // Remove a final newline that the old value did not have, because most editors add one.
    const value = typeof edited === "string" && !old.endsWith("\n") ? edited.replace(/\r?\n$/, "") : edited;
    if (isSameValue(old, value)) return { data: { changed: 0 }, text: "no changes" };
    await review({ before, value }, options, io);
    return await save(client, { before, value }, options, io);
  } catch (error) {
    isKept = !isSameValue(old, await readFile(path).catch(() => old));
    throw error;
  } finally {
    const command = `${io.command} kv edit ${argumentsText(key, { file: path, message })}`;
    if (isKept) io.stderr.write(`Your edit is kept. Continue with:\n  ${command}\n`);
    const directory = dirname(path);
    const isTemporary = directory.startsWith(start) && dirname(directory) === dirname(start);
    if (isTemporary && !isKept) await rm(directory, { recursive: true, force: true });
  }
}

/** Removes an incomplete copy, because continuing with it would cut the value off. */
async function writeCopy(path: string, value: string): Promise<void> {
  try {
    await writeFile(path, value, { mode: 0o600 });
  } catch (error) {
    await rm(dirname(path), { recursive: true, force: true });
    throw failed(diskError("write", path, error).message);
  }
}

interface Edit {
  readonly before: KvRecord | undefined;
  readonly value: Value;
}

/** Runs `$VISUAL` or `$EDITOR` on a file. As in Git, the variable is a shell command, and can have arguments: `code -w`. */
async function runEditor(path: string, io: Io): Promise<void> {
  const isWindows = process.platform === "win32";
  const editor = io.env["VISUAL"] || io.env["EDITOR"] || (isWindows ? "notepad" : "vi");
  // Ignore these signals while the editor runs. The terminal sends them to the editor too, which decides what they mean.
  const stopIgnoring = io.onSignal(() => undefined, ["SIGINT", "SIGQUIT"]);
  // The path is in a variable, so that the shell interprets none of its characters.
  const line = isWindows ? `${editor} "%EDITED_FILE%"` : `exec ${editor} "$EDITED_FILE"`;
  const child = spawn(line, {
    shell: true,
    stdio: "inherit",
    env: { ...withoutCredentials(io.env), EDITED_FILE: path },
  });
  const [code, signal] = await once(child, "exit").finally(stopIgnoring);
  if (code !== 0) throw failed(`the editor "${editor}" ended with ${code ?? signal}, no changes made`);
}

async function review({ before, value }: Edit, { key, file, yes, showValues }: EditOptions, io: Io): Promise<void> {
  showDifference({ key, showValues }, [before?.value, value], io);
  if (yes) return;
  const problem = before !== undefined && jsonProblem(before.value) === undefined ? jsonProblem(value) : undefined;
  if (problem !== undefined) {
    const warning = `The value was JSON, and no longer is (${printable(problem)}).`;
    if (io.stdin.isTTY !== true) throw failed(`${warning} Add --yes to write it.`);
    await confirm(`${warning} Write it?`, io);
  } else if (file !== undefined) await confirm("This is the difference from the current value. Write it?", io);
}

async function save(
  client: Client,
  { before, value }: Edit,
  { key, message, showValues }: EditOptions,
  io: Io,
): Promise<Reply> {
  const { modifyIndex: ifModifyIndex = 0, flags, lease } = before ?? {};
  try {
    return done(
      await repeatable(client.kv.set(key, value, { ifModifyIndex, flags, ...(lease && { lease }), message })),
    );
  } catch (error) {
    if (!isDisterError(error, "DISTER_ERR_CONFLICT")) throw error;
    const other = await client.kv.record(key);
    const note = other?.message === undefined ? "" : ` (${printable(other.message)})`;
    io.stderr.write(`\nMeanwhile, ${printable(other?.author ?? "someone")} has changed the key${note}:\n`);
    showDifference({ key, showValues }, [before?.value, other?.value], io);
    throw conflictError("ifModifyIndex", "the key was changed while you were editing it, no changes made");
  }
}

function showDifference(
  options: ShowFlag & { readonly key: string },
  values: readonly [Value | undefined, Value | undefined],
  { stderr, env }: Io,
): void {
  stderr.write(`${shownDifference(options, values, stderr, env) || "(the same value)"}\n`);
}

function jsonProblem(value: Value): string | undefined {
  if (typeof value !== "string") return "bytes";
  try {
    parseJsonFile(value, "the value", { isPlain: true });
    return undefined;
  } catch (error) {
    return fileProblem(error);
  }
}

/**
 * Returns a name for the temporary file. A JSON value gets `.json` if needed, because editors choose their syntax by the
 * extension.
 */
function fileName(key: string, value: string): string {
  const name = basename(key)
    .replace(/[^\w.-]/g, "_")
    .slice(-100)
    .replace(/^\.*$/, "value");
  return name.includes(".") || jsonProblem(value) !== undefined ? name : `${name}.json`;
}

function failed(message: string): CommandError {
  return new CommandError("DISTER_ERR_INVALID", message, EXIT.failed);
}
