import { DisterError, isDisterError, LIMITS, type LogId, logIdIndex } from "@dister/types";
import type { OperationReply, WatchEvent } from "@dister/types/internal";
import { sleep } from "@dister/types/internal/timers";
import type { CallOptions } from "../connection/caller.ts";
import type { Core } from "../connection/core.ts";
import { isRetryable } from "../connection/tasks.ts";
import { decodeRecord, type Value } from "../connection/values.ts";
import { ignoreMissingKey } from "../kv/kv.ts";
import { followState } from "../watches/watch-state.ts";
import { ConfigFile } from "./config-file.ts";
import { parseVersion, type StandardSchema, type Version } from "./config-schema.ts";

export interface ConfigDefinition<Output> {
  readonly key: string;
  readonly schema: StandardSchema<Output, unknown>;
  readonly initial: Version<Output> | undefined;
  readonly guess: Version<Output> | undefined;
}

/**
 * The value of a configuration key, including all changes up to `logId`. `logId` is absent if the cluster did not deliver the
 * current value in time at the start, so that a cached or guessed value is used instead.
 */
export interface ConfigState<Output> {
  readonly version: Version<Output>;
  readonly logId?: LogId;
}

type History = OperationReply<"kv.history">;

/** Milliseconds for which a start waits for the current value before it uses a fallback; longer than most elections. */
const FALLBACK_MS = 2_000;

/**
 * Determines the value of a configuration, by the same rules at the start and later. If the key is missing, the initial value
 * applies. An invalid value is reported and skipped, and so is a missing key if there is no initial value. The initial value never
 * stands in for a value that is unknown; only the guess does.
 */
export class ConfigSource<Output> {
  readonly #core: Core;
  readonly definition: ConfigDefinition<Output>;
  readonly #file: ConfigFile | undefined;
  /** The value to start with if the cluster provides none: the value in the cache file, or else the guess. */
  readonly #ownVersion: Promise<Version<Output> | undefined>;
  /** The value in use; undefined during the start. */
  #version: Version<Output> | undefined;
  #isFailing = false;

  constructor(core: Core, definition: ConfigDefinition<Output>) {
    const { cacheDir } = core.settings;
    this.#core = core;
    this.definition = definition;
    this.#file = cacheDir === undefined ? undefined : new ConfigFile(core, cacheDir, definition.key);
    this.#ownVersion = this.#cached().then((cached) => cached ?? definition.guess);
  }

  /** True after the watch has failed, for example because the token was refused, until the watch delivers its next state. */
  get isFailing(): boolean {
    return this.#isFailing;
  }

  /**
   * Watches the configuration key, and yields the value to use: first the current value, and then again as the key changes.
   * @throws the reason of the signal. Before the first value, it also throws if there is no valid value, or the token cannot read
   * the key.
   */
  async *follow(signal: AbortSignal): AsyncGenerator<ConfigState<Output>, never> {
    const { key, initial, guess } = this.definition;
    const isRepeated = (error: unknown): boolean => {
      this.#isFailing = true;
      return this.#version !== undefined || isRetryable(error);
    };
    const readHistory = () => this.#core.tasks.retry(() => this.#history({ signal }), signal, isRepeated);
    const recordOf = (event: WatchEvent) => (event.type === "put" ? decodeRecord(event, "") : undefined);
    for await (const { entries, changes, logId } of followState(
      this.#core,
      { key },
      { signal, isRepeated },
      recordOf,
    )) {
      const current = entries.get(key);
      if (changes === undefined) {
        // Search only the versions up to this state, because the watch will deliver the later ones.
        const findEarlier = async () => this.#newestValid(await readHistory(), logIdIndex(logId));
        this.#version = await this.#resolve(current?.value, findEarlier);
      }
      // If the newest value is bad, the last good one of these changes applies.
      for (const record of changes ?? []) this.#version = await this.#resolve(record?.value);
      const version = this.#version!;
      this.#isFailing = false;
      if (version !== guess) this.#file?.save(version === initial ? null : version.text);
      yield { version, logId };
    }
    throw signal.reason;
  }

