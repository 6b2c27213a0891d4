import { compareText, SortedList } from "@dister/model/collections";
import { RowMap, type Rows } from "./row-map.ts";

/** Values by name, sorted by the UTF-8 bytes of the names. */
export class SortedMap<Value extends { readonly name: string }> {
  readonly #byName = new RowMap<string, Value>();
  readonly #sorted = new SortedList<Value>((a, b) => compareText(a.name, b.name));

  get size(): number {
    return this.#byName.size;
  }

  /** The values as table rows, which checkpoints and digests read. */
  get rows(): Rows<Value> {
    return this.#byName;
  }

  get(name: string): Value | undefined {
    return this.#byName.get(name);
  }

  set(value: Value): void {
    this.#byName.set(value.name, value);
    this.#sorted.set(value);
  }

  delete(name: string): void {
    const value = this.#byName.get(name);
    if (value !== undefined) this.#sorted.delete(value);
    this.#byName.delete(name);
  }

  /** Iterates from the first value whose name is not before `name`. The map must not change in the meantime. */
  from(name: string): Generator<Value> {
    // The comparison reads only the name.
    return this.#sorted.from({ name } as Value);
  }

  /** Returns the values sorted by name. Later changes do not affect the result. */
  values(): Value[] {
    return this.#sorted.values();
  }
}
