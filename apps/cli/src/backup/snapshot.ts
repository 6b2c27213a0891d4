import type { Client, SnapshotOptions } from "@dister/client";
import { bytesText, countText, staleBackupText } from "@dister/model";
import type { BackupHead } from "@dister/types/schemas";
import { NewFile } from "../files/new-file.ts";
import type { Reply } from "../terminal/output.ts";

export interface SaveOptions {
  readonly file: string;
  /** Replace an existing file. */
  readonly force?: boolean;
  readonly consistency?: NonNullable<SnapshotOptions["consistency"]>;
}

const OMITTED =
  "Warning: the passwords and headers of checks are omitted. Configure a Secret to save them in encrypted form.";

/**
 * Saves a backup of the cluster. The file gets its final name only when it is complete, verified, and durable.
 * @throws DisterError `DISTER_ERR_INVALID` for an existing file, `DISTER_ERR_SNAPSHOT` for an incomplete or damaged backup,
 * `DISTER_ERR_DISK_FULL`, `DISTER_ERR_DISK`, and any error of the client.
 */
export async function saveSnapshot(client: Client, { file, force = false, consistency }: SaveOptions): Promise<Reply> {
  const { BackupCheck } = await import("./backup-check.ts");
  const target = await NewFile.create(file, { force });
  try {
    const check = new BackupCheck();
    const { chunks } = await client.snapshot(consistency === undefined ? {} : { consistency });
    for await (const chunk of chunks) {
      check.add(chunk);
      await target.write(chunk);
    }
    const { head, sha256 } = check.finish();
    await target.finish();
    return { data: { file, bytes: target.bytes, sha256, ...head }, text: savedText(file, target.bytes, head) };
  } catch (error) {
    await target.abandon();
    throw error;
  }
}

function savedText(file: string, bytes: number, head: BackupHead): string {
  const { cluster, group, logid, keys, services, secrets, stale } = head;
  const contents = `${countText(keys, "key")}, ${countText(services, "service")}, ${bytesText(bytes)}`;
  const saved = `saved ${file}: cluster ${cluster}, group ${group}, log id ${logid}, ${contents}`;
  const warnings = [
    ...(secrets === "omitted" ? [OMITTED] : []),
    ...(stale === undefined ? [] : [`Warning: ${staleBackupText(stale)}.`]),
  ];
  return [saved, ...warnings].join("\n");
}
