import { DisterError, isDisterError } from "@dister/types";
import type { CallOptions } from "./caller.ts";
import type { WatchEvent } from "./instances.ts";
import type { KvClient } from "./kv.ts";
import { decodeJson, type KvRecord } from "./values.ts";
import type { Watched, WatchOptions } from "./watch.ts";

/** A schema of Zod, Valibot, ArkType, or any other library with the Standard Schema interface (standardschema.dev). */
export interface StandardSchema<T> {
  readonly "~standard": {
    readonly version: 1;
    readonly vendor: string;
    readonly validate: (value: unknown) => SchemaResult<T> | Promise<SchemaResult<T>>;
    readonly types?: { readonly input: unknown; readonly output: T } | undefined;
  };
}

type SchemaResult<T> =
  | { readonly value: T; readonly issues?: undefined }
  | { readonly issues: readonly { readonly message: string; readonly path?: readonly unknown[] | undefined }[] };

export interface ConfigOptions<T> extends CallOptions {
  /** Value while the key does not exist; default: {@link openConfig} rejects. */
  readonly initial?: T;
  /** Called when the key has an invalid value, or the token is rejected: the last valid value remains in use. */
  readonly onInvalid?: (error: DisterError) => void;
}

/** A typed value of a key with JSON text, which follows the key until `close`. */
export interface Config<T> extends AsyncIterable<T>, Disposable {
  /** The last valid value. */
  readonly value: T;
  /**
   * Validates and writes a value that is computed from the current one; repeated if another client has written in between.
   * @throws DisterError `DISTER_ERR_INVALID`: nothing was written.
   */
  update(change: (value: T) => T): Promise<void>;
  close(): void;
}

interface ConfigParts {
  readonly kv: KvClient;
  readonly watch: (watched: Watched, options: WatchOptions) => AsyncIterable<WatchEvent>;
}

/** @throws DisterError `DISTER_ERR_KEY_NOT_FOUND` without `initial`, `DISTER_ERR_INVALID` for an invalid first value. */
export async function openConfig<T>(
  parts: ConfigParts,
  key: string,
  schema: StandardSchema<T>,
  options: ConfigOptions<T> = {},
): Promise<Config<T>> {
  const { initial, onInvalid = () => undefined, ...call } = options;
  const record = await parts.kv.record(key, call);
  if (record === undefined && initial === undefined) throw new DisterError("DISTER_ERR_KEY_NOT_FOUND");
  const value = record === undefined ? initial! : await parsed(key, schema, record);
  return new FollowedConfig(parts, { key, schema, initial, onInvalid }, value);
}

class FollowedConfig<T> implements Config<T> {
  readonly #parts: ConfigParts;
  readonly #source: {
    key: string;
    schema: StandardSchema<T>;
    initial: T | undefined;
    onInvalid: (error: DisterError) => void;
  };
  readonly #closed = new AbortController();
  #value: T;
  /** Number of changes of the value. */
  #changes = 0;
  #changed: () => void = () => undefined;
  /** Resolves with the next change, or with the end. */
  #next: Promise<void>;

  constructor(
    parts: ConfigParts,
    source: { key: string; schema: StandardSchema<T>; initial: T | undefined; onInvalid: (error: DisterError) => void },
    value: T,
  ) {
    this.#parts = parts;
    this.#source = source;
    this.#value = value;
    this.#next = this.#nextChange();
    void this.#follow();
  }

  get value(): T {
    return this.#value;
  }

  async update(change: (value: T) => T): Promise<void> {
    const { key, schema, initial } = this.#source;
    for (;;) {
      const record = await this.#parts.kv.record(key);
      const current = record === undefined ? initial! : await parsed(key, schema, record);
      const value = await validated(key, schema, change(current));
      try {
        const condition = record === undefined ? { ifAbsent: true } : { ifModifyIndex: record.modifyIndex };
        await this.#parts.kv.set(key, JSON.stringify(value), condition);
        return;
      } catch (error) {
        if (!isDisterError(error, "DISTER_ERR_CONFLICT")) throw error;
      }
    }
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<T, void> {
    for (let seen = -1; ; ) {
      if (seen === this.#changes) await this.#next;
      if (this.#closed.signal.aborted) return;
      seen = this.#changes;
      yield this.#value;
    }
  }

  close(): void {
    this.#closed.abort();
    this.#changed();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #nextChange(): Promise<void> {
    return new Promise((resolve) => {
      this.#changed = resolve;
    });
  }

  async #follow(): Promise<void> {
    const { key, schema, initial, onInvalid } = this.#source;
    // The current state, at the start and after `compacted`, has no event for a missing key.
    let isMissing = true;
    for await (const event of this.#parts.watch({ key }, { signal: this.#closed.signal, onRefused: onInvalid })) {
      const isDeleted = event.type === "delete" || (event.type === "progress" && isMissing);
      isMissing = event.type === "compacted";
      // After an accidental deletion, the last value remains in use.
      if (event.type !== "put" && !(isDeleted && initial !== undefined)) continue;
      try {
        const value = event.type === "put" ? await parsed(key, schema, event) : initial!;
        if (JSON.stringify(value) === JSON.stringify(this.#value)) continue;
        this.#value = value;
        this.#changes++;
      } catch (error) {
        if (!isDisterError(error)) throw error;
        onInvalid(error);
        continue;
      }
      const changed = this.#changed;
      this.#next = this.#nextChange();
      changed();
    }
  }
}

async function parsed<T>(key: string, schema: StandardSchema<T>, { value }: Pick<KvRecord, "value">): Promise<T> {
  return validated(key, schema, decodeJson(value, key));
}

async function validated<T>(key: string, schema: StandardSchema<T>, value: unknown): Promise<T> {
  const result = await schema["~standard"].validate(value);
  if (result.issues === undefined) return result.value;
  const [{ message, path = [] } = { message: "a valid value" }] = result.issues;
  const names = path.map((step) =>
    String(typeof step === "object" && step !== null && "key" in step ? step.key : step),
  );
  const field = [`value of ${key}`, ...names].join(".");
  // The value can be secret, so only the message of the schema is repeated.
  throw new DisterError("DISTER_ERR_INVALID", { field, got: "an invalid value", allowed: message });
}
