import type { Rng } from "@dister/types";
import { mix, SECTOR_BYTES, type Sector, ZERO_SECTOR } from "./crash-sector.ts";

/** A file at one moment: its durable contents and its unsynced versions. */
export interface FrozenFile {
  readonly sectors: readonly Sector[];
  readonly size: number;
  /** Size if all unsynced writes survive. */
  readonly newestSize: number;
  readonly pending: readonly { readonly at: number; readonly versions: readonly Sector[] }[];
  /** Hash of its contents, if known and nothing is pending. */
  readonly hash?: FileHash;
}

interface FileHash {
  readonly a: number;
  readonly b: number;
}

/** An unsynced change of a directory: a new name, a removal without `to`, or a move. `file` is null for a directory. */
export interface FrozenChange {
  readonly directory: string;
  readonly path: string;
  readonly to: string | undefined;
  readonly file: FrozenFile | null;
}

/** The contents of a disk after a crash. */
export interface DiskImage {
  readonly nodes: readonly { readonly path: string; readonly file: FrozenFile | null }[];
  /** Hash of all names, sizes, and bytes. */
  readonly key: number;
}

/** The choices for one file: the possible contents of each sector, the durable one first, and whether the size may grow. */
interface FileChoices {
  readonly file: FrozenFile;
  readonly sectors: readonly { readonly at: number; readonly contents: readonly Sector[] }[];
  /** Position of the first choice of this file among all choices. */
  readonly from: number;
  readonly growsFreely: boolean;
  /** Hash of the sectors without a choice. */
  readonly rest: FileHash;
}

/**
 * A moment at which the power may fail. Every combination of versions of unsynced sectors, of sizes, and of unsynced names is
 * an image. Name changes survive independently of each other, in their order.
 */
export class CrashPoint {
  /** Durable names, and their changes since the last sync. */
  readonly durable: ReadonlyMap<string, FrozenFile | null>;
  readonly changes: readonly FrozenChange[];
  readonly #files = new Map<FrozenFile, FileChoices>();
  /** Number of options per choice; the name changes come first. */
  readonly #ways: number[] = [];

  constructor(durable: ReadonlyMap<string, FrozenFile | null>, changes: readonly FrozenChange[]) {
    this.durable = durable;
    this.changes = changes;
    for (const _ of changes) this.#ways.push(2);
    for (const file of durable.values()) this.#add(file);
    for (const { file } of changes) this.#add(file);
  }

  /** Number of combinations; some have the same image. */
  get combinations(): number {
    return this.#ways.reduce((product, ways) => product * ways, 1);
  }

