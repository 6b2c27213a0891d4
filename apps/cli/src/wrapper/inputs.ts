import type { Client } from "@dister/client";
import { parseTrial, restartKey, sleep, trialKey } from "@dister/model";
import { isDisterError } from "@dister/types";
import { systemClock } from "@dister/types/system";
import { keyNotFound } from "../kv/kv.ts";
import { parseEnvironment } from "./environment.ts";
import type { Followed, Inputs, Target } from "./targets.ts";

export interface InputParts {
  readonly client: Client;
  readonly signal: AbortSignal;
  readonly onChange: () => void;
  readonly log: (line: string) => void;
}

/** Milliseconds for which a start with a saved environment waits for the cluster; longer than most elections. */
const START_MS = 2_000;
const RETRY_MS = 1_000;

/** Follows the environment of a service, its trial, and restarts. Without the cluster, all remain as they are. */
export class InputFollower implements Followed {
  readonly key: string | undefined;
  /** Undefined while the token cannot read it. */
  restartKey: string | undefined;
  inputs: Inputs = { stored: { id: "stored", environment: { variables: {} } } };
  readonly #service: string;
  readonly #parts: InputParts;
  /** The keys that cannot be read, so that an outage is one line of the log. */
  readonly #failing = new Set<string>();

  constructor(service: string, key: string | undefined, parts: InputParts) {
    this.key = key;
    this.restartKey = restartKey(service);
    this.#service = service;
    this.#parts = parts;
  }

  /**
   * Resolves when there is an environment, and goes on until the signal aborts.
   * @throws DisterError if the key is missing, or the token cannot read it.
   */
  async start(saved: Target | undefined): Promise<void> {
    const { key } = this;
    if (key !== undefined) {
      await this.#readFirst(key, saved);
      void this.#follow([key, trialKey(key)], () => this.#readValue(key));
    }
    void this.#follow([trialKey(restartKey(this.#service))], () => this.#readRestart());
  }

  async #readFirst(key: string, saved: Target | undefined): Promise<void> {
    const { signal } = this.#parts;
    for (;;) {
      try {
        return await this.#readValue(key, START_MS * (saved ? 1 : 5));
      } catch (error) {
        if (!isDisterError(error) || !error.retryable) throw error;
        this.#note(key, `cannot read ${key}${saved ? "" : ", and none is saved"}: ${error.message}`);
      }
      if (saved !== undefined) break;
      await sleep(systemClock, RETRY_MS, signal);
    }
    this.inputs = { stored: saved };
  }

  /** Reads the value and its trial from one state, so that the end of a rollout restarts nothing. */
  async #readValue(key: string, timeoutMs?: number): Promise<void> {
    const { client, signal } = this.#parts;
    const then = [key, trialKey(key)].map((name) => ({ op: "get", key: name }) as const);
    const [record, trial] = (await client.txn({ then }, { signal, timeoutMs })).results;
    const stored = record && {
      id: `stored ${record.modifyIndex}`,
      environment: parseEnvironment(record.value),
      version: record.version,
    };
    this.inputs = { ...this.inputs, ...(stored && { stored }), trial: parseTrial(trial?.value) };
    if (!record) throw keyNotFound(key);
  }

  async #readRestart(): Promise<void> {
    const { client, signal } = this.#parts;
    const name = restartKey(this.#service);
    try {
      const restart = parseTrial((await client.kv.record(trialKey(name), { signal }))?.value);
      [this.inputs, this.restartKey] = [{ ...this.inputs, restart }, name];
    } catch (error) {
      if (isDisterError(error, "DISTER_ERR_DENIED")) this.restartKey = undefined;
      throw error;
    }
  }

  /** Reads at first and after each change of a key, one read at a time. */
  async #follow(keys: readonly string[], read: () => Promise<void>): Promise<void> {
    const { client, signal, onChange } = this.#parts;
    const subject = keys[0]!;
    const note = (error: Error): void => this.#note(subject, `cannot read ${subject}: ${error.message}`);
    let reading = Promise.resolve();
    const readAgain = async (): Promise<void> => {
      while (!signal.aborted) {
        const error = await read().then(
          () => void this.#failing.delete(subject),
          (thrown: Error) => thrown,
        );
        onChange();
        if (error !== undefined) note(error);
        if (!isDisterError(error) || !error.retryable) return;
        await sleep(systemClock, RETRY_MS, signal);
      }
    };
    const readInTurn = (): Promise<void> => {
      reading = reading.then(readAgain);
      return reading;
    };
    const watch = async (key: string): Promise<void> => {
      let isFirst = true;
      for await (const { type } of client.watch({ key }, { signal })) {
        if (isFirst || type !== "progress") await readInTurn();
        isFirst = false;
      }
    };
    await Promise.all(
      keys.map(async (key) => {
        while (!signal.aborted) {
          // A refused token can be replaced. The read reports the refusal.
          await watch(key).catch(readInTurn);
          await sleep(systemClock, 30 * RETRY_MS, signal);
        }
      }),
    );
  }

  #note(subject: string, line: string): void {
    if (this.#parts.signal.aborted || this.#failing.has(subject)) return;
    this.#failing.add(subject);
    this.#parts.log(line);
  }
}
