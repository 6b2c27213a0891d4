import { type KeyVersion, type KvRecord, LIMITS } from "@dister/types";
import { contentBytes, type Ledger, type Owner, textBytes } from "../core/ledger.ts";
import { RowMap, type Rows } from "../core/row-map.ts";

/** An earlier version of a key: its record, and the index and time of the log entry that replaced or deleted it. */
export interface SavedVersion extends Pick<KeyVersion, "untilIndex" | "untilMs"> {
  readonly record: KvRecord & Pick<KeyVersion, "deletedBy">;
}

interface Version extends SavedVersion {
  readonly bytes: number;
  /** Links to the previous and the next version in the list of all versions of the same owner. */
  older: Version | undefined;
  newer: Version | undefined;
}

/** All versions of one owner, as a linked list from the oldest to the newest. */
interface Chain {
  oldest: Version | undefined;
  newest: Version | undefined;
  /** The versions whose keys are deleted, in no defined order. `deletedBytes` is their total size. */
  readonly deleted: Set<Version>;
  deletedBytes: number;
}

const LIMITED = ["versions", "versionBytes"] as const;
/** If more than this fraction of an owner's versions belongs to deleted keys, versions of deleted keys are evicted first. */
const DELETED_PART = 1 / 4;

/**
 * Stores the recent earlier versions of all keys, with a limit per key and a limit per owner. A key that is written often first
 * evicts its own old versions, so that the versions of rarely changed keys, such as configuration, survive. Beyond that, the
 * owner's oldest versions are evicted.
 */
export class KeyVersions {
  readonly #byKey = new RowMap<string, readonly Version[]>();
  readonly #byOwner = new Map<Owner, Chain>();
  readonly #ledger: Ledger;

  constructor(ledger: Ledger) {
    this.#ledger = ledger;
  }

  /** Number of versions of all keys. */
  get count(): number {
    return this.#ledger.total.versions;
  }

  /** The versions of each key, oldest first. */
  get rows(): Rows<readonly SavedVersion[]> {
    return this.#byKey;
  }