  /** The image without any unsynced write. */
  lost(): DiskImage {
    return this.image(this.#ways.map(() => 0));
  }

  /** The image with all unsynced writes. */
  survived(): DiskImage {
    return this.image(this.#ways.map((ways) => ways - 1));
  }

  /** All images, if there are at most `limit`; otherwise the systematic ones and random ones. */
  *images(limit: number, rng: Rng): Generator<DiskImage> {
    const ways = this.#ways;
    if (this.combinations <= limit) {
      yield* this.#every();
      return;
    }
    yield this.lost();
    yield this.survived();
    let left = limit - 2;
    // Exactly one write is lost, or exactly one survives. With a low limit, random images are more useful.
    for (let at = 0; at < ways.length && left > 6; at++, left -= 2) {
      yield this.image(ways.map((count, each) => (each === at ? 0 : count - 1)));
      yield this.image(ways.map((count, each) => (each === at ? count - 1 : 0)));
    }
    for (; left > 0; left--) {
      const share = rng.next();
      yield this.image(ways.map((count) => (rng.next() < share ? 1 + Math.floor(rng.next() * (count - 1)) : 0)));
    }
  }

  *#every(): Generator<DiskImage> {
    const ways = this.#ways;
    const choice = ways.map(() => 0);
    for (;;) {
      yield this.image(choice);
      let at = 0;
      while (at < ways.length && ++choice[at]! === ways[at]) choice[at++] = 0;
      if (at === ways.length) return;
    }
  }

  image(choice: readonly number[]): DiskImage {
    const nodes: { path: string; file: FrozenFile | null }[] = [];
    let a = 0;
    let b = 0;
    for (const [path, file] of this.#names(choice)) {
      const [nameA, nameB] = nameHash(path);
      if (file === null) {
        nodes.push({ path, file });
        a = (a + nameA) | 0;
        b = (b + nameB) | 0;
        continue;
      }
      const frozen = imageOf(this.#files.get(file)!, choice);
      nodes.push({ path, file: frozen });
      a = (a + mix(mix(nameA, frozen.hash.a), frozen.size)) | 0;
      b = (b + mix(mix(nameB, frozen.hash.b), frozen.size)) | 0;
    }
    return { nodes, key: (a >>> 0) * 2 ** 21 + (b >>> 11) };
  }

  #names(choice: readonly number[]): ReadonlyMap<string, FrozenFile | null> {
    if (this.changes.length === 0) return this.durable;
    const names = new Map(this.durable);
    for (const [at, { path, to, file }] of this.changes.entries()) {
      if (choice[at] === 0) continue;
      if (to !== path) names.delete(path);
      if (to !== undefined) names.set(to, file);
    }
    // The contents of a lost directory are lost too.
    for (const path of names.keys()) {
      const directory = path.slice(0, path.lastIndexOf("/"));
      if (directory !== "" && !names.has(directory)) names.delete(path);
    }
    return names;
  }

  #add(file: FrozenFile | null): void {
    if (file === null || this.#files.has(file)) return;
    const from = this.#ways.length;
    if (file.hash !== undefined) {
      this.#files.set(file, { file, sectors: [], from, growsFreely: false, rest: file.hash });
      return;
    }
    const sectors: { at: number; contents: Sector[] }[] = [];
    let a = 0;
    let b = 0;
    const pending = new Map(file.pending.map(({ at, versions }) => [at, versions]));
    const count = Math.max(file.sectors.length, ...file.pending.map(({ at }) => at + 1));
    for (let at = 0; at < count; at++) {
      const durable = file.sectors[at] ?? ZERO_SECTOR;
      const contents = contentsOf(durable, pending.get(at) ?? []);
      if (contents.length === 1) {
        a = (a + hashA(durable, at)) | 0;
        b = (b + hashB(durable, at)) | 0;
        continue;
      }
      sectors.push({ at, contents });
      this.#ways.push(contents.length);
    }
    const growsFreely = file.newestSize !== file.size;
    if (growsFreely) this.#ways.push(2);
    this.#files.set(file, { file, sectors, from, growsFreely, rest: { a, b } });
  }
}

/** The durable version, then the other versions, and the newest one last, which may be equal to the durable one. */
function contentsOf(durable: Sector, versions: readonly Sector[]): Sector[] {
  const newest = versions.at(-1);
  if (newest === undefined || versions.every((each) => isSame(each, durable))) return [durable];
  const others: Sector[] = [];
  for (const version of versions) {
    if (![durable, newest, ...others].some((each) => isSame(each, version))) others.push(version);
  }
  return [durable, ...others, newest];
}

function imageOf(choices: FileChoices, choice: readonly number[]): FrozenFile & { hash: FileHash } {
  const { file, sectors, from, growsFreely, rest } = choices;
  if (sectors.length === 0 && !growsFreely) return { ...file, hash: rest };
  let { a, b } = rest;
  let size = growsFreely && choice[from + sectors.length] === 1 ? file.newestSize : file.size;
  const result = [...file.sectors];
  for (let each = 0; each < sectors.length; each++) {
    const { at, contents } = sectors[each]!;
    const which = choice[from + each]!;
    const sector = contents[which]!;
    a = (a + hashA(sector, at)) | 0;
    b = (b + hashB(sector, at)) | 0;
    if (which === 0) continue;
    while (result.length < at) result.push(ZERO_SECTOR);
    result[at] = sector;
    // A sector after the durable end extends the file.
    const end = Math.min((at + 1) * SECTOR_BYTES, Math.max(file.newestSize, file.size));
    if (end > size) size = end;
  }
  return { sectors: result, size, newestSize: size, pending: [], hash: { a, b } };
}

function isSame(one: Sector, other: Sector): boolean {
  return one === other || (one.a === other.a && one.b === other.b);
}

function hashA(sector: Sector, at: number): number {
  return sector === ZERO_SECTOR ? 0 : mix(sector.a, at + 1);
}

function hashB(sector: Sector, at: number): number {
  return sector === ZERO_SECTOR ? 0 : mix(sector.b, at + 77);
}

const NAME_HASHES = new Map<string, [number, number]>();

function nameHash(name: string): [number, number] {
  let hashes = NAME_HASHES.get(name);
  if (hashes === undefined) {
    hashes = [5, 7];
    for (let at = 0; at < name.length; at++) {
      hashes = [mix(hashes[0], name.charCodeAt(at)), mix(hashes[1] + 1, name.charCodeAt(at))];
    }
    NAME_HASHES.set(name, hashes);
  }
  return hashes;
}
