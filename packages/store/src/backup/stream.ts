import { createHash } from "node:crypto";
import type { SnapshotSource } from "@dister/types";
import { BACKUP, type BackupHead, invariant } from "@dister/types/internal";
import { checkMethods, checkObject, checkString, invalidArgument } from "@dister/types/internal/arguments";
import { BackupHeadSchema } from "@dister/types/internal/schemas";
import { encodeBackupHead } from "./head.ts";
import { type RewriteDefinition, secretsEncryption, secretsRewriter } from "./secrets.ts";

const LENGTH_BYTES = 4;

/** The fields of a backup's head that the caller supplies. The other fields come from the snapshot. */
export type BackupFacts = Omit<BackupHead, "index" | "term" | "membership" | "secrets"> & {
  readonly secrets: "none" | "encrypted";
};

/**
 * Returns the bytes of a backup file: head, chunks of the snapshot, end. Creates each chunk on demand. Closes the
 * snapshot at the end or when the reader stops; the caller must close it if the stream is never started.
 * @param secret - encrypts the secrets of checks if `facts.secrets` is `encrypted`.
 * @throws DisterError the errors of the snapshot; the output is then not a valid backup.
 * @see packages/store/docs/backup.md
 */
export async function* backupStream(
  source: SnapshotSource,
  facts: BackupFacts,
  secret = "",
): AsyncGenerator<Uint8Array> {
  checkMethods("source", source, ["close"]);
  const hash = createHash("sha256");
  let bytes = 0;
  let chunks = 0;
  const counted = (part: Uint8Array): Uint8Array => {
    hash.update(part);
    bytes += part.length;
    return part;
  };
  try {
    checkString("secret", secret, 0);
    yield counted(encodeBackupHead(checkedHead(source, facts)));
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

/** Refuses a head with which the backup could not be restored. */
function checkedHead({ position, membership }: SnapshotSource, facts: BackupFacts): BackupHead {
  checkObject("facts", facts);
  const head = { ...facts, ...position, membership } as BackupHead;
  const issue = BackupHeadSchema.safeParse(head).error?.issues[0];
  if (issue === undefined) return head;
  // The only rule that covers several fields is that encrypted secrets need a salt.
  const name = (issue.path[0] ?? "salt") as keyof BackupHead;
  throw invalidArgument(`facts.${name}`, head[name], `a valid field of the head of a backup (${issue.message})`);
}

async function rewriteFor({ secrets, salt }: BackupFacts, secret: string): Promise<RewriteDefinition | undefined> {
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
