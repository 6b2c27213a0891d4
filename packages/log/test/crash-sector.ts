/** Disks write sectors of this size atomically. */
export const SECTOR_BYTES = 512;

/** The contents of one sector. Immutable: a write creates another sector. */
export interface Sector {
  readonly bytes: Uint8Array;
  /** Two 32-bit hashes of the contents. */
  readonly a: number;
  readonly b: number;
}

/** An unwritten sector. */
export const ZERO_SECTOR: Sector = { bytes: new Uint8Array(SECTOR_BYTES), a: 0, b: 0 };

/** A sector with a copy of its bytes. */
export function sectorOf(bytes: Uint8Array): Sector {
  if (Buffer.compare(bytes, ZERO_SECTOR.bytes) === 0) return ZERO_SECTOR;
  const copy = new Uint8Array(SECTOR_BYTES);
  copy.set(bytes);
  return hashed(copy);
}

/** A sector with some bytes replaced; returns the same object if nothing changes. */
export function sectorWith(sector: Sector | undefined, bytes: Uint8Array, from: number): Sector {
  const old = sector ?? ZERO_SECTOR;
  const copy = new Uint8Array(old.bytes);
  copy.set(bytes, from);
  const changed = hashed(copy);
  return changed.a === old.a && changed.b === old.b ? old : changed;
}

function hashed(bytes: Uint8Array): Sector {
  const words = new Uint32Array(bytes.buffer);
  let a = 1;
  let b = 2;
  let any = 0;
  for (let at = 0; at < words.length; at++) {
    const word = words[at]!;
    any |= word;
    a = mix(a, word);
    b = Math.imul((b << 5) ^ (b >>> 27) ^ word, 0x9e3779b1);
  }
  // All sectors of zeros are one object, which makes them comparable by identity.
  return any === 0 ? ZERO_SECTOR : { bytes, a, b: mix(b, 3) };
}

/** Adds a value to a 32-bit hash. */
export function mix(hash: number, value: number): number {
  let mixed = Math.imul(hash ^ value, 0x85ebca6b);
  mixed ^= mixed >>> 13;
  mixed = Math.imul(mixed, 0xc2b2ae35);
  return mixed ^ (mixed >>> 16);
}
