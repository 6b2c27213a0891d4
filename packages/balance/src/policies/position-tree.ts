/**
 * A segment tree: it stores a number for each position, and maintains their sum or minimum. Changes and searches take logarithmic
 * time.
 */
export class PositionTree {
  readonly #isSum: boolean;
  /** The tree as an array. The root is node 1, the children of node n are 2n and 2n + 1, and the second half holds the leaves. */
  readonly #nodes: Float64Array;
  readonly #firstLeaf: number;

  /** Positions without a value count as 0 for a sum, and as infinite for a minimum. */
  constructor(kind: "sum" | "minimum", capacity: number) {
    this.#isSum = kind === "sum";
    this.#firstLeaf = 2 ** Math.ceil(Math.log2(Math.max(1, capacity)));
    this.#nodes = new Float64Array(2 * this.#firstLeaf).fill(this.#none);
  }

  /** The sum or the minimum. */
  get total(): number {
    return this.#nodes[1]!;
  }

  set(position: number, value = this.#none): void {
    const nodes = this.#nodes;
    nodes[this.#firstLeaf + position] = value;
    for (let node = (this.#firstLeaf + position) >> 1; node > 0; node >>= 1) {
      const left = nodes[2 * node]!;
      const right = nodes[2 * node + 1]!;
      nodes[node] = this.#isSum ? left + right : Math.min(left, right);
    }
  }

  /** Returns the first position that holds the smallest value, or -1 if no position has a value. */
  lowest(): number {
    if (this.total === this.#none) return -1;
    let node = 1;
    while (node < this.#firstLeaf) node = 2 * node + (this.#nodes[2 * node] === this.total ? 0 : 1);
    return node - this.#firstLeaf;
  }

  /**
   * Lays the values end to end, and returns the position whose range contains a point. The result always has a value, even if
   * rounding puts the point beyond the sum.
   */
  containing(point: number): number {
    let node = 1;
    let rest = point;
    while (node < this.#firstLeaf) {
      node *= 2;
      if (rest >= this.#nodes[node]! && this.#nodes[node + 1]! > 0) rest -= this.#nodes[node++]!;
    }
    return node - this.#firstLeaf;
  }

  /** The sum of the values before a position. */
  sumBefore(position: number): number {
    let sum = 0;
    for (let node = this.#firstLeaf + position; node > 1; node >>= 1) if (node % 2 === 1) sum += this.#nodes[node - 1]!;
    return sum;
  }

  get #none(): number {
    return this.#isSum ? 0 : Number.POSITIVE_INFINITY;
  }
}
