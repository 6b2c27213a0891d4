import type { Client } from "@dister/client";
import { EXIT, type ExitCode } from "../exit-code.ts";
import type { Io } from "../io.ts";
import type { Reply } from "../output.ts";
import { Progress } from "../progress.ts";
import { NewFile } from "../snapshot/new-file.ts";
import { pagesOf } from "./kv.ts";
import { countText } from "./units.ts";
import { encoded } from "./value.ts";

export interface ExportOptions {
  readonly prefix?: string;
}

/** Prints keys as JSON lines. */
export async function printExport(
  client: Client,
  { prefix = "" }: ExportOptions,
  { stdout, stderr }: Pick<Io, "stdout" | "stderr">,
): Promise<ExitCode> {
  const lines = new ExportLines(client, prefix);
  for await (const text of lines.pages()) stdout.write(text);
  if (lines.omitted > 0) stderr.write(`${omittedText(lines.omitted)}\n`);
  return EXIT.done;
}

/**
 * Writes keys to a file as JSON lines. The file gets its name when it is complete and durable.
 * @throws DisterError `DISTER_ERR_INVALID` for an existing file, `DISTER_ERR_DISK_FULL`, `DISTER_ERR_DISK`.
 */
export async function exportToFile(
  client: Client,
  { file, force = false, prefix = "" }: ExportOptions & { readonly file: string; readonly force?: boolean },
  io: Pick<Io, "stderr">,
): Promise<Reply> {
  const target = await NewFile.create(file, { force });
  const progress = new Progress(io);
  const lines = new ExportLines(client, prefix);
  try {
    for await (const text of lines.pages()) {
      await target.write(Buffer.from(text));
      progress.show(`exported ${countText(lines.keys, "key")}`);
    }
    await target.finish();
  } catch (error) {
    await target.abandon();
    throw error;
  } finally {
    progress.end();
  }
  const { keys, omitted } = lines;
  const text = `exported ${countText(keys, "key")} to ${file}`;
  const note = omitted === 0 ? {} : { note: omittedText(omitted) };
  return { data: { file, keys, omitted, bytes: target.bytes }, text, ...note };
}

/** Keys with a lease belong to a running process, and would become permanent by an import. */
class ExportLines {
  readonly #client: Client;
  readonly #prefix: string;
  keys = 0;
  omitted = 0;

  constructor(client: Client, prefix: string) {
    this.#client = client;
    this.#prefix = prefix;
  }

  /** Text of one page of keys, with complete lines. */
  async *pages(): AsyncGenerator<string> {
    for await (const page of pagesOf(this.#client, this.#prefix)) {
      const records = page.filter(({ lease }) => lease === undefined).map(encoded);
      this.keys += records.length;
      this.omitted += page.length - records.length;
      yield records
        .map(({ key, value, encoding, flags }) => `${JSON.stringify({ key, value, encoding, flags })}\n`)
        .join("");
    }
  }
}

function omittedText(count: number): string {
  return `omitted ${countText(count, "key")} with a lease`;
}
