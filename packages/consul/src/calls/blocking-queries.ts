import { WaitingWatches } from "@dister/model/watches";
import { type ChangeEvent, type Clock, logIdIndex, type Rng } from "@dister/types";
import { type AdapterReply, type AdapterRequest, type Backend, type BodyKey, tokenIdOf } from "@dister/types/internal";
import { durationMs } from "../base/duration.ts";
import { ConsulError } from "../base/errors.ts";
import { pathOf } from "../base/ids.ts";
import type { ConsulCall } from "./call.ts";
import type { ChangeIndexes } from "./change-indexes.ts";
import type { Query } from "./route.ts";
import { type TopicSource, Topics, topicKey } from "./topics.ts";
import { NO_NAMES, VisibleNames } from "./visible-names.ts";

const WAIT_MS = 5 * 60_000;
export const WAIT_MS_MAX = 10 * 60_000;
/** A wait is extended by a random fraction up to this. It must stay below 1/15, after which clients hang up. */
const JITTER = 1 / 20;
const NOT_IN_QUESTION = ["index", "wait", "token"];
/** A query also waits for the revocation of its token, as a topic with this prefix and the id of the token. */
const TOKEN_TOPIC = "token ";

const DEFAULT_OPTIONS = /* @__PURE__ */ optionsOf(new URLSearchParams());

interface Components {
  readonly backend: Backend;
  readonly clock: Clock;
  readonly rng: Pick<Rng, "next">;
  readonly indexes: ChangeIndexes;
  readonly sources: readonly TopicSource[];
}

/**
 * Answers reads. A read with the parameter `index` (a blocking query) is answered after the next change of its result. A waiting
 * query costs only a timer.
 */
export class BlockingQueries {
  readonly #components: Components;
  readonly #waiting: WaitingWatches;
  readonly #stopListening: readonly (() => void)[];
  /** After a restore, an index can stand for another state. */
  #resetCount = 0;

  constructor(components: Components) {
    const { state } = components.backend;
    this.#components = components;
    this.#waiting = new WaitingWatches(components.clock, () => state.appliedLogId());
    let access = state.access();
    this.#stopListening = [
      state.onCommands(() => {
        if (access.rulesIndex !== state.access().rulesIndex) this.#waiting.wakeAll(state.appliedLogId());
        else if (access !== state.access()) this.#wakeRevoked();
        access = state.access();
      }),
      state.onChange((event) => this.#changed(event)),
      state.onReset((logId) => {
        this.#resetCount++;
        for (const part of [components.indexes, ...components.sources]) part.reset();
        this.#waiting.wakeAll(logId);
      }),
    ];
  }

