import { DisterError, LIMITS, type StateReader } from "@dister/types";

type Listing = Pick<StateReader, "kvPage">;

/**
 * Limits the memory that listings (frozen views of the keys) hold when their readers are slow or never finish.
 *
 * A listing starts in `#newer`. Each time `LIMITS.listingReplacedBytesMax` bytes of keys have been replaced, the listings in
 * `#older` are dropped, and `#newer` becomes `#older`. Reading a dropped listing throws `DISTER_ERR_BUSY`.
 */
export class Listings {
  #newer = new WeakMap<Listing, Listing>();
  #older = new WeakMap<Listing, Listing>();
  #replacedBytes = 0;
  #newestGeneration = 0;

  /**
   * Registers a listing (a frozen view of the keys), and returns a handle for reading it. The handle does not reference the keys
   * directly, so their memory can be released even if the reader keeps the handle.
   * @param generation - the value of `KeyTable`'s generation counter for the newest blocks of keys in the listing.
   */
  add(keys: Listing, generation: number): Listing {
    this.#newestGeneration = Math.max(this.#newestGeneration, generation);
    const handle: Listing = { kvPage: (query) => this.#keysOf(handle).kvPage(query) };
    this.#newer.set(handle, keys);
    return handle;
  }

  /**
   * Counts bytes of keys that were replaced in the state, but that a listing (a frozen view of the keys) may still keep in
   * memory. When they reach the limit, the older listings are dropped.
   * @param generation - the value of `KeyTable`'s generation counter for the replaced block. A block that is newer than all
   * listings does not count.
   */
  replaced(bytes: number, generation = 0): void {
    if (generation > this.#newestGeneration) return;
    this.#replacedBytes += bytes;
    if (this.#replacedBytes < LIMITS.listingReplacedBytesMax) return;
    this.#replacedBytes = 0;
    this.#older = this.#newer;
    this.#newer = new WeakMap();
  }

  #keysOf(handle: Listing): Listing {
    const keys = this.#newer.get(handle) ?? this.#older.get(handle);
    if (keys !== undefined) return keys;
    throw new DisterError("DISTER_ERR_BUSY", {
      what: "changes during a listing",
      limit: `${LIMITS.listingReplacedBytesMax} bytes`,
    });
  }
}
