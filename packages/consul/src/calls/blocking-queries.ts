import { WaitingWatches } from "@dister/model";
import type { AdapterReply, AdapterRequest, Backend, Clock, Rng } from "@dister/types";
import { durationMs } from "../base/duration.ts";
import { ConsulError } from "../base/errors.ts";
import { foldedName } from "../base/ids.ts";
import { ChangeIndexes } from "./change-indexes.ts";
import type { Call, Query } from "./route.ts";
import { VisibleNames } from "./visible-names.ts";

const WAIT_MS = 5 * 60_000;
export const WAIT_MS_MAX = 10 * 60_000;
/** Random extension of a wait. Clients hang up after a fifteenth. */
const JITTER = 1 / 20;

interface Components {
  readonly backend: Backend;
  readonly clock: Clock;
  readonly rng: Pick<Rng, "next">;
}

/** Answers reads, with `index` after the next change of their result. A waiting one costs a timer and nothing else. */
export class BlockingQueries {
  readonly indexes: ChangeIndexes;
  readonly #components: Components;
  readonly #waiting: WaitingWatches;
  readonly #stopListening: readonly (() => void)[];

  constructor(components: Components) {
    const { state } = components.backend;
    this.#components = components;
    this.indexes = new ChangeIndexes(state);
    this.#waiting = new WaitingWatches(components.clock, () => state.appliedLogId());
    let access = state.access();
    this.#stopListening = [
      // Each query verifies its token again.
      state.onCommands(() => {
        if (access !== state.access()) this.#waiting.wakeAll(state.appliedLogId());
        access = state.access();
      }),
      state.onChange((event) => {
        this.indexes.changed(event);
        this.#waiting.changed(event.type === "service" ? { ...event, name: foldedName(event.name) } : event);
      }),
      state.onReset((logId) => {
        this.indexes.reset();
        this.#waiting.wakeAll(logId);
      }),
    ];
  }

  async answer(
    query: Query,
    { query: parameters, access }: Call,
    request: Pick<AdapterRequest, "signal" | "hold" | "turn" | "url">,
  ): Promise<AdapterReply> {
    const { backend, clock, rng } = this.#components;
    const { known, waitMs, isStale, maxStaleMs } = optionsOf(parameters);
    const endMs = clock.nowMs() + waitMs * (1 + rng.next() * JITTER);
    await (query.needs && access.require(query.needs));
    const sync = () => backend.sync(isStale && backend.freshness().ageMs <= maxStaleMs ? "local" : "linearizable");
    await sync();
    if (isStale && known > this.indexes.applied) await backend.sync("linearizable").catch(() => undefined);
    // An index beyond the log is from another cluster, or from before a restore. A lower one makes the client start again.
    const waits = known > 0 && known <= this.indexes.applied;
    if (waits) request.hold();
    let index: number;
    let visible: VisibleNames;
    for (;;) {
      if (!query.isSmall?.()) await request.turn();
      // Fails for a revoked token.
      visible = new VisibleNames(access, query.right);
      // A list changes with the roles too.
      const rulesIndex = query.needs === undefined ? backend.state.access().rulesIndex : 0;
      // Clients take any other index than their own for a change.
      index = Math.max(query.index(visible), rulesIndex, waits ? known : 1);
      if (!waits || index > known || clock.nowMs() >= endMs) break;
      await this.#waiting.next(query.targets, endMs - clock.nowMs(), request.signal);
      await (query.needs && access.require(query.needs));
      // A stale node may have missed changes.
      if (backend.freshness().isStale || backend.freshness().ageMs > maxStaleMs) await sync();
    }
    const isShared = waits && index > known && !query.isSmall?.();
    const bodyName = isShared && this.#bodyName(query, request.url, index, visible);
    const reply = { ...query.reply(visible), ...(bodyName && { bodyName }) };
    await (query.needs && access.require(query.needs));
    const freshness = backend.freshness();
    // As in Consul, the age is 0 for the answers of a leader.
    const isExact = !freshness.isStale && (!isStale || backend.leader() === backend.self);
    const headers = {
      "X-Consul-Index": String(index),
      "X-Consul-KnownLeader": String(!freshness.isStale),
      "X-Consul-LastContact": String(isExact ? 0 : Math.ceil(freshness.ageMs)),
    };
    return { ...reply, headers: { ...reply.headers, ...headers } };
  }

  /** Equal for queries with the same body. The index of keys covers all of it; that of the catalog omits some fields. */
  #bodyName({ targets }: Query, url: string, index: number, { prefixes }: VisibleNames): string {
    const isExact = targets.every(({ type }) => type === "key" || type === "prefix");
    const common = url.replaceAll(/(?<=[?&])(?:index|wait|token)=[^&]*&?/g, "");
    return JSON.stringify([isExact ? index : this.indexes.applied, common, prefixes]);
  }

  stop(): void {
    for (const stop of this.#stopListening) stop();
    this.#waiting.stop();
  }
}

/** How long a blocking query waits; undefined if its `wait` is invalid. */
export function waitMsOf(parameters: URLSearchParams): number | undefined {
  const waitMs = durationMs(parameters.get("wait") || "0");
  return waitMs === undefined ? undefined : Math.min(waitMs || WAIT_MS, WAIT_MS_MAX);
}

function optionsOf(parameters: URLSearchParams) {
  const index = parameters.get("index") ?? "";
  if (!/^\d{0,20}$/.test(index)) throw new ConsulError(400, "Invalid index");
  const waitMs = waitMsOf(parameters);
  if (waitMs === undefined) throw new ConsulError(400, "Invalid wait time");
  const maxStaleMs = durationMs(parameters.get("max_stale") || "0");
  if (maxStaleMs === undefined) throw new ConsulError(400, `Invalid max_stale value "${parameters.get("max_stale")}"`);
  const isStale = parameters.has("stale") || maxStaleMs > 0;
  if (isStale && parameters.has("consistent")) {
    throw new ConsulError(400, "Cannot specify ?stale with ?consistent, conflicting semantics.");
  }
  return {
    known: Number(index),
    waitMs,
    isStale,
    maxStaleMs: maxStaleMs || Number.POSITIVE_INFINITY,
  };
}
