import { assertReportable, sleep } from "@dister/model";
import { isDisterError, type LogId, logIdIndex } from "@dister/types";
import { CALL_OPTIONS, type CallOptions } from "../connection/caller.ts";
import type { Core } from "../connection/core.ts";
import { Listeners } from "../connection/listeners.ts";
import type { ConfigReporter } from "../connection/platform.ts";
import { assertFunction, assertOptions, checkedTimeout, invalid } from "../connection/settings.ts";
import type { Scope } from "../connection/tasks.ts";
import { decodeJson, encodeJson } from "../connection/values.ts";
import { Kv } from "../kv/kv.ts";
import { LeasedRegistration } from "../services/leased-registration.ts";
import { SupervisedRegistration } from "../services/register.ts";
import type { Registration } from "../services/registration.ts";
import { parseVersion, type StandardSchema, type Version } from "./config-schema.ts";
import { ConfigSource, type ConfigState } from "./config-source.ts";
import { followTrial, type TrialState } from "./config-trial.ts";

/** Options of `config`. `signal` and `timeoutMs` apply only until the first value is available. */
export interface ConfigOptions<Input> extends CallOptions {
  /** The value to use while the key does not exist. It passes through the schema like stored JSON. */
  readonly initial?: Input | undefined;
  /**
   * Makes this instance take part in rollouts of the key: it uses the value that a rollout is trying, and reports which version
   * it uses. Under `dister run`, the default is the instance that `dister run` has registered.
   */
  readonly registration?: Registration | undefined;
}

/** The typed value of a key that contains JSON. It stays current until `close`, and does not keep the process alive. */
export interface Config<Output, Input = Output> extends Disposable {
  /** The output of the schema for the newest valid value. */
  readonly value: Output;
  /**
   * True if `value` may be outdated: it was taken from a cache or from `initial` because the cluster did not answer, the client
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
  assertOptions(options, ["initial", "registration", ...CALL_OPTIONS]);
  const registration = checkedRegistration(options.registration, key);
  assertFunction(schema?.["~standard"]?.validate, "schema.~standard.validate");
  const timeoutMs = checkedTimeout(options.timeoutMs ?? core.settings.timeoutMs);
  const text = options.initial === undefined ? undefined : encodeJson(options.initial, key);
  const definition = { key, schema, initial: text === undefined ? undefined : await parseVersion(schema, key, text) };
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
    const reporter = registration ?? core.platform.supervision?.()?.openReporter((error) => core.tasks.report(error));
    if (reporter !== undefined) core.tasks.run(() => config.followTrials(reporter));
    return config;
  } catch (error) {
    scope.end();
    throw error;
  }
}

function checkedRegistration(registration: unknown, key: string): LeasedRegistration | undefined {
  if (registration === undefined || registration instanceof SupervisedRegistration) return undefined;
  if (!(registration instanceof LeasedRegistration)) {
    throw invalid("registration", typeof registration, "the awaited result of register()");
  }
  assertReportable(key);
  return registration;
}

/**
 * Implements {@link Config}. It chooses between the value stored in the key (`#state`) and a new value that a rollout is trying
 * on this instance (`#trial`). The new value wins if it passes the schema. After the rollout has ended, the new value stays in
 * use until `#state` is up to date, so that the application never briefly sees the old value again.
 */
class FollowedConfig<Output, Input> implements Config<Output, Input> {
  readonly #core: Core;
  readonly #source: ConfigSource<Output>;
  readonly #scope: Scope;
  readonly #listeners: Listeners<Output>;
  /** The `update` calls that are waiting to see their own write, each with the log id of that write. */
  readonly #updates = new Map<Scope, LogId>();
  #state: ConfigState<Output>;
  #trial: TrialState<Output> = {};
  #reporter: ConfigReporter | undefined;
  /**
   * The value that the application gets: the new value that a rollout is trying on this instance, if it is valid, and otherwise
   * the value stored in the key.
   */
  #version: Version<Output>;

  constructor(core: Core, source: ConfigSource<Output>, state: ConfigState<Output>, scope: Scope) {
    this.#core = core;
    this.#listeners = new Listeners(core.tasks);
    this.#source = source;
    this.#state = state;
    this.#version = state.version;
    this.#scope = scope;
  }

  get value(): Output {
    return this.#version.value;
  }

  get stale(): boolean {
    const isFollowing = this.#state.logid !== undefined && !this.#source.isFailing && !this.#scope.signal.aborted;
    return !isFollowing || this.#core.caller.state.status !== "connected";
  }

  onChange(listener: (value: Output) => unknown): () => void {
    return this.#listeners.add(listener);
  }

  async update(change: (stored: Input) => Input, options: CallOptions = {}): Promise<void> {
    assertOptions(options, CALL_OPTIONS);
    const { platform, settings, tasks } = this.#core;
    const logid = await this.#write(change, options);
    if (logid <= (this.#state.logid ?? 0)) return;
    const waiting = tasks.scope(this.#scope.signal);
    this.#updates.set(waiting, logid);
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
    this.#state = state;
    for (const [waiting, logid] of this.#updates) if (logid <= (state.logid ?? 0)) waiting.end();
    this.#apply();
  }

  async followTrials(reporter: ConfigReporter): Promise<void> {
    const { signal } = this.#scope;
    this.#reporter = reporter;
    this.#apply();
    try {
      for await (const trial of followTrial(this.#core, this.#source.definition, reporter.startId, signal)) {
        this.#trial = trial;
        this.#apply();
      }
    } finally {
      this.#reporter = undefined;
      reporter.report(this, undefined);
    }
  }

  #apply(): void {
    const state = this.#state;
    if (logIdIndex(state.logid ?? 0) >= (this.#trial.untilIndex ?? Number.POSITIVE_INFINITY)) this.#trial = {};
    const { accepted, refused = state.refused } = this.#trial;
    const used = accepted ? { trial: accepted.id } : { version: state.number };
    this.#reporter?.report(this, { key: this.#source.definition.key, ...used, refused });
    const { version } = accepted ?? state;
    // Compare the JSON text and not the schema's output, which may be a Set or a class instance without a JSON form.
    if (version.text === this.#version.text) return;
    this.#version = version;
    void this.#listeners.emit(this.value);
  }

  async #write(change: (stored: Input) => Input, options: CallOptions): Promise<LogId> {
    const { key, schema, initial } = this.#source.definition;
    const kv = new Kv(this.#core.caller, "");
    for (;;) {
      const record = await kv.record(key, options);
      const stored = decodeJson(record?.value ?? (initial ?? this.#state.version).text, key);
      const { text } = await parseVersion(schema, key, encodeJson(await change(stored as Input), key));
      const kept = { ifModifyIndex: record?.modifyIndex ?? 0, lease: record?.lease, flags: record?.flags };
      try {
        return (await kv.set(key, text, { ...options, ...kept })).logid;
      } catch (error) {
        if (!isDisterError(error, "DISTER_ERR_CONFLICT")) throw error;
      }
    }
  }
}
