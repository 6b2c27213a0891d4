import { isUtf8 } from "node:buffer";
import { crc32 } from "node:zlib";
import type { Membership } from "@dister/types";
import {
  assertFormat,
  BACKUP,
  type BackupHead,
  decodeMembership,
  encodeMembership,
  invariant,
} from "@dister/types/internal";
import { BackupHeadSchema } from "@dister/types/internal/schemas";
import { snapshotError } from "../snapshot/chunks.ts";
import { assertStateVersion } from "../state-version.ts";

//  byte 0                 8             12            16
// +----------------------+-------------+-------------+-----------------+-----------+
// | "DISTERBK"           | FORMAT      | LENGTH      | JSON in UTF-8   | CRC-32    |   packages/store/docs/backup.md
// +----------------------+-------------+-------------+-----------------+-----------+
const MAGIC = Buffer.from(BACKUP.magic, "latin1");
const CRC_BYTES = 4;

export function encodeBackupHead(head: BackupHead): Buffer {
  const text = Buffer.from(JSON.stringify(head));
  invariant(text.length <= BACKUP.headBytesMax, `invalid backup head length ${text.length}`);
  const bytes = Buffer.alloc(BACKUP.fixedBytes + text.length + CRC_BYTES);
  MAGIC.copy(bytes);
  bytes.writeUInt32BE(BACKUP.format, 8);
  bytes.writeUInt32BE(text.length, 12);
  text.copy(bytes, BACKUP.fixedBytes);
  const crcAt = bytes.length - CRC_BYTES;
  bytes.writeUInt32BE(crc32(bytes.subarray(0, crcAt)), crcAt);
  return bytes;
}

/**
 * Returns the length of the head at the start of these bytes; undefined if more bytes are required.
 * @throws DisterError `DISTER_ERR_SNAPSHOT` for bytes that are not a backup.
 */
export function backupHeadLength(bytes: Buffer): number | undefined {
  const magic = bytes.subarray(0, MAGIC.length);
  if (!magic.equals(MAGIC.subarray(0, magic.length))) throw snapshotError("not a dister backup");
  if (bytes.length < BACKUP.fixedBytes) return undefined;
  const length = bytes.readUInt32BE(12);
  if (length > BACKUP.headBytesMax) throw snapshotError(`damaged head: invalid length ${length}`);
  return BACKUP.fixedBytes + length + CRC_BYTES;
}

/**
 * Decodes a complete head.
 * @throws DisterError `DISTER_ERR_SNAPSHOT`, `DISTER_ERR_NEWER`.
 */
export function decodeBackupHead(bytes: Buffer): { head: BackupHead; membership: Membership } {
  const crcAt = bytes.length - CRC_BYTES;
  if (crc32(bytes.subarray(0, crcAt)) !== bytes.readUInt32BE(crcAt)) {
    throw snapshotError("damaged head: wrong checksum");
  }
  assertFormat("the format of the backup", { got: bytes.readUInt32BE(8), supported: BACKUP.format });
  const text = bytes.subarray(BACKUP.fixedBytes, crcAt);
  const json = isUtf8(text) ? (parsed(text.toString()) as { membership?: Membership } | null) : undefined;
  assertStateVersion("the backup", json?.membership);
  const read = BackupHeadSchema.safeParse(json);
  if (!read.success) throw snapshotError("invalid head");
  try {
    return { head: read.data, membership: decodeMembership(encodeMembership(read.data.membership as Membership)) };
  } catch (error) {
    throw snapshotError(`invalid head: ${(error as Error).message}`);
  }
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
