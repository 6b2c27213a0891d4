import { compareText } from "@dister/model";
import type { BackendCall, Right } from "@dister/types";

/** The names that a caller may see in a list, as at its creation: the body of a reply is generated later. */
export class VisibleNames {
  /** Sorted; none starts with another. */
  readonly prefixes: string[] = [];

  /** @throws DisterError for a token that is no longer valid. */
  constructor(access: BackendCall, right: Right) {
    for (const prefix of access.prefixes(right).toSorted(compareText)) {
      const last = this.prefixes.at(-1);
      if (last === undefined || !prefix.startsWith(last)) this.prefixes.push(prefix);
    }
  }

  has(name: string): boolean {
    return this.prefixes.some((prefix) => name.startsWith(prefix));
  }

  /** The sorted prefixes of the visible names that start with a prefix. */
  below(prefix: string): string[] {
    return this.has(prefix) ? [prefix] : this.prefixes.filter((one) => one.startsWith(prefix));
  }
}