  async answer(
    query: Query,
    { query: parameters, access, secret }: ConsulCall,
    request: Pick<AdapterRequest, "signal" | "hold" | "turn" | "url" | "hasSmallBody">,
  ): Promise<AdapterReply> {
    const { backend, clock, rng, indexes } = this.#components;
    const { known, waitMs, isStale, maxStaleMs } = parameters.size === 0 ? DEFAULT_OPTIONS : optionsOf(parameters);
    const endMs = clock.nowMs() + waitMs * (1 + rng.next() * JITTER);
    const allowing = query.needs && access.require(query.needs);
    if (allowing !== undefined) await allowing;
    const sync = () => backend.sync(isStale && backend.freshness().ageMs <= maxStaleMs ? "local" : "linearizable");
    await sync();
    if (isStale && known > indexes.applied) await backend.sync("linearizable").catch(() => undefined);
    // Do not wait for an index beyond the log, which comes from another cluster or from before a restore. The lower index in the
    // reply makes the client start again.
    const waits = known > 0 && known <= indexes.applied;
    if (waits) request.hold();
    const asked = (): string => question(request.url, parameters);
    const isCached = (): boolean =>
      query.sources !== undefined &&
      request.hasSmallBody?.(bodyKeyOf(asked(), new VisibleNames(access, query), query.sources())) === true;
    let index: number;
    let visible: VisibleNames;
    for (;;) {
      if (!query.isSmall?.(isCached)) await request.turn();
      // For a list, this throws if the token has been revoked. Any other query is checked again before its reply.
      visible = query.needs === undefined ? new VisibleNames(access, query) : NO_NAMES;
      // The content of a list depends on the caller's rights, so a change of the rules raises its index too.
      const rulesIndex = query.needs === undefined ? backend.state.access().rulesIndex : 0;
      // Never return less than the client's index while waiting, because clients treat any different index as a change.
      index = Math.max(query.index(visible), rulesIndex, waits ? known : 1);
      if (!waits || index > known || clock.nowMs() >= endMs) break;
      await this.#waiting.next([query.target, this.#tokenTopic(secret)], endMs - clock.nowMs(), request.signal);
      await (query.needs && access.require(query.needs));
      // A stale node may have missed changes.
      if (backend.freshness().isStale || backend.freshness().ageMs > maxStaleMs) await sync();
    }
    const isShared = query.right === "service:read" || (waits && index > known && !query.isSmall?.(isCached));
    // For a query that names no sources, its index identifies the content.
    const sources = query.sources?.() ?? (isShared ? [this.#resetCount, index, backend.members()] : undefined);
    const bodyKey = sources && bodyKeyOf(asked(), visible, sources);
    const { status, headers: own, body } = query.reply(visible);
    const confirming = query.needs && access.require(query.needs);
    if (confirming !== undefined) await confirming;
    const freshness = backend.freshness();
    // As in Consul, the age is 0 for the answers of a leader.
    const isExact = !freshness.isStale && (!isStale || backend.leader() === backend.self);
    const headers: Record<string, string> = {
      "X-Consul-Index": String(index),
      "X-Consul-KnownLeader": String(!freshness.isStale),
      "X-Consul-LastContact": String(isExact ? 0 : Math.ceil(freshness.ageMs)),
    };
    for (const name in own) headers[name] = own[name]!;
    return { status, headers, body, bodyKey };
  }

  stop(): void {
    for (const stop of this.#stopListening) stop();
    this.#waiting.stop();
  }

  #changed(event: ChangeEvent): void {
    const { indexes, sources } = this.#components;
    if (event.type === "kv") {
      indexes.keyChanged(event);
      this.#waiting.changed(event);
    } else if (event.type !== "lock") {
      const topics = new Topics();
      for (const source of sources) source.changed(event, topics);
      for (const topic of topics) {
        indexes.topicChanged(topic, logIdIndex(event.logId));
        this.#waiting.wakeTopic(topicKey(topic), event.logId);
      }
    }
  }

  #tokenTopic(secret: string | undefined): Query["target"] {
    return { type: "topic", name: TOKEN_TOPIC + (tokenIdOf(secret ?? "") ?? "") };
  }

  /** Wakes the queries that name no stored token, so that each checks its rights again. */
  #wakeRevoked(): void {
    const { state } = this.#components.backend;
    for (const topic of this.#waiting.topics()) {
      const isRevoked = topic.startsWith(TOKEN_TOPIC) && !state.access().tokens.get(topic.slice(TOKEN_TOPIC.length));
      if (isRevoked) this.#waiting.wakeTopic(topic, state.appliedLogId());
    }
  }
}

/** Returns how long a blocking query waits, in milliseconds; undefined if its parameter `wait` is invalid. */
export function waitMsOf(parameters: URLSearchParams): number | undefined {
  const waitMs = durationMs(parameters.get("wait") || "0");
  return waitMs === undefined ? undefined : Math.min(waitMs || WAIT_MS, WAIT_MS_MAX);
}

/** Returns a URL without the parameters that have no effect on the body of its reply. */
function question(url: string, parameters: URLSearchParams): string {
  if (!NOT_IN_QUESTION.some((name) => parameters.has(name))) return url;
  const rest = [...parameters].filter(([name]) => !NOT_IN_QUESTION.includes(name));
  return `${pathOf(url)}?${new URLSearchParams(rest).toString()}`;
}

function bodyKeyOf(
  asked: string,
  { prefixes, names, nodes, showsSecrets }: VisibleNames,
  sources: BodyKey["sources"],
): BodyKey {
  return { name: JSON.stringify([asked, prefixes, names, nodes, showsSecrets]), sources };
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
