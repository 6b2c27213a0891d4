import { isReservedName, policiesAllow } from "@dister/model/access";
import { compareText } from "@dister/model/collections";
import { NODES_SCOPE } from "@dister/model/consul-catalog";
import { prefixIncludes } from "@dister/model/keys";
import type { BackendCall, PolicyResource, PolicyRule, Right } from "@dister/types/internal";

/** One key, or all keys with a prefix. */
export interface VisiblePart {
  readonly name: string;
  readonly isPrefix: boolean;
}

/** What decides which names a list shows. */
export interface ListRights {
  /** The right that a caller needs for a key or service to see it. */
  readonly right: Right;
  /** The rules of policies for this resource are also sufficient. */
  readonly orPolicy?: PolicyResource;
  /** For keys: the name with which all listed ones start. */
  readonly within?: string;
}

/** The names that a caller can see in a list. The rights are captured at construction, because the reply is generated later. */
export class VisibleNames {
  /** The prefixes of the visible names, sorted. No prefix starts with another. */
  readonly prefixes: string[] = [];
  /** Further visible names, which are whole names and not prefixes. */
  readonly names: readonly string[];
  /** The nodes that the caller can list: all, or those that these rules name. */
  readonly nodes: "all" | readonly PolicyRule[];
  /** Whether the caller sees the secrets in the `Definition` of a check. The right to write a service does not reveal them. */
  readonly showsSecrets: boolean;

  /**
   * Collects the name prefixes for which the caller has `right`.
   * @throws DisterError if the caller's token is no longer valid.
   */
  constructor(
    access: Pick<BackendCall, "prefixes" | "names" | "policyRules">,
    { right, orPolicy, within = "" }: ListRights,
  ) {
    const granted = access.prefixes(right, isReservedName(right, within) ? "reserved" : undefined);
    const rulesFor = (wanted: PolicyResource): PolicyRule[] =>
      access.policyRules().filter(({ resource, name, isPrefix }) => resource === wanted && (isPrefix || name !== ""));
    const further = orPolicy === undefined ? [] : rulesFor(orPolicy);
    const furtherNames = (isPrefix: boolean): string[] =>
      further.filter((rule) => rule.isPrefix === isPrefix).map(({ name }) => name);
    if (right !== "service:read") this.nodes = [];
    else this.nodes = granted.some((prefix) => NODES_SCOPE.startsWith(prefix)) ? "all" : rulesFor("node");
    this.showsSecrets = right === "service:read" && access.prefixes("admin").includes("");
    this.names = [...access.names(right), ...furtherNames(false)];
    for (const prefix of [...granted, ...furtherNames(true)].sort(compareText)) {
      const last = this.prefixes.at(-1);
      if (last === undefined || !prefix.startsWith(last)) this.prefixes.push(prefix);
    }
  }

  has(name: string): boolean {
    return this.#hasAll(name) || this.names.includes(name);
  }

  hasNode(name: string): boolean {
    return this.nodes === "all" || policiesAllow(this.nodes, { resource: "node", access: "read", name });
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

/** What a query gets that is no list, because its `needs` decide. */
export const NO_NAMES: VisibleNames = /* @__PURE__ */ new VisibleNames(
  { prefixes: () => [], names: () => [], policyRules: () => [] },
  { right: "kv:read" },
);
