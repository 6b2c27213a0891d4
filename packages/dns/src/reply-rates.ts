import { type Clock, LIMITS } from "@dister/types";

const WINDOW_MS = 1_000;
/** Key of all addresses for which the table has no room. */
const OTHERS = "";

/** Counts the bytes that each address gets over UDP, where a sender can forge its address to flood another machine. */
export class ReplyRates {
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #bytes = new Map<string, number>();
  #endMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Pick<Clock, "nowMs">) {
    this.#clock = clock;
  }

  /** True if an address has used up its bytes for the current second. */
  isExceeded(address: string): boolean {
    const key = this.#keyOf(address);
    return (this.#bytes.get(key) ?? 0) >= LIMITS.dnsBytesPerSecondMax;
  }

  add(address: string, bytes: number): void {
    const key = this.#keyOf(address);
    this.#bytes.set(key, (this.#bytes.get(key) ?? 0) + bytes);
  }

  #keyOf(address: string): string {
    const nowMs = this.#clock.nowMs();
    if (nowMs >= this.#endMs) {
      this.#endMs = nowMs + WINDOW_MS;
      this.#bytes.clear();
    }
    return this.#bytes.has(address) || this.#bytes.size < LIMITS.dnsAddressesMax ? address : OTHERS;
  }
}
