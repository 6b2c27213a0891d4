import { DisterError, isDisterError, type LogPosition, type Membership, type SnapshotSink } from "@dister/types";
import type { BackupHead } from "@dister/types/internal";
import { checkArray, checkBytes, checkMethods, checkString, invalidArgument } from "@dister/types/internal/arguments";
import { KEY_TABLE } from "../keys/table.ts";
import { SERVICE_TABLE } from "../services/table.ts";
import { snapshotError } from "../snapshot/chunks.ts";
import { SnapshotReader } from "../snapshot/reader.ts";
import type { State } from "../state.ts";
import { TABLES } from "../tables.ts";
import { BackupReader } from "./reader.ts";
import { secretsDecryption, secretsRewriter } from "./secrets.ts";

/** A complete and valid backup. */
export interface VerifiedBackup {
  readonly head: BackupHead;
  /** Size of the file. */
  readonly bytes: number;
  /** SHA-256 of the file in hexadecimal. It covers everything except the last bytes, in which this hash is stored. */
  readonly sha256: string;
}

/** Receives the state of a backup, for example a store. */
export interface BackupTarget {
  restore(position: LogPosition, membership: Membership): Promise<SnapshotSink>;
}

type ChunkWriter = Pick<SnapshotSink, "write">;

/**
 * Restores a complete backup into a state machine. The restored state is in use when the promise resolves.
 * @param file - the bytes of the backup, in pieces of any size.
 * @param secrets - the cluster secrets to try for decrypting the passwords of checks. If the list is empty, those passwords are
 * removed.
 * @throws DisterError `DISTER_ERR_SNAPSHOT` with position and reason, or `DISTER_ERR_CONFIG` for a wrong secret; the target is
 * then unchanged. Errors of the target are passed on.
 */
export async function restoreBackup(
  file: AsyncIterable<Uint8Array>,
  target: BackupTarget,
  secrets: readonly string[] = [],
): Promise<VerifiedBackup> {
  checkMethods("target", target, ["restore"]);
  checkArray("secrets", secrets);
  for (const secret of secrets) checkString("secrets", secret, 0);
  let sink: SnapshotSink | undefined;
  let rewriter: ReturnType<typeof secretsRewriter> | undefined;
  try {
    const verified = await readParts(file, async ({ index, term, salt }, membership) => {
      const made = await target.restore({ index, term }, membership);
      sink = made;
      if (salt === undefined) return made;
      rewriter = secretsRewriter(await secretsDecryption(secrets, Buffer.from(salt, "hex")));
      return { write: async (chunk) => writeAll(made, rewriter!.write(chunk)) };
    });
    await writeAll(sink!, rewriter?.end() ?? []);
    await sink!.commit();
    return verified;
  } catch (error) {
    sink?.abort();
    throw error;
  }
}

/**
 * Verifies a complete backup, with all checks of a restore.
 * @throws DisterError `DISTER_ERR_SNAPSHOT` with position and reason.
 */
export async function inspectBackup(file: AsyncIterable<Uint8Array>): Promise<VerifiedBackup> {
  let reader: SnapshotReader<State> | undefined;
  const verified = await readParts(file, async ({ index, term }, membership) => {
    const made = new SnapshotReader(TABLES, { position: { index, term }, membership });
    reader = made;
    return {
      async write(chunk) {
        for (const _ of made.read(chunk));
      },
    };
  });
  const { rows, appliedLogId } = reader!.finish();
  const { keys, services, logId } = verified.head;
  const count = ({ tag }: { tag: number }): number => rows.get(tag) ?? 0;
  if (count(KEY_TABLE) !== keys || count(SERVICE_TABLE) !== services || appliedLogId !== logId) {
    throw snapshotError("the head has a different number of keys or services, or a different log id");
  }
  return verified;
}

async function writeAll(sink: ChunkWriter, chunks: readonly Uint8Array[]): Promise<void> {
  for (const chunk of chunks) await sink.write(chunk);
}

async function readParts(
  file: AsyncIterable<Uint8Array>,
  begin: (head: BackupHead, membership: Membership) => Promise<ChunkWriter>,
): Promise<VerifiedBackup> {
  if (typeof file !== "object" || file === null || !(Symbol.asyncIterator in file || Symbol.iterator in file)) {
    throw invalidArgument("file", file, "a stream or an array of Uint8Array");
  }
  const reader = new BackupReader();
  let head: BackupHead | undefined;
  let into: ChunkWriter | undefined;
  let end: { bytes: number; sha256: string } | undefined;
  for await (const bytes of file) {
    checkBytes("a piece of file", bytes);
    for (const part of reader.push(bytes)) {
      if (part.type === "head") {
        head = part.head;
        into = await begin(head, part.membership);
      } else if (part.type === "chunk") await into!.write(part.chunk).catch((error) => atByte(error, part.offset));
      else end = part;
    }
  }
  reader.finish();
  return { head: head!, bytes: end!.bytes, sha256: end!.sha256 };
}

/** Rethrows an error about a damaged chunk, with the chunk's byte offset in the backup file added. */
function atByte(error: unknown, offset: number): never {
  if (!isDisterError(error, "DISTER_ERR_SNAPSHOT")) throw error;
  const reason = `damaged at byte ${offset}: ${String(error.details["reason"])}`;
  throw new DisterError("DISTER_ERR_SNAPSHOT", { reason }, { cause: error });
}
