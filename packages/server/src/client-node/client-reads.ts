import {
  type Caller,
  type Consistency,
  DisterError,
  type KvRecord,
  LIMITS,
  type LogId,
  type Service,
} from "@dister/types";
import type { ServiceListener, ServiceReads } from "../features/services/service-reads.ts";
import type { Answer } from "../gateway/reads.ts";
import { HEARTBEAT_SILENT_MS_MAX } from "../peers/client-messages.ts";
import type { CachedWatch, Copy } from "./cached-watch.ts";
import type { ServicesCopy } from "./copies.ts";
import type { WatchCache } from "./watch-cache.ts";

/** Thrown for a read that a server must answer. */
export const NOT_CACHED = new DisterError("DISTER_ERR_BEHIND", { reason: "its cache has no recent state" });

type Call = { readonly auth: { readonly caller: Pick<Caller, "secret"> } };
type Subject = "keys" | "services";

/**
 * Local reads of a client node. A watch can answer if it includes everything that this node has returned or written. Thus, its
 * readers never see older keys or services, and they see their own writes. Only answers that are marked as stale can be older:
 * a service than any earlier answer, and a key than other stale keys.
 */
export class ClientReads implements ServiceReads {
  readonly #cache: WatchCache;
  readonly #tally: { hit(): void; miss(): void };
  /** Newest log ids that this node has returned or written. */
  #returned: Record<Subject, LogId> = { keys: 0, services: 0 };
  /** The log id that a stale key must include. A stale answer does not raise it, or one read would make other keys unreadable. */
  #staleKeysMin: LogId = 0;

  constructor(parts: { cache: WatchCache; tally: { hit(): void; miss(): void } }) {
    this.#cache = parts.cache;
    this.#tally = parts.tally;
  }

  /** For a change to another cluster. */
  reset(): void {
    this.#returned = { keys: 0, services: 0 };
    this.#staleKeysMin = 0;
    this.#cache.reset();
  }

  /** Log id that a server must have applied before it answers. */
  get minLogId(): LogId {
    return Math.max(this.#returned.keys, this.#returned.services);
  }

  /** Records the log id of a server's answer: later reads return this state or a newer one. */
  answered(logId: LogId, subjects: readonly Subject[] = ["keys", "services"]): void {
    for (const subject of subjects) this.#returned[subject] = Math.max(this.#returned[subject], logId);
    if (subjects.includes("keys")) this.#staleKeysMin = Math.max(this.#staleKeysMin, logId);
  }

  /** @throws DisterError {@link NOT_CACHED}, `DISTER_ERR_TOKEN`, `DISTER_ERR_DENIED`, as do the other reads. */
  async kv(key: string, { auth }: Call): Promise<Answer<KvRecord | undefined>> {
    const watch = this.#cache.key(auth.caller.secret, key);
    const answer = await this.#read(watch, "keys", ({ record }) => record);
    return { ...answer, metadata: { cached: true, ageMs: watch!.ageMs, logid: answer.logId, ...answer.metadata } };
  }

  services(_consistency: Consistency, { auth }: Call): Promise<Answer<readonly Service[]>> {
    return this.#read(this.#cache.services(auth.caller.secret), "services", (copy) => copy.services());
  }

  service(name: string, _consistency: Consistency, { auth }: Call): Promise<Answer<Service | undefined>> {
    // For a watch, this name means all services.
    const watch = name === "*" ? undefined : this.#cache.services(auth.caller.secret, name);
    return this.#read(watch, "services", (copy) => copy.service(name));
  }

  /** Resolves when the copy of a kept watch can be read. */
  ready(watch: CachedWatch<ServicesCopy>): Promise<Answer<null>> {
    return this.#read(watch, "services", () => null);
  }

  onServiceChanged(listener: ServiceListener): void {
    this.#cache.onServiceChanged(listener);
  }

  async #read<C extends Copy, T>(
    watch: CachedWatch<C> | undefined,
    subject: Subject,
    read: (copy: C) => T,
  ): Promise<Answer<T>> {
    // What this node returns during the wait is concurrent with this read.
    const [needed, staleKeysMin] = [this.#returned[subject], this.#staleKeysMin];
    const isHit = watch?.includes(needed) === true;
    if (isHit) this.#tally.hit();
    else {
      this.#tally.miss();
      // Within this time, the heartbeat detects a lost server, which ends the wait.
      await watch?.reach(needed, HEARTBEAT_SILENT_MS_MAX);
    }
    if (watch?.logId === undefined) throw watch?.denial ?? NOT_CACHED;
    const { logId, ageMs } = watch;
    const isStale = !isHit && !watch.includes(needed);
    if (ageMs > LIMITS.cacheStaleMsMax || (subject === "keys" && logId < staleKeysMin)) throw NOT_CACHED;
    // Not `logId`: each read would make the other watches catch up, although it has shown no change.
    if (isStale) this.#returned[subject] = Math.max(this.#returned[subject], watch.changedLogId);
    else this.answered(watch.changedLogId, [subject]);
    return { value: read(watch.copy), logId, ...(isStale && { metadata: { stale: true, ageMs, logid: logId } }) };
  }
}
