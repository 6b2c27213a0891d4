import { compareText } from "@dister/model/collections";
import { prefixIncludes } from "@dister/model/keys";
import type { BackendCall, Right } from "@dister/types/internal";

/** One key, or all keys with a prefix. */
export interface VisiblePart {
  readonly name: string;
  readonly isPrefix: boolean;
}

/** The names that a caller can see in a list. The rights are captured at construction, because the reply is generated later. */
export class VisibleNames {
  /** The prefixes of the visible names, sorted. No prefix starts with another. */
  readonly prefixes: string[] = [];
  /** Further visible names, which are whole names and not prefixes. */
  readonly names: readonly string[];

  /**
   * Collects the name prefixes for which the caller has `right`.
   * @throws DisterError if the caller's token is no longer valid.
   */
  constructor(access: BackendCall, right: Right) {
    this.names = access.names(right);
    for (const prefix of access.prefixes(right).toSorted(compareText)) {
      const last = this.prefixes.at(-1);
      if (last === undefined || !prefix.startsWith(last)) this.prefixes.push(prefix);
    }
  }

  has(name: string): boolean {
    return this.#hasAll(name) || this.names.includes(name);
  }

  /** Returns the sorted prefixes and whole names that cover the visible keys below `prefix`. */
  below(prefix: string): VisiblePart[] {
    if (this.#hasAll(prefix)) return [{ name: prefix, isPrefix: true }];
    const names = new Set(this.names.filter((name) => !this.#hasAll(name)));
    return [...this.prefixes, ...names]
      .filter((name) => prefixIncludes(prefix, name))
      .sort(compareText)
      .map((name) => ({ name, isPrefix: !names.has(name) }));
  }

  #hasAll(prefix: string): boolean {
    return this.prefixes.some((one) => prefix.startsWith(one));
  }
}
