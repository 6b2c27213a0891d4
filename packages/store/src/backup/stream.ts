import { createHash } from "node:crypto";
import { BACKUP, invariant, type SnapshotSource } from "@dister/types";
import type { BackupHead } from "@dister/types/schemas";
import { encodeBackupHead } from "./head.ts";
import { omitSecrets, type RewriteDefinition, secretsEncryption, secretsRewriter } from "./secrets.ts";

const LENGTH_BYTES = 4;

/** The fields of a backup's head that the caller supplies. The other fields come from the snapshot. */
export type BackupFacts = Omit<BackupHead, "index" | "term" | "membership">;

/**
 * Returns the bytes of a backup file: head, chunks of the snapshot, end. Creates each chunk on demand. Closes the
 * snapshot at the end or when the reader stops; the caller must close it if the stream is never started.
 * @param secret - encrypts the secrets of checks if `facts.secrets` is `encrypted`.
 * @throws DisterError the errors of the snapshot; the output is then not a valid backup.
 * @see docs/formats/backup.md
 */
export async function* backupStream(
  source: SnapshotSource,
  facts: BackupFacts,
  secret = "",
): AsyncGenerator<Uint8Array> {
  const hash = createHash("sha256");
  let bytes = 0;
  let chunks = 0;
  const counted = (part: Uint8Array): Uint8Array => {
    hash.update(part);
    bytes += part.length;
    return part;
  };
  try {
    yield counted(encodeBackupHead({ ...facts, ...source.position, membership: source.membership } as BackupHead));
    for await (const chunk of chunksOf(source, await rewriteFor(facts, secret))) {
      invariant(chunk.length > 0, "an empty chunk would mark the end of the backup");
      const length = Buffer.alloc(LENGTH_BYTES);
      length.writeUInt32BE(chunk.length);
      yield counted(length);
      yield counted(chunk);
      chunks++;
    }
    const end = Buffer.alloc(BACKUP.endBytes - BACKUP.hashBytes);
    end.writeUInt32BE(chunks, LENGTH_BYTES);
    end.writeBigUInt64BE(BigInt(bytes + BACKUP.endBytes), 2 * LENGTH_BYTES);
    yield counted(end);
    yield hash.digest();
  } finally {
    source.close();
  }
}

async function rewriteFor({ secrets, salt }: BackupFacts, secret: string): Promise<RewriteDefinition | undefined> {
  if (secrets === "omitted") return omitSecrets;
  return secrets === "encrypted" ? secretsEncryption(secret, Buffer.from(salt!, "hex")) : undefined;
}

async function* chunksOf(
  { chunks }: SnapshotSource,
  rewrite: RewriteDefinition | undefined,
): AsyncGenerator<Uint8Array> {
  if (rewrite === undefined) return yield* chunks;
  const rewriter = secretsRewriter(rewrite);
  for await (const chunk of chunks) yield* rewriter.write(chunk);
  yield* rewriter.end();
}
