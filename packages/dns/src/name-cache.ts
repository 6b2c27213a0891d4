import type { Clock } from "@dister/types/internal";
import { type Host, hostOf } from "./host.ts";
import type { NameLookup } from "./zone-options.ts";

/** The bounds of a {@link NameCache}. Anyone who registers an instance chooses its name, and the DNS server behind the name. */
export const NAME_BOUNDS = Object.freeze({
  /** A result of this age is looked up again, while questions still get it. */
  freshMs: 5_000,
  /** A result of this age is no longer used. */
  usableMs: 60_000,
  /** The longest time for which a question waits for a lookup. */
  waitMs: 1_000,
  /** Lookups that run at once. The system cannot cancel a lookup, and health checks need its threads too. */
  runningMax: 2,
  /** Lookups that run or wait for their turn, and also the questions that wait for them. */
  pendingMax: 64,
  namesMax: 4_096,
  addressesMax: 16,
});

interface Entry {
  readonly hosts: readonly Host[];
  readonly atMs: number;
}

/** Resolves the host names of instances for DNS answers. A name that does not resolve in time has no addresses. */
export class NameCache {
  readonly #lookup: NameLookup;
  readonly #clock: Clock;
  /** The results, oldest first. */
  readonly #entries = new Map<string, Entry>();
  /** For each lookup that runs or waits for its turn: a promise that resolves at its end, or after `waitMs`. */
  readonly #pending = new Map<string, Promise<void>>();
  readonly #queue: (() => Promise<void>)[] = [];
  #running = 0;
  #waiting = 0;

  constructor(lookup: NameLookup, clock: Clock) {
    this.#lookup = lookup;
    this.#clock = clock;
  }

  /** Never rejects. */
  async addressesOf(name: string): Promise<readonly Host[]> {
    const known = this.#entry(name, NAME_BOUNDS.usableMs);
    if (this.#entry(name, NAME_BOUNDS.freshMs) === undefined) this.#start(name);
    if (known !== undefined || this.#waiting >= NAME_BOUNDS.pendingMax) return known?.hosts ?? [];
    this.#waiting++;
    await this.#pending.get(name);
    this.#waiting--;
    return this.#entry(name, NAME_BOUNDS.usableMs)?.hosts ?? [];
  }

  /** Drops the lookups that have not started. */
  stop(): void {
    this.#queue.length = 0;
  }

  #entry(name: string, ageMsMax: number): Entry | undefined {
    const entry = this.#entries.get(name);
    return entry !== undefined && this.#clock.nowMs() - entry.atMs < ageMsMax ? entry : undefined;
  }

  #start(name: string): void {
    if (this.#pending.has(name) || this.#pending.size >= NAME_BOUNDS.pendingMax) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = this.#clock.setTimer(NAME_BOUNDS.waitMs, resolve);
    this.#pending.set(name, promise);
    this.#queue.push(async () => {
      await this.#resolve(name);
      this.#pending.delete(name);
      timer.cancel();
      resolve();
    });
    if (this.#running < NAME_BOUNDS.runningMax) void this.#work();
  }

  async #work(): Promise<void> {
    this.#running++;
    while (this.#queue.length > 0) await this.#queue.shift()!();
    this.#running--;
  }

  async #resolve(name: string): Promise<void> {
    try {
      const found = (await this.#lookup(name)).slice(0, NAME_BOUNDS.addressesMax);
      this.#store(
        name,
        found.flatMap(({ address }) => hostOf(address) ?? []),
      );
    } catch {
      // Keep the last addresses while they are usable, because the failure may be a short one of the resolver.
      if (!this.#entry(name, NAME_BOUNDS.usableMs)?.hosts.length) this.#store(name, []);
    }
  }

  #store(name: string, hosts: readonly Host[]): void {
    this.#entries.delete(name);
    this.#entries.set(name, { hosts, atMs: this.#clock.nowMs() });
    if (this.#entries.size > NAME_BOUNDS.namesMax) this.#entries.delete(this.#entries.keys().next().value!);
  }
}
