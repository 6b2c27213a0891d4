import { DisterError, type KvRecord, LIMITS, type LogId, type Service } from "@dister/types";
import type { Caller, Consistency } from "@dister/types/internal";
import type { ServiceListener, ServiceReads } from "../features/services/service-reads.ts";
import type { Answer } from "../gateway/reads.ts";
import { HEARTBEAT_SILENT_MS_MAX } from "../peers/client-messages.ts";
import { ALL_TARGET, type Target } from "../peers/subscription-messages.ts";
import type { Cache } from "./cache.ts";
import type { StateCopy } from "./state-copy.ts";
import type { Entry } from "./subscription.ts";

/** Thrown when the cache cannot answer a read, which must then be forwarded to a server. */
export const NOT_CACHED = new DisterError("DISTER_ERR_BEHIND", { reason: "its cache has no recent state" });

/** How long DNS waits for its copy to become current, in milliseconds. Some resolvers give up after a second. */
const DNS_HOLD_MS = 500;

type AuthenticatedCall = { readonly auth: { readonly caller: Pick<Caller, "secret"> } };
type Subject = "keys" | "services";

/**
 * Answers the local reads of a client node from its cache.
 *
 * A copy answers a read only if it includes everything that this node has already returned or written. Readers therefore
 * never go back in time, and they see their own writes. Without a server, the copy is returned as it is, and marked as stale.
 * Such an answer promises no order.
 */
export class ClientReads implements ServiceReads {
  readonly #cache: Cache;
  readonly #tally: { hit(): void; miss(): void };
  /** The highest log id of any read, write, or watch that this client node has answered, separately for keys and for services. */
  #returned: Record<Subject, LogId> = { keys: 0, services: 0 };

  constructor(parts: { cache: Cache; tally: { hit(): void; miss(): void } }) {
    this.#cache = parts.cache;
    this.#tally = parts.tally;
  }

  /** Forgets all log ids and empties the cache. Called when the node changes to another cluster. */
  reset(): void {
    this.#returned = { keys: 0, services: 0 };
    void this.#cache.clear();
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
   * @throws DisterError {@link NOT_CACHED} or `DISTER_ERR_TOKEN`, as do the other reads.
   */
  async kv(key: string, { auth }: AuthenticatedCall): Promise<Answer<KvRecord | undefined>> {
    const entry = this.#cache.use(auth.caller.secret, `key ${key}`);
    const answer = await this.#read(entry, "keys", (copy) => copy.kv(key));
    const { ageMs } = entry!.subscription;
    return { ...answer, metadata: { cached: true, ageMs, logId: answer.logId, ...answer.metadata } };
  }

  services(_consistency: Consistency, call: AuthenticatedCall): Promise<Answer<readonly Service[]>> {
    return this.#readServices(ALL_TARGET, call, (copy) => copy.services());
  }

  service(name: string, _consistency: Consistency, call: AuthenticatedCall): Promise<Answer<Service | undefined>> {
    return this.#readServices(`service ${name}`, call, (copy) => copy.service(name));
  }

  /** Resolves when the copy of a target of DNS can be read. */
  ready(entry: Entry | undefined): Promise<Answer<null>> {
    return this.#read(entry, "services", () => null, entry?.state === "loaded" ? DNS_HOLD_MS : undefined);
  }

  onServiceChanged(listener: ServiceListener): void {
    this.#cache.onServiceChanged(listener);
  }

  /** A stale answer comes from the copy of DNS if that is newer. The caller's own subscription has proved its right to the data. */
  async #readServices<T>(
    target: Target,
    { auth }: AuthenticatedCall,
    read: (copy: StateCopy) => T,
  ): Promise<Answer<T>> {
    const cache = this.#cache;
    const { secret } = auth.caller;
    const own = cache.use(secret, target);
    const all = own?.state === "loaded" ? undefined : cache.find(secret, ALL_TARGET);
    const answer = await this.#read(all?.state === "loaded" ? all : own, "services", read);
    const { kept } = cache;
    if (!answer.metadata?.stale || kept?.state !== "loaded") return answer;
    const { copy } = kept.subscription;
    if (copy.logId <= answer.logId) return answer;
    this.answered(kept.changedLogId, ["services"]);
    return { value: read(copy), logId: copy.logId, metadata: { ...answer.metadata, logId: copy.logId } };
  }

  /** @param holdMs - by default, the time within which the heartbeat detects a lost server, and tries the next one. */
  async #read<T>(
    entry: Entry | undefined,
    subject: Subject,
    read: (copy: StateCopy) => T,
    holdMs = HEARTBEAT_SILENT_MS_MAX,
  ): Promise<Answer<T>> {
    // The bound is fixed before the wait. Answers that this node gives during the wait are concurrent with this read.
    const needed = this.#returned[subject];
    const isHit = entry?.subscription.includes(entry, needed) === true;
    if (isHit) this.#tally.hit();
    else {
      this.#tally.miss();
      await entry?.subscription.reach(entry, needed, holdMs);
    }
    if (entry?.state !== "loaded") throw entry?.denial ?? NOT_CACHED;
    const { copy, ageMs } = entry.subscription;
    const { logId } = copy;
    const isStale = !isHit && !entry.subscription.includes(entry, needed);
    if (isStale && ageMs > LIMITS.cacheStaleMsMax) throw NOT_CACHED;
    // Record `changedLogId`, not `logId`. Otherwise every read would force the other tokens to catch up, even if it showed no change.
    this.answered(entry.changedLogId, [subject]);
    return { value: read(copy), logId, ...(isStale && { metadata: { stale: true, ageMs, logId } }) };
  }
}
