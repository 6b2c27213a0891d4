import { DisterError, type KvRecord, LIMITS, type LogId, type Service } from "@dister/types";
import type { Caller, Consistency } from "@dister/types/internal";
import type { ServiceListener, ServiceReads } from "../features/services/service-reads.ts";
import type { Answer } from "../gateway/reads.ts";
import { HEARTBEAT_SILENT_MS_MAX } from "../peers/client-messages.ts";
import type { CachedWatch, Copy } from "./cached-watch.ts";
import type { ServicesCopy } from "./copies.ts";
import type { WatchCache } from "./watch-cache.ts";

/** Thrown when the cache cannot answer a read, which must then be forwarded to a server. */
export const NOT_CACHED = new DisterError("DISTER_ERR_BEHIND", { reason: "its cache has no recent state" });

/** How long DNS waits for its copy to become current, in milliseconds. Some resolvers give up after a second. */
const DNS_HOLD_MS = 500;

type AuthenticatedCall = { readonly auth: { readonly caller: Pick<Caller, "secret"> } };
type Subject = "keys" | "services";

/**
 * Answers the local reads of a client node from its cache.
 *
 * A watch answers a read only if its copy includes everything that this node has already returned or written. Readers therefore
 * never go back in time, and they see their own writes. Without a server, the copy is returned as it is, and marked as stale.
 * Such an answer promises no order.
 */
export class ClientReads implements ServiceReads {
  readonly #cache: WatchCache;
  readonly #tally: { hit(): void; miss(): void };
  /** The highest log id of any read, write, or watch that this client node has answered, separately for keys and for services. */
  #returned: Record<Subject, LogId> = { keys: 0, services: 0 };

  constructor(parts: { cache: WatchCache; tally: { hit(): void; miss(): void } }) {
    this.#cache = parts.cache;
    this.#tally = parts.tally;
  }

  /** Forgets all log ids and empties the cache. Called when the node changes to another cluster. */
  reset(): void {
    this.#returned = { keys: 0, services: 0 };
    this.#cache.reset();
  }

  /**
   * The log id that a server must have applied before it answers a request from this client node, so that the answer is not older
   * than an earlier one.
   */
  get minLogId(): LogId {
    return Math.max(this.#returned.keys, this.#returned.services);
  }

  /**
   * Records the log id of an answer that a server has given to this client node. Later reads then return data that is at least as
   * new.
   */
  answered(logId: LogId, subjects: readonly Subject[] = ["keys", "services"]): void {
    for (const subject of subjects) this.#returned[subject] = Math.max(this.#returned[subject], logId);
  }

  /**
   * Reads a key from the cache.
   * @throws DisterError {@link NOT_CACHED}, `DISTER_ERR_TOKEN`, `DISTER_ERR_DENIED`, as do the other reads.
   */
  async kv(key: string, { auth }: AuthenticatedCall): Promise<Answer<KvRecord | undefined>> {
    const watch = this.#cache.key(auth.caller.secret, key);
    const answer = await this.#read(watch, "keys", ({ record }) => record);
    return { ...answer, metadata: { cached: true, ageMs: watch!.ageMs, logId: answer.logId, ...answer.metadata } };
  }

  services(_consistency: Consistency, { auth }: AuthenticatedCall): Promise<Answer<readonly Service[]>> {
    return this.#readServices(this.#cache.services(auth.caller.secret), (copy) => copy.services());
  }

  service(name: string, _consistency: Consistency, { auth }: AuthenticatedCall): Promise<Answer<Service | undefined>> {
    // The name `*` cannot be cached, because a watch takes it to mean all services.
    const watch = name === "*" ? undefined : this.#cache.services(auth.caller.secret, name);
    return this.#readServices(watch, (copy) => copy.service(name));
  }

  /** Resolves when the copy of a watch of DNS can be read. */
  ready(watch: CachedWatch<ServicesCopy>): Promise<Answer<null>> {
    return this.#read(watch, "services", () => null, watch.logId === undefined ? undefined : DNS_HOLD_MS);
  }

  onServiceChanged(listener: ServiceListener): void {
    this.#cache.onServiceChanged(listener);
  }

  /** A stale answer comes from the copy of DNS if that is newer. The caller's own watch has proved its right to the data. */
  async #readServices<T>(
    watch: CachedWatch<ServicesCopy> | undefined,
    read: (copy: ServicesCopy) => T,
  ): Promise<Answer<T>> {
    const answer = await this.#read(watch, "services", read);
    const { kept } = this.#cache;
    if (!answer.metadata?.stale || kept?.logId === undefined || kept.logId <= answer.logId) return answer;
    const { copy, logId, changedLogId } = kept;
    this.answered(changedLogId, ["services"]);
    return { value: read(copy), logId, metadata: { ...answer.metadata, logId } };
  }

  /** @param holdMs - by default, the time within which the heartbeat detects a lost server, and tries the next one. */
  async #read<C extends Copy, T>(
    watch: CachedWatch<C> | undefined,
    subject: Subject,
    read: (copy: C) => T,
    holdMs = HEARTBEAT_SILENT_MS_MAX,
  ): Promise<Answer<T>> {
    // The bound is fixed before the wait. Answers that this node gives during the wait are concurrent with this read.
    const needed = this.#returned[subject];
    const isHit = watch?.includes(needed) === true;
    if (isHit) this.#tally.hit();
    else {
      this.#tally.miss();
      await watch?.reach(needed, holdMs);
    }
    if (watch?.logId === undefined) throw watch?.denial ?? NOT_CACHED;
    const { logId, ageMs } = watch;
    const isStale = !isHit && !watch.includes(needed);
    if (ageMs > LIMITS.cacheStaleMsMax) throw NOT_CACHED;
    // Record `changedLogId`, not `logId`. Otherwise every read would force the other watches to catch up, even if it showed no
    // change.
    this.answered(watch.changedLogId, [subject]);
    return { value: read(watch.copy), logId, ...(isStale && { metadata: { stale: true, ageMs, logId } }) };
  }
}