  of(key: string): readonly KeyVersion[] {
    return (this.#byKey.get(key) ?? []).map(({ record, untilIndex, untilMs }) => ({ untilIndex, untilMs, ...record }));
  }

  /**
   * Keeps a key's record, which was just replaced or deleted, as an earlier version. Evicts older versions that exceed the
   * limits.
   */
  add(record: SavedVersion["record"], untilIndex: number, untilMs: number): void {
    const version = newVersion({ record, untilIndex, untilMs });
    const versions = this.#byKey.get(record.key)?.concat(version) ?? [version];
    this.#link(version);
    let bytes = versions.reduce((sum, one) => sum + one.bytes, 0);
    while (versions.length > LIMITS.keyVersionsMax || (bytes > LIMITS.keyVersionsBytesMax && versions.length > 1)) {
      bytes -= versions[0]!.bytes;
      this.#unlink(versions.shift()!);
    }
    this.#byKey.set(record.key, versions);
    for (const resource of LIMITED) {
      let owner = this.#ledger.excessive(record.owner, resource);
      for (; owner !== null; owner = this.#ledger.excessive(record.owner, resource)) {
        if (!this.#halveDeleted(owner, resource)) this.removeOldest(owner);
      }
    }
  }

  /** Records that a key was deleted, or created. */
  setDeleted(key: string, isDeleted: boolean): void {
    for (const version of this.#byKey.get(key) ?? []) this.#mark(version, isDeleted);
  }

  /**
   * Removes an owner's oldest version, together with all its other versions that the same log entry replaced. They go together
   * because a restart loses the order among them.
   * @returns the number of removed versions.
   */
  removeOldest(owner: Owner): number {
    const chain = this.#byOwner.get(owner);
    const entry = chain?.oldest?.untilIndex;
    let count = 0;
    for (; chain?.oldest !== undefined && chain.oldest.untilIndex === entry; count++) this.#remove(chain.oldest);
    return count;
  }

  /** Removes all versions of a key. @returns their number. */
  removeAll(key: string): number {
    const versions = this.#byKey.get(key) ?? [];
    for (const version of versions) this.#unlink(version);
    this.#byKey.delete(key);
    return versions.length;
  }

  /** Removes the versions of a key that had a lease. */
  removeLeased(key: string): void {
    for (const version of this.#byKey.get(key) ?? []) if (version.record.lease !== undefined) this.#remove(version);
  }

  /** Returns the newest of an owner's versions of each key. */
  newestOf(owner: Owner): KvRecord[] {
    const newest = new Map<string, KvRecord>();
    for (let version = this.#byOwner.get(owner)?.oldest; version !== undefined; version = version.newer) {
      const { key } = version.record;
      newest.getOrInsertComputed(
        key,
        () => this.#byKey.get(key)!.findLast((one) => one.record.owner === owner)!.record,
      );
    }
    return [...newest.values()];
  }

  /** Gives an owner's versions of some keys to other owners. @param heirs - the new owner of each key. */
  handOver(owner: Owner, heirs: ReadonlyMap<string, string>): void {
    for (const [key, heir] of heirs) {
      const versions = this.#byKey.get(key)?.map((old) => {
        if (old.record.owner !== owner) return old;
        const version = newVersion({ ...old, record: { ...old.record, owner: heir } });
        const isDeleted = this.#byOwner.get(owner)!.deleted.has(old);
        this.#unlink(old);
        this.#link(version);
        this.#mark(version, isDeleted);
        return version;
      });
      if (versions !== undefined) this.#byKey.set(key, versions);
    }
    for (const heir of new Set(heirs.values())) this.#sortChain(heir);
  }

  /** Adds the saved versions of a key, at least one; {@link restored} must follow. */
  restore(versions: readonly SavedVersion[]): void {
    this.#byKey.set(versions[0]!.record.key, versions.map(newVersion));
  }

  /**
   * Completes loading: links the versions of each owner (a token name) into a list, oldest first. Call it after all saved
   * versions were added with `restore`.
   */
  restored(isDeleted: (key: string) => boolean): void {
    const all = this.#byKey.frozen().flat();
    for (const version of all.sort((a, b) => a.untilIndex - b.untilIndex)) {
      this.#link(version);
      this.#mark(version, isDeleted(version.record.key));
    }
  }

  /**
   * Removes at least half of an owner's versions of deleted keys, starting with the log entries that deleted the most. Removing
   * so many at once makes this work rare.
   * @returns false, and removes nothing, if these versions do not exceed `DELETED_PART`.
   */
  #halveDeleted(owner: Owner, resource: (typeof LIMITED)[number]): boolean {
    const chain = this.#byOwner.get(owner)!;
    const used = (): number => (resource === "versions" ? chain.deleted.size : chain.deletedBytes);
    const before = used();
    if (before <= DELETED_PART * this.#ledger.used(owner)[resource]) return false;
    const byEntry = Map.groupBy(chain.deleted, ({ record }) => this.#byKey.get(record.key)!.at(-1)!.untilIndex);
    const deletions = [...byEntry].map(([index, versions]) => {
      const size = resource === "versions" ? versions.length : versions.reduce((sum, { bytes }) => sum + bytes, 0);
      return { index, versions, size };
    });
    for (const { versions } of deletions.sort((a, b) => b.size - a.size || a.index - b.index)) {
      if (used() <= before / 2) break;
      for (const version of versions) this.#remove(version);
    }
    return true;
  }

  /** Brings an owner's versions into the order of their age, which is also their order after a restart. */
  #sortChain(owner: Owner): void {
    const chain = this.#byOwner.get(owner);
    if (chain === undefined) return;
    const versions: Version[] = [];
    for (let version = chain.oldest; version !== undefined; version = version.newer) versions.push(version);
    for (const [at, version] of versions.sort((a, b) => a.untilIndex - b.untilIndex).entries()) {
      version.older = versions[at - 1];
      version.newer = versions[at + 1];
    }
    chain.oldest = versions[0];
    chain.newest = versions.at(-1);
  }

  #mark(version: Version, isDeleted: boolean): void {
    const chain = this.#byOwner.get(version.record.owner)!;
    if (chain.deleted.delete(version)) chain.deletedBytes -= version.bytes;
    if (!isDeleted) return;
    chain.deleted.add(version);
    chain.deletedBytes += version.bytes;
  }

  #remove(version: Version): void {
    const { key } = version.record;
    const versions = this.#byKey.get(key)!;
    this.#unlink(version);
    if (versions.length === 1) this.#byKey.delete(key);
    else this.#byKey.set(key, versions.toSpliced(versions.indexOf(version), 1));
  }

  #link(version: Version): void {
    const { owner } = version.record;
    const chain = this.#byOwner.get(owner);
    if (chain === undefined)
      this.#byOwner.set(owner, { oldest: version, newest: version, deleted: new Set(), deletedBytes: 0 });
    else {
      version.older = chain.newest;
      chain.newest!.newer = version;
      chain.newest = version;
    }
    this.#ledger.add(owner, "versions", 1);
    this.#ledger.add(owner, "versionBytes", version.bytes);
  }

  #unlink(version: Version): void {
    this.#mark(version, false);
    const { older, newer } = version;
    const { owner } = version.record;
    const chain = this.#byOwner.get(owner)!;
    if (older === undefined) chain.oldest = newer;
    else older.newer = newer;
    if (newer === undefined) chain.newest = older;
    else newer.older = older;
    if (chain.oldest === undefined) this.#byOwner.delete(owner);
    // Clear the links, because a checkpoint may still hold this version, and would keep all linked versions in memory.
    version.older = undefined;
    version.newer = undefined;
    this.#ledger.add(owner, "versions", -1);
    this.#ledger.add(owner, "versionBytes", -version.bytes);
  }
}

function newVersion({ record, untilIndex, untilMs }: SavedVersion): Version {
  const bytes = textBytes(record.key) + contentBytes(record);
  return { record, untilIndex, untilMs, bytes, older: undefined, newer: undefined };
}
