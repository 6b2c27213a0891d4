import { type KeyVersion, type KvRecord, LIMITS } from "@dister/types";
import { contentBytes, type Ledger, type Owner, textBytes } from "../core/ledger.ts";
import { RowMap, type Rows } from "../core/row-map.ts";

/** A record that an entry has replaced or deleted. */
export interface SavedVersion extends Pick<KeyVersion, "untilIndex" | "untilMs"> {
  readonly record: KvRecord;
}

interface Version extends SavedVersion {
  readonly bytes: number;
  /** Its neighbors among the versions of its owner. */
  older: Version | undefined;
  newer: Version | undefined;
}

/** The versions of one owner. */
interface Chain {
  oldest: Version | undefined;
  newest: Version | undefined;
}

const LIMITED = ["versions", "versionBytes"] as const;

/**
 * The newest earlier versions of the keys. A key that is written often displaces its own versions first, so that those of
 * configuration remain, and then those of its owner.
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
    for (const resource of LIMITED) {
      let owner = this.#ledger.excessive(record.owner, resource);
      for (; owner !== null; owner = this.#ledger.excessive(record.owner, resource)) this.removeOldest(owner);
    }
  }

  /**
   * Removes all versions of an owner that its oldest entry replaced, because a restart loses their order.
   * @returns their number.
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

  /** Adds the saved versions of a key, at least one; {@link restored} must follow. */
  restore(versions: readonly SavedVersion[]): void {
    this.#byKey.set(versions[0]!.record.key, versions.map(newVersion));
  }

  /** Completes a saved state. */
  restored(): void {
    const all = this.#byKey.frozen().flat();
    for (const version of all.sort((a, b) => a.untilIndex - b.untilIndex)) this.#link(version);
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
    if (chain === undefined) this.#byOwner.set(owner, { oldest: version, newest: version });
    else {
      version.older = chain.newest;
      chain.newest!.newer = version;
      chain.newest = version;
    }
    this.#ledger.add(owner, "versions", 1);
    this.#ledger.add(owner, "versionBytes", version.bytes);
  }

  #unlink(version: Version): void {
    const { older, newer } = version;
    const { owner } = version.record;
    const chain = this.#byOwner.get(owner)!;
    if (older === undefined) chain.oldest = newer;
    else older.newer = newer;
    if (newer === undefined) chain.newest = older;
    else newer.older = older;
    if (chain.oldest === undefined) this.#byOwner.delete(owner);
    // A checkpoint can still hold this version, and must not retain all later ones through it.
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
