import type { Clock } from "@dister/types";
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
  /**
   * `runningMax` bounds the lookups that run at once: the system cannot cancel a lookup, and health checks need its threads too.
   * `pendingMax` bounds the lookups that run or wait for their turn, and also the questions that wait for them.
   */
  total: { runningMax: 6, pendingMax: 256 },
  /** The same bounds for one group of names. */
  perGroup: { runningMax: 2, pendingMax: 64 },
  namesMax: 4_096,
  addressesMax: 16,
});

const TIMED_OUT = Symbol("the names whose last lookup has timed out");
type Group = string | typeof TIMED_OUT;

interface Entry {
  readonly hosts: readonly Host[];
  readonly atMs: number;
  readonly hasTimedOut: boolean;
}

/** A group's request for a lookup. */
interface LookupRequest {
  readonly name: string;
  readonly group: Group;
  /** Resolves at the end of a lookup of the name, or after `waitMs`. */
  readonly waited: Promise<void>;
  endWait(): void;
}

/**
 * Resolves the host names of instances for DNS answers. A name that does not resolve in time has no addresses.
 *
 * A lookup that hangs occupies a thread for many seconds, so each *group* of names gets only a part of every bound. The names of a
 * service are a group. A name whose last lookup has timed out belongs to one further group instead, which all services share.
 * At most one lookup of a name runs at a time, and it ends the requests of all groups for that name.
 */
export class NameCache {
  readonly #lookup: NameLookup;
  readonly #clock: Clock;
  /** The results, oldest first. */
  readonly #entries = new Map<string, Entry>();
  /** The requests that run or wait for their turn, oldest first. */
  #requests: LookupRequest[] = [];
  /** The group of each running lookup, by name. */
  readonly #running = new Map<string, Group>();
  /** The group of each waiting question. */
  readonly #waiting: Group[] = [];
  #isStopped = false;

  constructor(lookup: NameLookup, clock: Clock) {
    this.#lookup = lookup;
    this.#clock = clock;
  }

  /**
   * Never rejects.
   * @param service - the service that has an instance with this host name.
   */
  async addressesOf(name: string, service: string): Promise<readonly Host[]> {
    const group = this.#entries.get(name)?.hasTimedOut ? TIMED_OUT : service;
    const known = this.#entry(name, NAME_BOUNDS.usableMs);
    const request = this.#entry(name, NAME_BOUNDS.freshMs) === undefined ? this.#request(name, group) : undefined;
    if (known !== undefined || !hasRoom("pendingMax", this.#waiting, group)) return known?.hosts ?? [];
    this.#waiting.push(group);
    await request?.waited;
    this.#waiting.splice(this.#waiting.indexOf(group), 1);
    return this.#entry(name, NAME_BOUNDS.usableMs)?.hosts ?? [];
  }

  /** Starts no further lookups. */
  stop(): void {
    this.#isStopped = true;
  }

  #entry(name: string, ageMsMax: number): Entry | undefined {
    const entry = this.#entries.get(name);
    return entry !== undefined && this.#clock.nowMs() - entry.atMs < ageMsMax ? entry : undefined;
  }

  /** Returns the group's request for a name, which it adds if necessary; undefined if there is no room for it. */
  #request(name: string, group: Group): LookupRequest | undefined {
    const existing = this.#requests.find((one) => one.name === name && one.group === group);
    if (existing !== undefined) return existing;
    const groups = this.#requests.map((one) => one.group);
    if (!hasRoom("pendingMax", groups, group)) return undefined;
    const { promise: waited, resolve } = Promise.withResolvers<void>();
    const timer = this.#clock.setTimer(NAME_BOUNDS.waitMs, resolve);
    const endWait = (): void => {
      timer.cancel();
      resolve();
    };
    const request: LookupRequest = { name, group, waited, endWait };
    this.#requests.push(request);
    if (this.#canRun(request)) void this.#run(request);
    return request;
  }

  #canRun({ name, group }: LookupRequest): boolean {
    return !this.#isStopped && !this.#running.has(name) && hasRoom("runningMax", [...this.#running.values()], group);
  }

  async #run({ name, group }: LookupRequest): Promise<void> {
    this.#running.set(name, group);
    await this.#resolve(name);
    this.#running.delete(name);
    for (const request of this.#requests) if (request.name === name) request.endWait();
    this.#requests = this.#requests.filter((request) => request.name !== name);
    const next = this.#requests.find((request) => this.#canRun(request));
    if (next !== undefined) void this.#run(next);
  }

  async #resolve(name: string): Promise<void> {
    const startMs = this.#clock.nowMs();
    try {
      const found = (await this.#lookup(name)).slice(0, NAME_BOUNDS.addressesMax);
      const hosts = found.flatMap(({ address }) => hostOf(address) ?? []);
      this.#store(name, { hosts, atMs: this.#clock.nowMs(), hasTimedOut: false });
    } catch {
      const atMs = this.#clock.nowMs();
      // Keep the last addresses while they are usable, because the failure may be a short one of the resolver.
      const last = this.#entry(name, NAME_BOUNDS.usableMs);
      const result = last?.hosts.length ? last : { hosts: [], atMs };
      this.#store(name, { ...result, hasTimedOut: atMs - startMs >= NAME_BOUNDS.waitMs });
    }
  }

  #store(name: string, entry: Entry): void {
    this.#entries.delete(name);
    this.#entries.set(name, entry);
    if (this.#entries.size > NAME_BOUNDS.namesMax) this.#entries.delete(this.#entries.keys().next().value!);
  }
}

/** Whether a group can take one more place. @param taken - the group of each place that is taken. */
function hasRoom(bound: keyof typeof NAME_BOUNDS.total, taken: readonly Group[], group: Group): boolean {
  const { total, perGroup } = NAME_BOUNDS;
  return taken.length < total[bound] && taken.filter((one) => one === group).length < perGroup[bound];
}
