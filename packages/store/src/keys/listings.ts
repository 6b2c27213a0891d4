import { DisterError, LIMITS, type StateReader } from "@dister/types";

type Listing = Pick<StateReader, "kvPage">;

/** Limits the memory of frozen keys whose readers are slow or never finish. */
export class Listings {
  #newer = new WeakMap<Listing, Listing>();
  #older = new WeakMap<Listing, Listing>();
  #replacedBytes = 0;
  #newestGeneration = 0;

  /**
   * Returns a handle that refers to the keys only through this object, which can therefore release them.
   * @param generation - of their newest blocks.
   */
  add(keys: Listing, generation: number): Listing {
    this.#newestGeneration = Math.max(this.#newestGeneration, generation);
    const handle: Listing = { kvPage: (query) => this.#keysOf(handle).kvPage(query) };
    this.#newer.set(handle, keys);
    return handle;
  }

  /**
   * Counts bytes that the state does not need any more, but a listing may.
   * @param generation - of a block; no listing has one that is newer than all listings.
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
