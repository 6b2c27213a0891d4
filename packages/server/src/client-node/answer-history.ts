import { hash } from "node:crypto";
import { listed, viewService } from "@dister/model";
import { type KvRecord, LIMITS, type LogId, type Service, type WatchEvent } from "@dister/types/internal";

/** The newest answer about a key or a service. */
interface LastAnswer {
  readonly logId: LogId;
  /**
   * The `modifyIndex`, or undefined if there was no record. A server's reply about a service has no index, so this is its digest.
   * It is null after the event of a watch, because every older copy lacks that change.
   */
  readonly version: number | string | undefined | null;
}

/**
 * Remembers what a client node has last answered about each key and service. The cache can have several copies of one record, for
 * different tokens or in the list of all services, and the loss of a server can leave them at different log ids.
 *
 * A copy is *superseded* if it is older than the last answer and differs from it. Its age alone proves nothing, because the log id
 * of an unchanged copy does not advance. Each `accept` method returns false for a superseded copy, and otherwise records the answer.
 */
export class AnswerHistory {
  readonly #keys = new Map<string, LastAnswer>();
  readonly #services = new Map<string, LastAnswer>();
  /** The newest list of all services, with the `modifyIndex` of each. */
  #list = { logId: 0, versions: new Map<string, number>() };
  readonly #digests = new WeakMap<Service, string>();

  acceptKey(key: string, record: KvRecord | undefined, logId: LogId): boolean {
    const last = this.#keys.get(key);
    if (last !== undefined && logId < last.logId) return last.version === record?.modifyIndex;
    remember(this.#keys, key, { logId, version: record?.modifyIndex });
    return true;
  }

  acceptService(name: string, service: Service | undefined, logId: LogId): boolean {
    if (this.#isSuperseded(name, service, logId)) return false;
    remember(this.#services, name, { logId, version: service?.modifyIndex });
    return true;
  }

  acceptList(services: readonly Service[], logId: LogId): boolean {
    const byName = new Map(services.map((service) => [service.name, service]));
    const names = new Set([...byName.keys(), ...this.#services.keys(), ...this.#list.versions.keys()]);
    if ([...names].some((name) => this.#isSuperseded(name, byName.get(name), logId))) return false;
    if (logId > this.#list.logId) {
      this.#list = { logId, versions: new Map(services.map(({ name, modifyIndex }) => [name, modifyIndex])) };
    }
    return true;
  }

  /** Records a server's reply with a whole service. */
  forwardedService(name: string, view: unknown, logId: LogId): void {
    remember(this.#services, name, { logId, version: digestOf(view) });
  }

  /** Records a change that a watch has shown. */
  watched(event: WatchEvent): void {
    const answer = { logId: event.logid, version: null };
    if ("key" in event) remember(this.#keys, event.key, answer);
    if (event.type === "instance" || event.type === "settings" || event.type === "record") {
      remember(this.#services, event.name, answer);
    }
  }

  #isSuperseded(name: string, service: Service | undefined, logId: LogId): boolean {
    if (logId < this.#list.logId && this.#list.versions.get(name) !== service?.modifyIndex) return true;
    const last = this.#services.get(name);
    if (last === undefined || logId >= last.logId) return false;
    if (service === undefined || typeof last.version !== "string") return last.version !== service?.modifyIndex;
    if (!this.#digests.has(service)) this.#digests.set(service, digestOf(viewService(listed(service) ?? service)));
    return last.version !== this.#digests.get(service);
  }
}

/** Stores an answer unless it is older than the last. The map keeps as many recent names as the cache can have watches. */
function remember(answers: Map<string, LastAnswer>, name: string, answer: LastAnswer): void {
  if (answer.logId <= (answers.get(name)?.logId ?? 0)) return;
  answers.delete(name);
  answers.set(name, answer);
  if (answers.size > LIMITS.cacheWatchesMax) answers.delete(answers.keys().next().value!);
}

function digestOf(view: unknown): string {
  return hash("sha256", JSON.stringify(view));
}
