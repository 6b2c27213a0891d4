import { compareText, SortedList } from "@dister/model/collections";

interface Deadline {
  readonly name: string;
  /** In log time. */
  readonly atMs: number;
}

/** An index of names by the log time at which something happens to them. */
export class Deadlines {
  readonly #byName = new Map<string, Deadline>();
  readonly #sorted = new SortedList<Deadline>((a, b) => a.atMs - b.atMs || compareText(a.name, b.name));

  /** @param atMs - undefined removes the deadline. */
  set(name: string, atMs: number | undefined): void {
    const old = this.#byName.get(name);
    if (old?.atMs === atMs) return;
    if (old !== undefined) this.#sorted.delete(old);
    if (atMs === undefined) {
      this.#byName.delete(name);
      return;
    }
    const deadline = { name, atMs };
    this.#byName.set(name, deadline);
    this.#sorted.set(deadline);
  }

  /** Returns the names whose deadline is not after `nowMs`, earliest first. */
  due(nowMs: number): string[] {
    const names: string[] = [];
    for (const { name, atMs } of this.#sorted) {
      if (atMs > nowMs) break;
      names.push(name);
    }
    return names;
  }
}
