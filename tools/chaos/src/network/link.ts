/** A fault of a directed link. */
export interface LinkFault {
  /** Nothing passes, neither bytes nor the end of a connection. Pending data passes when the link heals. */
  readonly cut?: boolean;
  readonly delayMs?: number;
  /** Upper limit of a random delay that is added for every piece. */
  readonly jitterMs?: number;
  readonly bytesPerSecond?: number;
  /** Larger packets are lost. TCP sends them again, so nothing behind them passes on their connection either. */
  readonly packetBytesMax?: number;
  /** Limits a cut to packets with this destination port, as a rule of a firewall does. */
  readonly port?: number;
}

/** A directed link between two nodes, by position. */
export interface Direction {
  readonly from: number;
  readonly to: number;
}

/** All faults of one link combined. */
export interface LinkState {
  readonly cut: boolean;
  readonly delayMs: number;
  readonly jitterMs: number;
  readonly bytesPerSecond: number;
  readonly packetBytesMax: number;
}

const NO_FAULT: LinkState = {
  cut: false,
  delayMs: 0,
  jitterMs: 0,
  bytesPerSecond: Number.POSITIVE_INFINITY,
  packetBytesMax: Number.POSITIVE_INFINITY,
};

/** The faults of all directed links. A link can have several. */
export class Links {
  readonly #faults = new Set<{ directions: readonly Direction[]; fault: LinkFault }>();
  readonly #listeners = new Set<() => void>();

  /** Adds a fault. @returns a function that removes it. */
  add(directions: readonly Direction[], fault: LinkFault): () => void {
    const entry = { directions, fault };
    this.#faults.add(entry);
    this.#changed();
    return () => {
      this.#faults.delete(entry);
      this.#changed();
    };
  }

  clear(): void {
    this.#faults.clear();
    this.#changed();
  }

  /** The faults of a link, regardless of their ports. */
  faults({ from, to }: Direction): LinkFault[] {
    return [...this.#faults]
      .filter(({ directions }) => directions.some((one) => one.from === from && one.to === to))
      .map(({ fault }) => fault);
  }

  /** @param port - destination port of the packets. Without it, the faults of single ports are left out. */
  state(direction: Direction, port?: number): LinkState {
    let state = NO_FAULT;
    for (const fault of this.faults(direction)) {
      if (fault.port !== undefined && fault.port !== port) continue;
      state = {
        cut: state.cut || fault.cut === true,
        delayMs: state.delayMs + (fault.delayMs ?? 0),
        jitterMs: state.jitterMs + (fault.jitterMs ?? 0),
        bytesPerSecond: Math.min(state.bytesPerSecond, fault.bytesPerSecond ?? Number.POSITIVE_INFINITY),
        packetBytesMax: Math.min(state.packetBytesMax, fault.packetBytesMax ?? Number.POSITIVE_INFINITY),
      };
    }
    return state;
  }

  /** Calls the listener after every change. @returns a function that removes it. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  #changed(): void {
    for (const listener of [...this.#listeners]) listener();
  }
}

/** Both directions of every pair with one node from each group. */
export function between(one: readonly number[], other: readonly number[]): Direction[] {
  return one.flatMap((a) =>
    other.flatMap((b) => [
      { from: a, to: b },
      { from: b, to: a },
    ]),
  );
}
