import { compareText } from "@dister/model/collections";
import { type Amounts, RESOURCE_NAMES, RESOURCES, type Resource } from "@dister/types/internal";
import { Ranking } from "./ranking.ts";

type Owner = string | undefined;

interface Usage {
  used(owner: Owner): Amounts;
  quota(owner: Owner, resource: Resource): number;
  hasOwnQuota(owner: Owner, resource: Resource): boolean;
}

/** Some owners, sorted by the part of one limit that they use. */
interface Group {
  readonly ranking: Ranking<Owner>;
  readonly includes: (owner: Owner) => boolean;
  readonly partOf: (owner: Owner) => number;
}

/**
 * Sorts owners by their `fullness`, and then by name. The default quotas grow with the fleet, so a new machine can change the fullness
 * of every owner. But it changes no order among the owners with the default for one resource, nor among the others. So each such
 * group has a ranking, and a read merges them.
 */
export class FullnessRanking {
  readonly #groups: readonly Group[];
  /** The owners that the next read must put into their groups. */
  readonly #changed = new Set<Owner>();

  constructor(usage: Usage) {
    const refusing = RESOURCE_NAMES.filter((resource) => RESOURCES[resource].atQuota === "refuse");
    const all: Group = { ranking: new Ranking(() => 0, compareOwners), includes: () => true, partOf: () => 0 };
    this.#groups = [all, ...refusing.flatMap((resource) => groupsOf(resource, usage))];
  }

  /** Adds an owner, or notes that its usage or its own quota may have changed. */
  changed(owner: Owner): void {
    this.#changed.add(owner);
  }

  delete(owner: Owner): void {
    this.#changed.delete(owner);
    for (const { ranking } of this.#groups) ranking.delete(owner);
  }

  /** Iterates over the owners, the fullest first. No usage may change in the meantime. */
  *owners(): Generator<Owner> {
    this.#regroup();
    const heads = this.#groups.flatMap(({ ranking, partOf }) => nextHead(ranking.names(), partOf));
    const seen = new Set<Owner>();
    while (heads.length > 0) {
      heads.sort((a, b) => b.part - a.part || compareOwners(a.owner, b.owner));
      const { owner, rest, partOf } = heads.shift()!;
      if (!seen.has(owner)) yield owner;
      seen.add(owner);
      heads.push(...nextHead(rest, partOf));
    }
  }

  #regroup(): void {
    for (const owner of this.#changed) {
      for (const { ranking, includes } of this.#groups) {
        if (includes(owner)) ranking.changed(owner);
        else ranking.delete(owner);
      }
    }
    this.#changed.clear();
  }
}

function groupsOf(resource: Resource, usage: Usage): Group[] {
  const amountOf = (owner: Owner): number => usage.used(owner)[resource];
  const partOf = (owner: Owner): number => amountOf(owner) / Math.max(1, usage.quota(owner, resource));
  const hasDefault = (owner: Owner): boolean => owner !== undefined && !usage.hasOwnQuota(owner, resource);
  return [true, false].map((isDefault) => ({
    ranking: new Ranking(isDefault ? amountOf : partOf, compareOwners),
    includes: (owner) => amountOf(owner) > 0 && hasDefault(owner) === isDefault,
    partOf,
  }));
}

/** Returns the next owner of a group, or nothing at its end. */
function nextHead(rest: Iterator<Owner>, partOf: Group["partOf"]) {
  const next = rest.next();
  return next.done ? [] : [{ owner: next.value, part: partOf(next.value), rest, partOf }];
}

function compareOwners(a: Owner, b: Owner): number {
  return compareText(a ?? "", b ?? "");
}
