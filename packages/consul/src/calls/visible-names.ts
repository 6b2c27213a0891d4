import { compareText } from "@dister/model";
import type { BackendCall, Right } from "@dister/types";

/** The names that a caller can see in a list. The rights are captured at construction, because the reply is generated later. */
export class VisibleNames {
  /** The prefixes of the visible names, sorted. No prefix starts with another. */
  readonly prefixes: string[] = [];

  /**
   * Collects the name prefixes for which the caller has `right`.
   * @throws DisterError if the caller's token is no longer valid.
   */
  constructor(access: BackendCall, right: Right) {
    for (const prefix of access.prefixes(right).toSorted(compareText)) {
      const last = this.prefixes.at(-1);
      if (last === undefined || !prefix.startsWith(last)) this.prefixes.push(prefix);
    }
  }

  has(name: string): boolean {
    return this.prefixes.some((prefix) => name.startsWith(prefix));
  }

  /** Returns the sorted prefixes that cover the visible names below `prefix`. */
  below(prefix: string): string[] {
    return this.has(prefix) ? [prefix] : this.prefixes.filter((one) => one.startsWith(prefix));
  }
}
