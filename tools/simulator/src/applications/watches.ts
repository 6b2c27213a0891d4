import { isDeepStrictEqual } from "node:util";
import type { WatchEvent } from "@dister/client";
import type { LogId } from "@dister/types";
import type { Application } from "./application.ts";
import type { History, KeyChange } from "./history.ts";
import type { Rule } from "./rules.ts";
import type { Workload } from "./workload.ts";
import { textOf, type World } from "./world.ts";

const PREFIX = "watched/";
const KEYS = ["a", "b", "y", "z"].map((name) => PREFIX + name);
/** Keys between those, with which the state has two parts. */
const FILLERS = Array.from({ length: 500 }, (_, at) => `${PREFIX}m${at}`);
/** Few targets, so that watches share their subscriptions. */
const TARGETS = [{ prefix: PREFIX }, { prefix: PREFIX }, { key: KEYS[0]! }];

/** Watches with fast and slow consumers, and the changes for them. */
export class Watches implements Workload {
  readonly #world: World;
  readonly #watchers = new Set<Watcher>();
  /** Only some runs purge, because a purge excuses a `compacted`. */
  readonly #purges: boolean;
  readonly #purged = new Set<string>();
  #needsFillers: boolean;
  #count = 0;

  constructor(world: World) {
    this.#world = world;
    this.#needsFillers = world.simulation.random("watches").chance(0.25);
    this.#purges = world.simulation.random("purges").chance(0.5);
  }

  start(application: Application): void {
    const { client, random } = application;
    const isFilling = this.#needsFillers;
    const keys = isFilling ? FILLERS : [...new Set([random.pick(KEYS), random.pick(KEYS)])];
    const value = String(++this.#count);
    this.#needsFillers = false;
    const change = (): Promise<unknown> => {
      if (!isFilling && this.#purges && random.chance(0.2)) {
        for (const key of keys) this.#purged.add(key);
        return client.kv.purge(keys);
      }
      return !isFilling && random.chance(0.25)
        ? client.kv.delete(keys)
        : client.kv.set(Object.fromEntries(keys.map((key) => [key, value])));
    };
    if (!isFilling && random.chance(0.25)) application.spawn(() => this.#watch(application, `watch ${value}`));
    else application.spawn(async () => void (await application.await("a change", "time-limits", change())));
  }

  pending(): readonly [Rule, string] | undefined {
    const behind = [...this.#watchers].find(({ application, isCurrent }) => application.host.isAlive && !isCurrent);
    return behind && ["watch-order", `${behind.name} has not become current`];
  }

  async #watch(application: Application, what: string): Promise<void> {
    const world = this.#world;
    const { client, random, host } = application;
    const target = random.pick(TARGETS);
    const signal = application.signal();
    const slowMs = random.pick([0, 0, 5, 300]);
    const watcher = new Watcher(world, application, `${what} of ${application.name}`, target.key ?? PREFIX);
    watcher.purged = this.#purged;
    const from = random.chance(0.3) ? random.pick(random.pick(world.cluster.histories).keyChanges)?.logId : undefined;
    if (from !== undefined) watcher.continueAfter(from);
    const events = client.watch(target, { signal, previous: random.chance(0.2), ...(from && { from }) });
    world.log(`${watcher.name} follows ${JSON.stringify(target)} from ${from}`);
    this.#watchers.add(watcher);
    for (;;) {
      const result = await application.await(what, "watch-order", events.next());
      if ("error" in result) world.fail("watch-order", `${watcher.name} has thrown ${textOf(result.error)}`);
      if ("error" in result || result.value.done) break;
      const event = result.value.value;
      watcher.receive(event);
      if ("key" in event && event.key.startsWith(`${PREFIX}m`)) continue;
      if (slowMs > 0 && !world.isRecovering) await host.sleep(random.next() * (random.chance(0.02) ? 15_000 : slowMs));
      if (random.chance(0.01)) return void (this.#watchers.delete(watcher) && (await events.return()));
    }
    this.#watchers.delete(watcher);
    if (!signal.aborted && !application.isClosing) world.fail("watch-order", `${watcher.name} has ended by itself`);
  }
}

/** Compares the events of one watch with the history of the cluster. */
class Watcher {
  readonly application: Application;
  readonly name: string;
  /** The keys for which a purge has been sent. */
  purged: ReadonlySet<string> = new Set();
  readonly #world: World;
  readonly #prefix: string;
  #state: Extract<WatchEvent, { type: "put" }>[] = [];
  /** Undefined until the state is complete. */
  #cursor: { readonly history: History; position: number; logId: LogId } | undefined;

  constructor(world: World, application: Application, name: string, prefix: string) {
    this.application = application;
    this.name = name;
    this.#world = world;
    this.#prefix = prefix;
  }

  get isCurrent(): boolean {
    return this.#cursor?.history === this.#world.cluster.history && this.#next() === undefined;
  }

  continueAfter(logId: LogId): void {
    const history = this.#world.cluster.historyOf(logId);
    this.#cursor = { history, logId, position: history.keyChanges.findLastIndex((one) => one.logId <= logId) + 1 };
  }

  receive(event: WatchEvent): void {
    this.#world.count(event.type === "compacted" ? "compacted watches" : "events of watches");
    const problem = this.#cursor === undefined ? this.#receiveState(event) : this.#receiveChange(event);
    if (problem !== undefined) this.#world.fail("watch-order", `${this.name} got ${JSON.stringify(event)}: ${problem}`);
  }

  #receiveState(event: WatchEvent): string | undefined {
    if (event.type === "put") return void this.#state.push(event);
    const state = this.#state.splice(0);
    if (event.type === "compacted") return undefined;
    if (event.type !== "progress") return "the state is incomplete";
    this.continueAfter(event.logId);
    const expected = [...this.#cursor!.history.keysAt(event.logId)].filter(([key]) => key.startsWith(this.#prefix));
    const got = new Map(state.map(({ key, value }) => [key, value]));
    if (got.size === state.length && isDeepStrictEqual(got, new Map(expected))) return undefined;
    return `the state is ${JSON.stringify([...got])}, expected ${JSON.stringify(expected)}`;
  }

  #receiveChange(event: WatchEvent): string | undefined {
    const cursor = this.#cursor!;
    const next = this.#next();
    const { cluster } = this.#world;
    if (event.type === "compacted") {
      this.#cursor = undefined;
      const missed = cursor.history.keyChanges.slice(cursor.position);
      if (missed.some(({ key }) => key.startsWith(this.#prefix) && this.purged.has(key))) return undefined;
      // No run has as many changes as a node retains.
      return cursor.history === cluster.history ? "no change is lost" : undefined;
    }
    if (cluster.historyOf(event.logId) !== cursor.history) return "it is from another cluster";
    if (event.logId < cursor.logId) return `it follows ${cursor.logId}`;
    cursor.logId = event.logId;
    const expected = next && { logId: next.logId, key: next.key, value: next.record?.value };
    if (event.type === "progress")
      return next && next.logId <= event.logId ? `${JSON.stringify(expected)} is missing` : undefined;
    const got = {
      logId: event.logId,
      key: "key" in event && event.key,
      value: "value" in event ? event.value : undefined,
    };
    cursor.position++;
    return isDeepStrictEqual(got, expected) ? undefined : `expected ${JSON.stringify(expected)}`;
  }

  /** Returns the next change that the watch must get. */
  #next(): KeyChange | undefined {
    const cursor = this.#cursor!;
    const changes = cursor.history.keyChanges;
    while (changes[cursor.position]?.key.startsWith(this.#prefix) === false) cursor.position++;
    return changes[cursor.position];
  }
}
