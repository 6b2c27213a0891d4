/** Tracks the total payload size of the proposals that are not committed yet. */
export class ByteWindow {
  #items: { readonly index: number; readonly bytes: number }[] = [];
  #head = 0;
  #total = 0;

  get total(): number {
    return this.#total;
  }

  add(index: number, bytes: number): void {
    this.#items.push({ index, bytes });
    this.#total += bytes;
  }

  /** Subtracts the proposals up to the log index `index`, which are now committed, from the total of uncommitted bytes. */
  release(index: number): void {
    while (this.#head < this.#items.length && this.#items[this.#head]!.index <= index) {
      this.#total -= this.#items[this.#head++]!.bytes;
    }
    if (this.#head > 1_024 && this.#head * 2 > this.#items.length) {
      this.#items = this.#items.slice(this.#head);
      this.#head = 0;
    }
  }

  clear(): void {
    this.#items = [];
    this.#head = 0;
    this.#total = 0;
  }
}