  /**
   * Returns a value to start with while {@link follow} has not yielded anything: the value in a node's local state, or else the
   * value in the cache file, or else the guess. It first waits briefly for `follow` to deliver the current value, unless
   * no node is reachable.
   * @param signal - the caller must abort it once it has a first value from either method, or gives up.
   */
  async fallBack(signal: AbortSignal, timeoutMs: number): Promise<ConfigState<Output>> {
    signal.throwIfAborted();
    const { platform, tasks } = this.#core;
    const waitMs = Math.min(FALLBACK_MS, timeoutMs);
    const waited = sleep(platform.clock, waitMs, signal);
    const expired = sleep(platform.clock, timeoutMs, signal);
    const own = await this.#ownVersion;
    const options = { signal, timeoutMs: own ? waitMs : timeoutMs };
    try {
      const stored = await this.#read(options, own !== undefined);
      await waited;
      signal.throwIfAborted();
      const findEarlier = async () =>
        this.#newestValid(await this.#history(options, "local"), Number.POSITIVE_INFINITY);
      const local = await this.#resolve(stored, findEarlier);
      this.#version ??= local;
    } catch (error) {
      if (own === undefined) await expired;
      else if (!isDisterError(error, "DISTER_ERR_PEER_UNREACHABLE")) await waited;
      signal.throwIfAborted();
      if (own === undefined) throw error;
      tasks.report(error);
      this.#version ??= own;
    }
    return { version: this.#version };
  }

  /**
   * Returns the value to use: the stored value if it is valid, and otherwise the last valid value.
   * @param findEarlier - searches the key's history. Pass it if this process has not received the earlier changes.
   * @throws DisterError if there is no valid value.
   */
  async #resolve(
    stored: Value | undefined,
    findEarlier?: () => Promise<Version<Output> | undefined>,
  ): Promise<Version<Output>> {
    const parsed = await this.#parse(stored);
    if (!(parsed instanceof DisterError)) return parsed;
    const valid = (await findEarlier?.()) ?? this.#version ?? (await this.#ownVersion);
    if (valid === undefined) throw parsed;
    this.#core.tasks.report(parsed);
    return valid;
  }

  /** Returns the valid value in the cache file. If the file says that the key was missing, that is the initial value. */
  async #cached(): Promise<Version<Output> | undefined> {
    const saved = this.#file?.read();
    if (saved === undefined) return undefined;
    const parsed = await this.#parse(saved ?? undefined);
    return parsed instanceof DisterError ? undefined : parsed;
  }

  /**
   * Returns the newest valid version at or before a log index, which is the value that a process watching all along would use.
   * Undefined if the history has none.
   */
  async #newestValid({ current, versions }: History, index: number): Promise<Version<Output> | undefined> {
    const { initial } = this.definition;
    for (const record of [current, ...versions]) {
      if (record === null || record.modifyIndex > index) continue;
      const parsed = await this.#parse(decodeRecord(record, "").value);
      if (!(parsed instanceof DisterError)) return parsed;
      // The key was missing before its first version, so the initial value has replaced all older ones.
      if (record.version === 1 && initial !== undefined) break;
    }
    return undefined;
  }

  /**
   * Validates a stored value. Returns the error instead of throwing it.
   * @param stored - undefined for a missing key.
   */
  async #parse(stored: Value | undefined): Promise<Version<Output> | DisterError> {
    const { key, schema, initial } = this.definition;
    if (stored !== undefined) return await parseVersion(schema, key, stored).catch((error: DisterError) => error);
    return initial ?? new DisterError("DISTER_ERR_KEY_NOT_FOUND", { key }, { message: `key '${key}' does not exist` });
  }

  /**
   * Reads the key from the local state of a node.
   * @param isBrief - give up after two attempts at each node.
   */
  async #read(options: CallOptions, isBrief: boolean): Promise<Value | undefined> {
    const { caller, settings } = this.#core;
    const query = { key: this.definition.key, consistency: "local" } as const;
    const retries = isBrief ? 2 * settings.urls.length - 1 : settings.retries;
    const record = await caller.call("kv.get", { query, retries }, options).catch(ignoreMissingKey);
    return record && decodeRecord(record, "").value;
  }

  #history(options: CallOptions, consistency?: "local"): Promise<History> {
    const query = { key: this.definition.key, limit: LIMITS.keyVersionsMax, consistency };
    return this.#core.caller.call("kv.history", { query, isBackground: true }, options);
  }
}
