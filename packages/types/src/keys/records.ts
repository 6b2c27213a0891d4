import type { LeaseId } from "../base/ids.ts";

/** A key with its value and metadata. All indexes are log indexes. */
export interface KvRecord {
  readonly key: string;
  readonly value: string;
  /** Present for bytes, whose value is their base64 text. */
  readonly encoding?: "base64";
  /** Lease that deletes or releases the key when it ends. */
  readonly lease?: LeaseId;
  /** A number for the application, 1 to 2^64 - 1 in decimal; absent for 0. */
  readonly flags?: string;
  /** How often sessions of the Consul API have acquired the key; absent for 0. */
  readonly lockIndex?: number;
  /** The name of the first token that has written the key since the key was created. Absent if no write had a token. */
  readonly owner?: string;
  /** Name of the token that wrote this version; absent without one. */
  readonly author?: string;
  /** Why this version was written, if its writer gave a reason. */
  readonly message?: string;
  /**
   * If set, the key's earlier versions are erased from its history when the key is deleted, or is written without this attribute.
   */
  readonly autoPurge?: true;
  /** Present if Consul's API wrote this version. The history does not keep it if that API replaces or deletes it. */
  readonly viaConsul?: true;
  /** The index of the entry that created the key. A key that is deleted and written again gets a new index. */
  readonly createIndex: number;
  /** Entry that last wrote the key. */
  readonly modifyIndex: number;
  /** Number of writes since the key was created, from 1. */
  readonly version: number;
}

/** An earlier version of a key. */
export interface KeyVersion extends KvRecord {
  /**
   * The index of the entry that replaced or deleted this version. `untilMs` is that entry's wall-clock time, in milliseconds
   * since 1970.
   */
  readonly untilIndex: number;
  readonly untilMs: number;
  /** Name of the token that deleted the key in that entry; absent without one. */
  readonly deletedBy?: string;
}
