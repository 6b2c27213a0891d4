interface Definition {
  readonly name: string;
  readonly help: string;
  /** For the reference: the labels that callers give to `series`. */
  readonly labelNames?: readonly string[];
  /** Upper bounds, ascending. */
  readonly buckets: readonly number[];
}

/** The observations of a histogram with one set of labels. */
export class Series {
  readonly #bounds: readonly number[];
  /** The number of observations in each bucket: one count for each bound, and one for higher values. */
  readonly #counts: number[];
  #sum = 0;

  constructor(bounds: readonly number[]) {
    this.#bounds = bounds;
    this.#counts = [...bounds, 0].fill(0);
  }

  observe(value: number): void {
    let at = 0;
    while (at < this.#bounds.length && value > this.#bounds[at]!) at++;
    this.#counts[at]!++;
    this.#sum += value;
  }

  lines(name: string, labels: string): string[] {
    let count = 0;
    const buckets = [...this.#bounds, "+Inf"].map((bound, at) => {
      count += this.#counts[at]!;
      return `${name}_bucket{le="${bound}"${labels && `,${labels}`}} ${count}`;
    });
    const braced = labels && `{${labels}}`;
    return [...buckets, `${name}_sum${braced} ${this.#sum}`, `${name}_count${braced} ${count}`];
  }
}

/** A cheap histogram for the write path. The histogram of the library validates and hashes its labels in every observation. */
export class Histogram {
  readonly definition: Definition;
  readonly #series = new Map<string, Series>();

  constructor(definition: Definition) {
    this.definition = definition;
  }

  /** Returns a series, which callers should keep. Label values must be printable. */
  series(labels: Readonly<Record<string, string | number>> = {}): Series {
    const text = Object.entries(labels)
      .map(([name, value]) => `${name}=${JSON.stringify(String(value))}`)
      .join(",");
    return this.#series.getOrInsertComputed(text, () => new Series(this.definition.buckets));
  }

  /** Returns the histogram in the text format of Prometheus. */
  text(): string {
    const { name, help } = this.definition;
    const lines = [...this.#series].flatMap(([labels, series]) => series.lines(name, labels));
    return [`# HELP ${name} ${help}`, `# TYPE ${name} histogram`, ...lines].join("\n");
  }
}
