import { DisterError, isDisterError, type LogId } from "@dister/types";
import { sleep } from "@dister/types/internal/timers";
import { CALL_OPTIONS, type CallOptions } from "../connection/caller.ts";
import type { Core } from "../connection/core.ts";
import { Listeners } from "../connection/listeners.ts";
import { assertFunction, assertOptions, checkedTimeout } from "../connection/settings.ts";
import { isRetryable, type Scope } from "../connection/tasks.ts";
import { decodeJson, encodeJson } from "../connection/values.ts";
import { Kv } from "../kv/kv.ts";
import { parseVersion, type StandardSchema } from "./config-schema.ts";
import { ConfigSource, type ConfigState } from "./config-source.ts";

/** Options of `config`. `signal` and `timeoutMs` apply only until the first value is available. */
export interface ConfigOptions<Input> extends CallOptions {
  /** The value to use while the key is known not to exist. It passes through the schema like stored JSON. */
  readonly initial?: Input | undefined;
  /**
   * The value to start with if neither a node nor the file in `cacheDir` has a valid one. It may contradict what is stored. Default:
   * none, so `config` rejects then. It passes through the schema like stored JSON.
   */
  readonly guess?: Input | undefined;
}

/** The typed value of a key that contains JSON. It stays current until `close`, and does not keep the process alive. */
export interface Config<Output, Input = Output> extends Disposable {
  /** The output of the schema for the newest valid value. */
  readonly value: Output;
  /**
   * True if `value` may be outdated: it is the `guess`, it was taken from a cache because the cluster did not answer, the client
   * has lost its connection to the cluster, or the cluster refuses the client's token.
   */
  readonly stale: boolean;
  /** Calls a listener with each new value, until the returned function is called. Its errors go to `onError` of the client. */
  onChange(listener: (value: Output) => unknown): () => void;
  /**
   * Reads the stored JSON, passes it to `change`, and writes the result. The JSON includes fields that the schema does not know.
   * If another client has written in between, it starts over. The key keeps its lease and flags. Waits up to `timeoutMs` until
   * `value` shows the change.
   * @throws DisterError `DISTER_ERR_INVALID` if the result fails the schema; nothing is written then.
   */
  update(change: (stored: Input) => Input, options?: CallOptions): Promise<void>;
  /** Stops following the key. `value` keeps its last value. */
  close(): void;
}

export async function openConfig<Output, Input>(
  core: Core,
  key: string,
  schema: StandardSchema<Output, Input>,
  options: ConfigOptions<Input> = {},
): Promise<Config<Output, Input>> {
  assertOptions(options, ["initial", "guess", ...CALL_OPTIONS]);
  assertFunction(schema?.["~standard"]?.validate, "schema.~standard.validate");
  const timeoutMs = checkedTimeout(options.timeoutMs ?? core.settings.timeoutMs);
  const parse = (value?: Input) =>
    value === undefined ? undefined : parseVersion(schema, key, encodeJson(value, key));
  const definition = { key, schema, initial: await parse(options.initial), guess: await parse(options.guess) };
  const source = new ConfigSource(core, definition);
  const scope = core.tasks.scope();
  const states = source.follow(scope.signal);
  const first = states.next();
  try {
    const state = await core.tasks.runFor(options.signal, (signal) =>
      Promise.race([first.then(({ value }) => value), source.fallBack(signal, timeoutMs)]),
    );
    const config = new FollowedConfig<Output, Input>(core, source, state, scope);
    core.tasks.run(async () => {
      try {
        for (let next = first; ; next = states.next()) config.receive((await next).value);
      } catch (error) {
        if (!scope.signal.aborted) throw error;
      }
    });
    return config;
  } catch (error) {
    scope.end();
    throw definition.initial === undefined ? error : explainInitial(error, key);
  }
}

/** Adds to the error of a start why `initial` was not used, if the key's value is unknown. */
function explainInitial(error: unknown, key: string): unknown {
  if (!isDisterError(error) || !(isRetryable(error) || error.code === "DISTER_ERR_INVALID")) return error;
  const advice = `initial applies only if '${key}' is known to be missing. To start without a valid value from the cluster, give connect a cacheDir, or give config a guess`;
  return new DisterError(error.code, error.details, {
    message: `${error.message}. The option ${advice}`,
    cause: error,
  });
}

/** Implements {@link Config}, with the states that a {@link ConfigSource} yields. */
class FollowedConfig<Output, Input> implements Config<Output, Input> {
  readonly #core: Core;
  readonly #source: ConfigSource<Output>;
  readonly #scope: Scope;
  readonly #listeners: Listeners<Output>;
  /** The `update` calls that are waiting to see their own write, each with the log id of that write. */
  readonly #updates = new Map<Scope, LogId>();
  #state: ConfigState<Output>;
  #isGuess: boolean;

  constructor(core: Core, source: ConfigSource<Output>, state: ConfigState<Output>, scope: Scope) {
    this.#core = core;
    this.#listeners = new Listeners(core.tasks);
    this.#source = source;
    this.#state = state;
    this.#isGuess = state.version === source.definition.guess;
    this.#scope = scope;
  }

  get value(): Output {
    return this.#state.version.value;
  }

  get stale(): boolean {
    const isFollowing = this.#state.logId !== undefined && !this.#source.isFailing && !this.#scope.signal.aborted;
    return this.#isGuess || !isFollowing || this.#core.caller.state.status !== "connected";
  }

  onChange(listener: (value: Output) => unknown): () => void {
    return this.#listeners.add(listener);
  }

  async update(change: (stored: Input) => Input, options: CallOptions = {}): Promise<void> {
    assertOptions(options, CALL_OPTIONS);
    const { platform, settings, tasks } = this.#core;
    const logId = await this.#write(change, options);
    if (logId <= (this.#state.logId ?? 0)) return;
    const waiting = tasks.scope(this.#scope.signal);
    this.#updates.set(waiting, logId);
    await sleep(platform.clock, options.timeoutMs ?? settings.timeoutMs, waiting.signal).finally(tasks.hold());
    this.#updates.delete(waiting);
    waiting.end();
  }

  close(): void {
    this.#scope.end();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  receive(state: ConfigState<Output>): void {
    this.#scope.signal.throwIfAborted();
    // Compare the JSON text and not the schema's output, which may be a Set or a class instance without a JSON form.
    const isChanged = state.version.text !== this.#state.version.text;
    // Keep the same output while the text stays the same.
    this.#state = isChanged ? state : { ...state, version: this.#state.version };
    this.#isGuess = state.version === this.#source.definition.guess;
    for (const [waiting, logId] of this.#updates) if (logId <= (state.logId ?? 0)) waiting.end();
    if (isChanged) void this.#listeners.emit(this.value);
  }

  async #write(change: (stored: Input) => Input, options: CallOptions): Promise<LogId> {
    const { key, schema, initial } = this.#source.definition;
    const kv = new Kv(this.#core.caller, "");
    for (;;) {
      const record = await kv.record(key, options);
      const stored = decodeJson(record?.value ?? (initial ?? this.#state.version).text, key);
      const { text } = await parseVersion(schema, key, encodeJson(await change(stored as Input), key));
      const lease = record?.lease === undefined ? {} : { lease: record.lease };
      const kept = { ifModifyIndex: record?.modifyIndex ?? 0, ...lease, flags: record?.flags };
      try {
        return (await kv.set(key, text, { ...options, ...kept })).logId;
      } catch (error) {
        if (!isDisterError(error, "DISTER_ERR_CONFLICT")) throw error;
      }
    }
  }
}
