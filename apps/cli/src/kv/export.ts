import { mkdir, rm } from "node:fs/promises";
import type { KvRecord } from "@dister/client";
import { exportLine, isExported, isReservedKey } from "@dister/model/keys";
import { countText } from "@dister/model/text";
import { NewFile } from "../files/new-file.ts";
import type { Connection } from "../session/connection.ts";
import { EXIT, type ExitCode } from "../terminal/exit-code.ts";
import type { Io } from "../terminal/io.ts";
import type { Reply } from "../terminal/output.ts";
import { Progress } from "../terminal/progress.ts";
import { assertDirectoryPrefix, fileError, KeyDirectoryWriter } from "./key-directory.ts";
import { pagesOfOneMoment } from "./one-moment.ts";
import { encoded } from "./value.ts";

export interface ExportOptions {
  readonly prefix?: string;
}

/** Prints keys as JSON lines. */
export async function printExport(
  connection: Connection,
  { prefix = "" }: ExportOptions,
  { stdout, stderr, outputLost }: Pick<Io, "stdout" | "stderr" | "outputLost">,
): Promise<ExitCode> {
  const exported = new ExportedKeys(connection, prefix);
  for await (const page of exported.pages()) {
    if (outputLost?.aborted) break;
    stdout.write(linesText(page));
  }
  if (exported.keys === 0 && !outputLost?.aborted) stderr.write("exported 0 keys\n");
  if (exported.omitted > 0) stderr.write(`${omittedText(exported.omitted)}\n`);
  return EXIT.done;
}

/**
 * Writes keys to a file as JSON lines. The file gets its final name only when it is complete and durable.
 * @throws DisterError `DISTER_ERR_INVALID` for an existing file, `DISTER_ERR_DISK_FULL`, `DISTER_ERR_DISK`.
 */
export async function exportToFile(
  connection: Connection,
  { file, force = false, prefix = "" }: ExportOptions & { readonly file: string; readonly force?: boolean },
  io: Pick<Io, "stderr">,
): Promise<Reply> {
  const target = await NewFile.create(file, { force });
  const progress = new Progress(io);
  const exported = new ExportedKeys(connection, prefix);
  try {
    for await (const page of exported.pages()) {
      await target.write(Buffer.from(linesText(page)));
      progress.show(`exported ${countText(exported.keys, "key")}`);
    }
    await target.finish();
  } catch (error) {
    await target.abandon();
    throw error;
  } finally {
    progress.end();
  }
  return exported.reply({ file, bytes: target.bytes });
}

/**
 * Writes keys to a new directory, a file for each.
 * @throws DisterError `DISTER_ERR_INVALID` for an existing directory, and for keys that cannot be files.
 */
export async function exportToDirectory(
  connection: Connection,
  file: string,
  { prefix = "" }: ExportOptions,
): Promise<Reply> {
  if (prefix !== "") assertDirectoryPrefix(prefix);
  await mkdir(file, { mode: 0o700 }).catch(fileError(file));
  const writer = new KeyDirectoryWriter(file);
  const exported = new ExportedKeys(connection, prefix);
  try {
    for await (const page of exported.pages()) {
      for (const { key, value, flags } of page) await writer.write(key.slice(prefix.length), value, flags);
    }
    await writer.finish();
  } catch (error) {
    // Remove the incomplete directory, because importing it with `--prune` would delete the keys that it lacks.
    await rm(file, { recursive: true });
    throw error;
  }
  return exported.reply({ file });
}

/**
 * Reads the keys of an export page by page. It counts the exported keys, and the keys that are omitted because they have a lease.
 */
class ExportedKeys {
  readonly #connection: Connection;
  readonly #prefix: string;
  keys = 0;
  omitted = 0;

  constructor(connection: Connection, prefix: string) {
    this.#connection = connection;
    this.#prefix = prefix;
  }

  async *pages(): AsyncGenerator<readonly KvRecord[]> {
    for await (const page of pagesOfOneMoment(this.#connection, this.#prefix)) {
      const records = page.filter(({ key }) => !isReservedKey(key));
      const permanent = records.filter(isExported);
      this.keys += permanent.length;
      this.omitted += records.length - permanent.length;
      yield permanent;
    }
  }

  reply(target: { readonly file: string; readonly bytes?: number }): Reply {
    const { keys, omitted } = this;
    const text = `exported ${countText(keys, "key")} to ${target.file}`;
    return { data: { ...target, keys, omitted }, text, ...(omitted > 0 && { note: omittedText(omitted) }) };
  }
}

function linesText(records: readonly KvRecord[]): string {
  return records.map(encoded).map(exportLine).join("");
}

function omittedText(count: number): string {
  return `omitted ${countText(count, "key")} with a lease`;
}
