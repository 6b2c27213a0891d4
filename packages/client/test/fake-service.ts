import { once } from "node:events";
import { setImmediate } from "node:timers/promises";
import { ManualClock, SeededRng } from "@dister/testing";
import type { BalancingState, InstanceView, WatchEvent } from "@dister/types/internal";
import { onTestFinished } from "vitest";
import { type ClientOptions, connect, type Platform } from "../src/index.ts";
import { NODE_HEADERS } from "./fake-node.ts";

type Fields = Partial<Pick<InstanceView, "host" | "port" | "weight" | "tags" | "meta" | "zone"> & BalancingState>;

const CLUSTER = "0123456789abcdef";

/** A node that serves the watch of the service `orders` from events that a test provides, and a client on a manual clock. */
export class FakeService {
  readonly clock = new ManualClock();
  name = "orders";
  readonly errors: Error[] = [];
  /** Number of requests for the state, and of those for changes that are waiting. */
  stateCount = 0;
  waitingCount = 0;
  /** The instances that the last acknowledgment has listed as busy. */
  busy = "";
  /** While it is set, the node answers with this error, or not at all. */
  failure: "silent" | { readonly status: number; readonly code: string } | undefined;
  /** The zone that the node prefers, and how often it was asked for that. */
  preferredZone: string | undefined;
  zoneCount = 0;
  /** The node's corrections, and how often it was asked for them. A node of 0.6.0 has none. */
  corrections: { id: string; definedIndex: number; health: string }[] | undefined = [];
  correctionsCount = 0;
  /** Whether the node says in its replies that it corrects its answers. */
  isCorrecting = false;
  /** The questions for corrections that begin meanwhile never get a reply. */
  isDeaf = false;
  /** Makes the questions for corrections fail, as while the node restarts. */
  isRestarting = false;
  /** Whether the node has the service, and names its zone, although its watches fail. */
  hasStaleState = false;
  #logId = 1;
  /** The history begins after this log id. */
  #oldest = 1;
  readonly #history: WatchEvent[] = [];
  readonly #state = new Map<string, WatchEvent>();
  readonly #positions = new Map<string, number>();
  #changed = Promise.withResolvers<void>();

  connect(options: ClientOptions = {}, components: Partial<Platform> = {}) {
    const client = connect({
      token: "secret",
      onError: (error) => void this.errors.push(error),
      fetch: this.#fetch,
      ...options,
      platform: { clock: this.clock, rng: new SeededRng(1), ...components },
    });
    onTestFinished(() => client.close());
    return client;
  }

  /** Adds or replaces an instance, by default a passing one. */
  set(id: string, { host = `${id}.invalid`, port = 80, weight = 100, tags, meta, zone, ...given }: Fields = {}) {
    if (!this.#positions.has(id)) this.#positions.set(id, this.#positions.size);
    const passing = { mode: "active", health: "passing", sinceMs: 1, definedIndex: 1 } as const;
    const balancing: BalancingState = { ...passing, position: this.#positions.get(id)!, ...given };
    const inUse = balancing.health === "passing";
    const state = inUse ? "passing" : "critical";
    const instance = { id, host, port, weight, tags, meta, checks: [], inUse, state, ...(zone && { zone }) } as const;
    return this.publish({ type: "instance", name: this.name, id, instance, balancing, logId: 0 });
  }

  remove(id: string) {
    return this.publish({ type: "instance", name: this.name, id, instance: null, logId: 0 });
  }

  /** Adds a log entry, and resolves when the clients have applied it. */
  async publish(...events: WatchEvent[]): Promise<number> {
    const logId = ++this.#logId;
    for (const event of events.map((one) => ({ ...one, logId }))) {
      this.#history.push(event);
      if (event.type === "instance" && event.instance === null && !event.lastResort) this.#state.delete(event.id);
      else this.#state.set(event.type === "instance" ? event.id : "", event);
    }
    await this.wake();
    return logId;
  }

  /** Makes changes that the history does not have. */
  async compacted(change: () => unknown): Promise<void> {
    this.#oldest = Number.POSITIVE_INFINITY;
    const changing = change();
    this.#oldest = this.#logId;
    await changing;
  }

  /** Answers the waiting requests. */
  async wake(): Promise<void> {
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
    // Nothing here waits for I/O, so a few turns end all work.
    for (let turn = 0; turn < 4; turn++) await setImmediate();
  }

  /** Moves the clock in steps, after each of which the node answers, as it does when a wait ends. */
  async pass(ms: number): Promise<void> {
    for (let leftMs = ms; leftMs > 0; leftMs -= 5_000) {
      this.clock.advance(Math.min(leftMs, 5_000));
      await this.wake();
    }
  }

  readonly #fetch: typeof fetch = async (input, init) => {
    const { pathname, searchParams } = new URL(new Request(input).url);
    const from = Number(searchParams.get("from") ?? 0);
    this.busy = searchParams.get("busy") ?? this.busy;
    const isWatch = pathname.startsWith("/api/v1/watch/");
    const waits = Number(searchParams.get("waitMs")) > 0 && (!isWatch || from === this.#logId);
    if (waits) await this.#wait(init!.signal!, isWatch);
    while (this.failure === "silent" && isWatch) await this.#wait(init!.signal!, true);
    const correcting = this.isCorrecting ? { isCorrecting: true } : {};
    if (pathname.endsWith("/corrections")) {
      this.correctionsCount++;
      if (this.isDeaf) await once(init!.signal!, "abort").then(() => init!.signal!.throwIfAborted());
      if (this.isRestarting) throw new TypeError("fetch failed");
      const isStale = this.failure !== undefined && searchParams.get("events") === "true";
      const reply = {
        items: this.corrections,
        ...correcting,
        ...(isStale && this.hasStaleState && { events: this.#current(true).events }),
      };
      if (this.corrections !== undefined) return Response.json(reply, { headers: NODE_HEADERS });
      return Response.json({ status: 404, code: "DISTER_ERR_ROUTE", detail: "no such route" }, { status: 404 });
    }
    const isStillLive = this.hasStaleState && pathname.endsWith("/live");
    if (typeof this.failure === "object" && !isStillLive) {
      const { status, code } = this.failure;
      return Response.json({ status, code, detail: `error ${code}` }, { status });
    }
    if (pathname.endsWith("/live")) {
      this.zoneCount++;
      return Response.json({ live: true, preferredZone: this.preferredZone }, { headers: NODE_HEADERS });
    }
    const isOwn = searchParams.get("service") === this.name;
    const data = !isWatch
      ? correcting
      : pathname.endsWith("/state")
        ? this.#current(isOwn)
        : this.#changes(from, isOwn);
    return Response.json({ ...data, logId: this.#logId, cluster: CLUSTER }, { headers: NODE_HEADERS });
  };

  #current(isOwn: boolean) {
    this.stateCount++;
    const position = (event: WatchEvent) => (event.type === "instance" ? event.balancing!.position : -1);
    return { events: isOwn ? [...this.#state.values()].sort((a, b) => position(a) - position(b)) : [], next: null };
  }

  #changes(from: number, isOwn: boolean) {
    if (from < this.#oldest) return { compacted: true };
    return { compacted: false, events: this.#history.filter(({ logId }) => isOwn && logId > from) };
  }

  async #wait(signal: AbortSignal, isWatch: boolean): Promise<void> {
    const aborted = new Promise((resolve) => signal.addEventListener("abort", resolve));
    this.waitingCount += Number(isWatch);
    if (!signal.aborted) await Promise.race([this.#changed.promise, aborted]);
    this.waitingCount -= Number(isWatch);
    signal.throwIfAborted();
  }
}
