const KIB = 1024;

/** Layout of a backup file, see packages/store/docs/backup.md. Sizes are in bytes. */
export const BACKUP = Object.freeze({
  /** The first eight bytes of every backup. */
  magic: "DISTERBK",
  /** The only format that is written and read; earlier ones were never released. */
  format: 7,
  /** Magic, format, and length of the head's text. */
  fixedBytes: 16,
  /** Text of the head; the membership is its largest part. */
  headBytesMax: 256 * KIB,
  /** End mark, counts, and checksum. */
  endBytes: 48,
  /** The last bytes of a file: SHA-256 of everything before them. */
  hashBytes: 32,
} as const);
