import { isDeepStrictEqual } from "node:util";
import { encodeCommand, type Store } from "@dister/store";
import { STATE_VERSION, startIndex } from "@dister/store/internal";
import { type Command, ENTRY_KIND, type LogEntry } from "@dister/types";
import { encodeMembership, LOG_ID_RANDOM_SIZE, membershipOf, NEW_LEASE } from "@dister/types/internal";
import { Random } from "../simulation/random.ts";
import { Violation } from "../simulation/violation.ts";
import { afterCrash, type Backup, catchUp, fromBackup, openReplica, saveBackup } from "./replica.ts";
import { allKeys, Watcher } from "./watcher.ts";

const STEPS = 300;
const LOCK = "lock";
const CLAIM = { type: "lock", name: LOCK, lease: NEW_LEASE, value: "", delayMs: 0, waits: true } as const;

export interface RestoreResult {
  /** Number of restores and recoveries. */
  readonly clusters: number;
  readonly violation: { readonly invariant: string; readonly message: string } | null;
}

/** Simulates clusters that replace each other by restores and recoveries, while programs keep running. */
export async function runRestores(seed: number): Promise<RestoreResult> {
  const run = new RestoreRun(Random.of(seed, "restores"), await openReplica(), await openReplica());
  try {
    await run.bootstrap();
    for (let step = 0; step < STEPS; step++) await run.step();
    await run.verifyWatchers();
    return { clusters: run.clusters, violation: null };
  } catch (error) {
    const invariant = error instanceof Violation ? error.invariant : "exception";
    return { clusters: run.clusters, violation: { invariant, message: (error as Error).message } };
  } finally {
    await run.close();
  }
}

/** A leader and a follower that can be behind. They share one log: consensus is the subject of the other runs. */
class RestoreRun {
  clusters = 0;
  readonly #random: Random;
  readonly #backups: Backup[] = [];
  readonly #watchers: readonly Watcher[];
  /** The highest number of each kind that any cluster has shown. */
  readonly #highest = new Map<string, number>();
  #leader: Store;
  #follower: Store;
  #log: LogEntry[] = [];
  #wallMs = Date.UTC(2027, 0, 1);

  constructor(random: Random, leader: Store, follower: Store) {
    this.#random = random;
    this.#leader = leader;
    this.#follower = follower;
    const members = { leader: () => this.#leader, any: () => random.pick([this.#leader, this.#follower]) };
    this.#watchers = [new Watcher(members), new Watcher(members)];
  }

  /** Applies the first entry of a cluster, which sets its state version. */
  async bootstrap(): Promise<void> {
    const payload = encodeMembership(membershipOf([], STATE_VERSION));
    this.#log.push({ index: 1, term: 1, r: 0, kind: ENTRY_KIND.membership, payload });
    for (const store of [this.#leader, this.#follower]) await catchUp(store, this.#log);
  }

  async step(): Promise<void> {
    const random = this.#random;
    // At most one entry per millisecond, which the guide states as the assumption.
    this.#wallMs += random.pick([1, 1, 1, 2, 1_000, 86_400_000]);
    const draw = random.below(100);
    if (draw < 50) await this.#write(this.#command());
    else if (draw < 70) await random.pick(this.#watchers).receive();
    else if (draw < 77) await catchUp(this.#follower, this.#log);
    else if (draw < 84) await random.pick([this.#leader, this.#follower]).checkpoint();
    else if (draw < 87) this.#leader = await afterCrash(this.#leader, this.#log);
    else if (draw < 90) this.#follower = await afterCrash(this.#follower, this.#log);
    else if (draw < 94) this.#backups.push(await saveBackup(this.#leader, this.#wallMs));
    else if (draw < 96) await this.verifyWatchers();
    else await this.#replace(draw < 99 && this.#backups.length > 0 ? random.pick(this.#backups) : undefined);
    this.#observe("log id", this.#leader.appliedLogId());
    this.#observe("fencing token", this.#leader.lock(LOCK)?.claims[0]?.token);
  }

  /** Lets each watcher catch up, and compares its keys with those of the cluster. */
  async verifyWatchers(): Promise<void> {
    await catchUp(this.#follower, this.#log);
    const expected = new Map(allKeys(this.#leader).map(({ key, value }) => [key, value]));
    for (const watcher of this.#watchers) {
      while (((await watcher.receive()) ?? -1) < this.#leader.appliedLogId());
      if (isDeepStrictEqual(watcher.values, expected)) continue;
      const [got, wanted] = [watcher.values, expected].map((values) => JSON.stringify([...values]));
      throw new Violation("watchers-have-the-state", `got ${got}, expected ${wanted}`);
    }
  }

  async close(): Promise<void> {
    await Promise.all([this.#leader.close(), this.#follower.close()]);
  }

  #command(): Command {
    const key = `k${this.#random.below(8)}`;
    const leases = [...this.#leader.leases()].map(({ id }) => id);
    return this.#random.pick<Command>([
      { type: "kvSet", pairs: [[key, String(this.#wallMs)]] },
      { type: "kvSet", pairs: [[key, String(this.#wallMs)]] },
      { type: "kvDelete", keys: [key] },
      { type: "txn", compare: [], then: [CLAIM], else: [], ttlMs: 10_000 },
      { type: "leaseEnd", leases: leases.slice(0, 2), isExpiry: true },
    ]);
  }

  async #write(command: Command): Promise<void> {
    const payload = encodeCommand({ requestId: `r${this.#wallMs}`, timeMs: 0, wallMs: this.#wallMs, command });
    const index = this.#leader.applied().index + 1;
    const r = this.#random.below(LOG_ID_RANDOM_SIZE);
    this.#log.push({ index, term: 1, r, kind: ENTRY_KIND.command, payload });
    await catchUp(this.#leader, this.#log);
  }

  /** Restores a backup, or without one recovers the follower. Then an empty member joins. */
  async #replace(backup: Backup | undefined): Promise<void> {
    const first = backup === undefined ? this.#follower : await fromBackup(backup);
    for (const store of [this.#leader, this.#follower]) if (store !== first) await store.close();
    const nowMs = this.#wallMs;
    first.renumber(startIndex({ index: first.applied().index, dataMs: backup?.timeMs ?? nowMs, nowMs }));
    await first.checkpoint();
    this.#leader = first;
    this.#follower = await fromBackup(await saveBackup(first, nowMs));
    this.#log = [];
    this.clusters++;
    for (const watcher of this.#watchers) watcher.isReplaced = true;
  }

  #observe(kind: string, number: number | undefined): void {
    if (number === undefined) return;
    const highest = this.#highest.get(kind) ?? 0;
    if (number < highest) throw new Violation("numbers-never-go-back", `${kind} ${number} after ${highest}`);
    this.#highest.set(kind, number);
  }
}
