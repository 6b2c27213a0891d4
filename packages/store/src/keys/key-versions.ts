import { type KeyVersion, type KvRecord, LIMITS } from "@dister/types";
import { RowMap, type Rows } from "../core/row-map.ts";

/** A record that an entry has replaced or deleted. */
export interface SavedVersion extends Pick<KeyVersion, "untilIndex" | "untilMs"> {
  readonly record: KvRecord;
}

interface Version extends SavedVersion {
  readonly bytes: number;
  /** Its neighbors among the versions of all keys. */
  older: Version | undefined;
  newer: Version | undefined;
}

/**
 * The newest earlier versions of the keys. A key that is written often displaces its own versions first, so that those of
 * configuration remain.
 */
export class KeyVersions {
  readonly #byKey = new RowMap<string, readonly Version[]>();
  #oldest: Version | undefined;
  #newest: Version | undefined;
  #count = 0;
  #bytes = 0;

  /** Number of versions of all keys. */
  get count(): number {
    return this.#count;
  }

  /** The versions of each key, oldest first. */
  get rows(): Rows<readonly SavedVersion[]> {
    return this.#byKey;
  }

  of(key: string): readonly KeyVersion[] {
    return (this.#byKey.get(key) ?? []).map(({ record, untilIndex, untilMs }) => ({ untilIndex, untilMs, ...record }));
  }

  /** Adds a record that was just replaced. */
  add(record: KvRecord, untilIndex: number, untilMs: number): void {
    const version = newVersion({ record, untilIndex, untilMs });
    const versions = this.#byKey.get(record.key)?.concat(version) ?? [version];
    this.#link(version);
    let bytes = versions.reduce((sum, one) => sum + one.bytes, 0);
    while (versions.length > LIMITS.keyVersionsMax || (bytes > LIMITS.keyVersionsBytesMax && versions.length > 1)) {
      bytes -= versions[0]!.bytes;
      this.#unlink(versions.shift()!);
    }
    this.#byKey.set(record.key, versions);
    while (this.#count > LIMITS.versionsMax || this.#bytes > LIMITS.versionsBytesMax) {
      // All versions of the oldest entry, because a restart loses their order.
      const entry = this.#oldest!.untilIndex;
      while (this.#oldest?.untilIndex === entry) this.#removeOldest();
    }
  }

  /** Adds the saved versions of a key, at least one; {@link restored} must follow. */
  restore(versions: readonly SavedVersion[]): void {
    this.#byKey.set(versions[0]!.record.key, versions.map(newVersion));
  }

  /** Completes a saved state. */
  restored(): void {
    const all = this.#byKey.frozen().flat();
    for (const version of all.sort((a, b) => a.untilIndex - b.untilIndex)) this.#link(version);
  }

  /** The oldest version of all keys is also the oldest of its own. */
  #removeOldest(): void {
    const { key } = this.#oldest!.record;
    const versions = this.#byKey.get(key)!;
    this.#unlink(this.#oldest!);
    if (versions.length === 1) this.#byKey.delete(key);
    else this.#byKey.set(key, versions.slice(1));
  }

  #link(version: Version): void {
    version.older = this.#newest;
    if (this.#newest === undefined) this.#oldest = version;
    else this.#newest.newer = version;
    this.#newest = version;
    this.#count++;
    this.#bytes += version.bytes;
  }

  #unlink(version: Version): void {
    const { older, newer } = version;
    if (older === undefined) this.#oldest = newer;
    else older.newer = newer;
    if (newer === undefined) this.#newest = older;
    else newer.older = older;
    // A checkpoint can still hold this version, and must not retain all later ones through it.
    version.older = undefined;
    version.newer = undefined;
    this.#count--;
    this.#bytes -= version.bytes;
  }
}

function newVersion({ record, untilIndex, untilMs }: SavedVersion): Version {
  const bytes = Buffer.byteLength(record.key) + Buffer.byteLength(record.value);
  return { record, untilIndex, untilMs, bytes, older: undefined, newer: undefined };
}
