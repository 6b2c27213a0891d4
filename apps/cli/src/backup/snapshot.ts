import { setImmediate } from "node:timers/promises";
import type { Client, SnapshotOptions } from "@dister/client";
import { bytesText, countText, staleBackupText } from "@dister/model/text";
import type { BackupHead } from "@dister/types/internal";
import { NewFile } from "../files/new-file.ts";
import { EXIT, type ExitCode } from "../terminal/exit-code.ts";
import { refused, usageError } from "../terminal/failure.ts";
import type { Io } from "../terminal/io.ts";
import type { Reply } from "../terminal/output.ts";

export interface SaveOptions {
  readonly file: string;
  /** Replace an existing file. */
  readonly force?: boolean;
  readonly consistency?: NonNullable<SnapshotOptions["consistency"]>;
}

const OMITTED =
  "Warning: the passwords and headers of checks are omitted. Upgrade the node, or configure a Secret, to save them.";

/**
 * Saves a backup of the cluster. The file gets its final name only when it is complete, verified, and durable.
 * @throws DisterError `DISTER_ERR_INVALID` for an existing file, `DISTER_ERR_SNAPSHOT` for an incomplete or damaged backup,
 * `DISTER_ERR_DISK_FULL`, `DISTER_ERR_DISK`, and any error of the client.
 */
export async function saveSnapshot(client: Client, { file, force = false, consistency }: SaveOptions): Promise<Reply> {
  const target = await NewFile.create(file, { force });
  try {
    const { head, sha256 } = await download(client, consistency, (chunk) => target.write(chunk));
    await target.finish();
    return { data: { file, bytes: target.bytes, sha256, ...head }, text: savedText(file, target.bytes, head) };
  } catch (error) {
    await target.abandon();
    throw error;
  }
}

/** Writes a backup to standard output, and its summary to standard error. Only the exit code tells whether it is complete. */
export async function printSnapshot(
  client: Client,
  { consistency }: Omit<SaveOptions, "file">,
  io: Io,
): Promise<ExitCode> {
  if (io.stdout.isTTY) throw usageError("a backup is not written to a terminal. Name a file, or use a pipe");
  let bytes = 0;
  const { head } = await download(client, consistency, async (chunk) => {
    io.stdout.write(chunk);
    bytes += chunk.length;
    // A stream reports a failed write in a later turn of the event loop.
    await setImmediate();
    if (io.outputLost?.aborted)
      throw refused("the backup is incomplete, because standard output has failed or was closed");
  });
  io.stderr.write(`${savedText("to standard output", bytes, head)}\n`);
  return EXIT.done;
}

/** Passes the chunks of a backup to `write`, and verifies them. */
async function download(
  client: Client,
  consistency: SaveOptions["consistency"],
  write: (chunk: Uint8Array) => Promise<void>,
) {
  const { BackupCheck } = await import("./backup-check.ts");
  const check = new BackupCheck();
  const { chunks } = await client.snapshot(consistency === undefined ? {} : { consistency });
  for await (const chunk of chunks) {
    check.add(chunk);
    await write(chunk);
  }
  return check.finish();
}

function savedText(file: string, bytes: number, head: BackupHead): string {
  const { cluster, group, logId, keys, services, secrets, stale } = head;
  const contents = `${countText(keys, "key")}, ${countText(services, "service")}, ${bytesText(bytes)}`;
  const saved = `saved ${file}: cluster ${cluster}, group ${group}, log id ${logId}, ${contents}`;
  const warnings = [
    ...(secrets === "omitted" ? [OMITTED] : []),
    ...(stale === undefined ? [] : [`Warning: ${staleBackupText(stale)}.`]),
  ];
  return [saved, ...warnings].join("\n");
}
