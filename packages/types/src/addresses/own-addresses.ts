import { isLoopback } from "./loopback.ts";

/** Milliseconds for which a list of addresses is used. Reading one takes longer than answering a question. */
const LIST_MS = 1_000;

/** Recognizes the senders that are on this machine, by their IP address. */
export class OwnAddresses {
  readonly #clock: { nowMs(): number };
  readonly #list: () => readonly { readonly address: string }[];
  #addresses: ReadonlySet<string> = new Set();
  #listedMs = Number.NEGATIVE_INFINITY;

  /** @param list - returns the present addresses of this machine's interfaces. */
  constructor(clock: { nowMs(): number }, list: () => readonly { readonly address: string }[]) {
    this.#clock = clock;
    this.#list = list;
  }

  has(sender: string): boolean {
    if (isLoopback(sender)) return true;
    const nowMs = this.#clock.nowMs();
    if (nowMs - this.#listedMs >= LIST_MS) {
      this.#listedMs = nowMs;
      // A socket of IPv6 shows a sender of IPv4 with a prefix.
      this.#addresses = new Set(this.#list().flatMap(({ address }) => [address, `::ffff:${address}`]));
    }
    return this.#addresses.has(sender);
  }
}
