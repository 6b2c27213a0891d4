/** The rule by which an answer stays in the asker's zone. DNS, `…/balance`, the library, and `@dister/balance` share it. */

/** The weights of the instances that can be chosen, as one zone sees them. */
export interface ZoneShare {
  /** The weight in the zone itself. */
  readonly weight: number;
  /** The weight in all zones, including this one. */
  readonly totalWeight: number;
  /** The number of zones with a weight above 0. The instances without a zone count together as one zone. */
  readonly zoneCount: number;
}

/**
 * Whether an answer has only the instances of the asker's zone: while they have at least half the weight of an average zone.
 * Otherwise it has all instances, so that the last survivors of a zone do not get all of its traffic.
 */
export function staysInZone({ weight, totalWeight, zoneCount }: ZoneShare): boolean {
  return weight > 0 && 2 * weight * zoneCount >= totalWeight;
}

/** Sums the weights of instances by zone. Every method takes constant time. */
export class ZoneWeights {
  /** Only the zones with a weight above 0. */
  readonly #byZone = new Map<string | undefined, number>();
  #totalWeight = 0;

  /** @param weight - a whole number, which is negative to remove a weight that was added before. */
  add(zone: string | undefined, weight: number): void {
    const sum = (this.#byZone.get(zone) ?? 0) + weight;
    if (sum > 0) this.#byZone.set(zone, sum);
    else this.#byZone.delete(zone);
    this.#totalWeight += weight;
  }

  shareOf(zone: string): ZoneShare {
    return { weight: this.#byZone.get(zone) ?? 0, totalWeight: this.#totalWeight, zoneCount: this.#byZone.size };
  }
}
