import { type KeyVersion, type KvRecord, LIMITS } from "@dister/types";
import { RecordSlot } from "./record-slot.ts";

/** The versions of one key. */
class Versions {
  key = "";
  oldest: Version | undefined;
  newest: Version | undefined;
  count = 0;
  bytes = 0;
  /** Whether the database has versions of the key, and whether it has these. */
  isStored = false;
  isCurrent = false;
}

class Version {
  readonly record: RecordSlot;
  of: Versions;
  untilIndex = 0;
  untilMs = 0;
  bytes = 0;
  /** The following version of its key. */
  next: Version | undefined;
  /** Its neighbors among the versions of all keys. */
  older: Version | undefined;
  newer: Version | undefined;
  /** Number of the last checkpoint that reads it. */
  checkpoint = -1;

  constructor(record: RecordSlot, of: Versions) {
    this.record = record;
    this.of = of;
  }
}

/** Keys whose versions have changed; undefined: none are left. */
export type ChangedVersions = Iterable<readonly [key: string, versions: readonly KeyVersion[] | undefined]>;

/**
 * The newest earlier versions of the keys. A key that is written often displaces its own versions first, so that those of
 * configuration remain. Every put adds one, so this code avoids searches and reuses its objects, see {@link RecordSlot}.
 */
export class KeyVersions {
  readonly #byKey = new Map<string, Versions>();
  #oldest: Version | undefined;
  #newest: Version | undefined;
  #removed: string[] = [];
  #count = 0;
  #bytes = 0;
  readonly #slots = RecordSlot.supply();
  readonly #freeLists: Versions[] = [];
  readonly #free: Version[] = [];
  /** Removed versions that the current checkpoint may still read. */
  readonly #retired: Version[] = [];
  /** Restored versions, which are not in the order of their age. */
  readonly #unlinked: Version[] = [];
  #checkpoint = 0;

  /** Number of keys with earlier versions. */
  get size(): number {
    return this.#byKey.size;
  }

  of(key: string): readonly KeyVersion[] {
    return listOf(this.#byKey.get(key)).map(viewOf);
  }

  /** Adds a record that was just replaced. */
  add(record: KvRecord, untilIndex: number, untilMs: number): void {
    const version = this.#append(record, untilIndex, untilMs);
    this.#link(version);
    const { of } = version;
    while (of.count > LIMITS.keyVersionsMax || (of.bytes > LIMITS.keyVersionsBytesMax && of.count > 1)) {
      this.#remove(of.oldest!);
    }
    while (this.#count > LIMITS.versionsMax || this.#bytes > LIMITS.versionsBytesMax) {
      // All versions of the oldest entry, because a restart loses their order.
      const entry = this.#oldest!.untilIndex;
      while (this.#oldest?.untilIndex === entry) this.#remove(this.#oldest);
    }
  }

  /** Returns what a database lacks that has the changes of all earlier calls. The result is valid until the next call. */
  takeChanges(): ChangedVersions {
    for (const version of this.#retired.splice(0)) this.#release(version);
    this.#checkpoint++;
    const changed: Version[][] = [];
    for (const versions of this.#byKey.values()) {
      if (versions.isCurrent) continue;
      const list = listOf(versions);
      for (const version of list) version.checkpoint = this.#checkpoint;
      changed.push(list);
      versions.isStored = true;
      versions.isCurrent = true;
    }
    return changesOf(this.#removed.splice(0), changed);
  }

  /** Adds the versions of a key from the database; {@link restored} must follow. */
  restore(list: readonly KeyVersion[]): void {
    for (const record of list) {
      const version = this.#append(record, record.untilIndex, record.untilMs);
      version.of.isStored = true;
      version.of.isCurrent = true;
      this.#unlinked.push(version);
    }
  }

  /** Completes a saved state. */
  restored(): void {
    for (const version of this.#unlinked.splice(0).sort((a, b) => a.untilIndex - b.untilIndex)) this.#link(version);
  }

  #append(record: KvRecord, untilIndex: number, untilMs: number): Version {
    const of = this.#byKey.get(record.key) ?? this.#addKey(record.key);
    const version = this.#free.pop() ?? new Version(this.#slots.next().value, of);
    version.record.set(record);
    version.of = of;
    version.untilIndex = untilIndex;
    version.untilMs = untilMs;
    version.bytes = Buffer.byteLength(record.key) + Buffer.byteLength(record.value);
    version.next = undefined;
    if (of.count++ === 0) of.oldest = version;
    else of.newest!.next = version;
    of.newest = version;
    of.bytes += version.bytes;
    of.isCurrent = false;
    return version;
  }

  #addKey(key: string): Versions {
    const versions = this.#freeLists.pop() ?? new Versions();
    versions.key = key;
    versions.isStored = false;
    this.#byKey.set(key, versions);
    return versions;
  }

  #link(version: Version): void {
    version.older = this.#newest;
    version.newer = undefined;
    if (this.#newest === undefined) this.#oldest = version;
    else this.#newest.newer = version;
    this.#newest = version;
    this.#count++;
    this.#bytes += version.bytes;
  }

  /** Removes a version that is the oldest of its key. */
  #remove(version: Version): void {
    const { older, newer, of, bytes } = version;
    if (older === undefined) this.#oldest = newer;
    else older.newer = newer;
    if (newer === undefined) this.#newest = older;
    else newer.older = older;
    this.#count--;
    this.#bytes -= bytes;
    of.oldest = version.next;
    of.bytes -= bytes;
    of.isCurrent = false;
    if (version.checkpoint === this.#checkpoint) this.#retired.push(version);
    else this.#release(version);
    if (--of.count > 0) return;
    this.#byKey.delete(of.key);
    this.#freeLists.push(of);
    if (of.isStored) this.#removed.push(of.key);
  }

  #release(version: Version): void {
    version.record.set(null);
    this.#free.push(version);
  }
}

function listOf(versions: Versions | undefined): Version[] {
  const list: Version[] = [];
  for (let version = versions?.oldest; version !== undefined; version = version.next) list.push(version);
  return list;
}

function viewOf({ record, untilIndex, untilMs }: Version): KeyVersion {
  return { untilIndex, untilMs, ...record.get()! };
}

function* changesOf(removed: readonly string[], changed: readonly (readonly Version[])[]): ChangedVersions {
  for (const key of removed) yield [key, undefined];
  for (const list of changed) {
    const versions = list.map(viewOf);
    yield [versions[0]!.key, versions];
  }
}
