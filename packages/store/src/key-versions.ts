import { type KeyVersion, type KvRecord, LIMITS } from "@dister/types";

/** The versions of one key. */
interface Versions {
  /** Oldest first. Replaced and never modified, because a checkpoint can be reading it. */
  list: readonly Version[];
  bytes: number;
  /** Whether the database has versions of the key, and whether it has these. */
  isStored: boolean;
  isCurrent: boolean;
}

/** A version, linked to its neighbors among those of all keys. */
interface Version {
  readonly record: KvRecord;
  readonly untilIndex: number;
  readonly untilMs: number;
  readonly bytes: number;
  readonly of: Versions;
  older: Version | undefined;
  newer: Version | undefined;
}

/** Keys whose versions have changed; undefined: none are left. */
export type ChangedVersions = Iterable<readonly [key: string, versions: readonly KeyVersion[] | undefined]>;

const NONE: readonly Version[] = [];

/**
 * The newest earlier versions of the keys. A key that is written often displaces its own versions first, so that those of
 * configuration remain. Every put adds one, so this code avoids allocations and searches.
 */
export class KeyVersions {
  readonly #byKey = new Map<string, Versions>();
  #oldest: Version | undefined;
  #newest: Version | undefined;
  #removed: string[] = [];
  #count = 0;
  #bytes = 0;

  /** Number of keys with earlier versions. */
  get size(): number {
    return this.#byKey.size;
  }

  of(key: string): readonly KeyVersion[] {
    return (this.#byKey.get(key)?.list ?? NONE).map(viewOf);
  }

  /** Adds a record that was just replaced. */
  add(record: KvRecord, untilIndex: number, untilMs: number): void {
    const version = this.#append(record, untilIndex, untilMs);
    this.#link(version);
    const { of } = version;
    while (of.list.length > LIMITS.keyVersionsMax || (of.bytes > LIMITS.keyVersionsBytesMax && of.list.length > 1)) {
      this.#remove(of.list[0]!);
    }
    while (this.#count > LIMITS.versionsMax || this.#bytes > LIMITS.versionsBytesMax) {
      // All versions of the oldest entry, because a restart loses their order.
      const entry = this.#oldest!.untilIndex;
      while (this.#oldest?.untilIndex === entry) this.#remove(this.#oldest);
    }
  }

  /** Returns what a database lacks that has the changes of all earlier calls. */
  takeChanges(): ChangedVersions {
    const changed: (readonly Version[])[] = [];
    for (const versions of this.#byKey.values()) {
      if (!versions.isCurrent) changed.push(versions.list);
      versions.isStored = true;
      versions.isCurrent = true;
    }
    return changesOf(this.#removed.splice(0), changed);
  }

  /** Adds the versions of a key from the database; {@link restored} must follow. */
  restore(list: readonly KeyVersion[]): void {
    for (const version of list) this.#append(version, version.untilIndex, version.untilMs);
  }

  /** Completes a saved state. */
  restored(): void {
    const versions = [...this.#byKey.values()].flatMap(({ list }) => list);
    for (const version of versions.sort((a, b) => a.untilIndex - b.untilIndex)) this.#link(version);
    this.takeChanges();
  }

  #append(record: KvRecord, untilIndex: number, untilMs: number): Version {
    const of = this.#byKey.get(record.key) ?? { list: NONE, bytes: 0, isStored: false, isCurrent: false };
    if (of.list === NONE) this.#byKey.set(record.key, of);
    const bytes = Buffer.byteLength(record.key) + Buffer.byteLength(record.value);
    const version = { record, untilIndex, untilMs, bytes, of, older: undefined, newer: undefined };
    of.list = of.list === NONE ? [version] : [...of.list, version];
    of.bytes += bytes;
    of.isCurrent = false;
    return version;
  }

  #link(version: Version): void {
    version.older = this.#newest;
    if (this.#newest === undefined) this.#oldest = version;
    else this.#newest.newer = version;
    this.#newest = version;
    this.#count++;
    this.#bytes += version.bytes;
  }

  /** Removes a version that is the oldest of its key. */
  #remove(version: Version): void {
    const { older, newer, of, bytes, record } = version;
    if (older === undefined) this.#oldest = newer;
    else older.newer = newer;
    if (newer === undefined) this.#newest = older;
    else newer.older = older;
    // A removed version that is not collected yet would retain all later ones.
    version.newer = undefined;
    this.#count--;
    this.#bytes -= bytes;
    if (of.list.length === 1) {
      this.#byKey.delete(record.key);
      if (of.isStored) this.#removed.push(record.key);
      return;
    }
    of.list = of.list.slice(1);
    of.bytes -= bytes;
    of.isCurrent = false;
  }
}

function viewOf({ record, untilIndex, untilMs }: Version): KeyVersion {
  return { untilIndex, untilMs, ...record };
}

function* changesOf(removed: readonly string[], changed: readonly (readonly Version[])[]): ChangedVersions {
  for (const key of removed) yield [key, undefined];
  for (const list of changed) yield [list[0]!.record.key, list.map(viewOf)];
}
