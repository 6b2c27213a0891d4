// Follows the keys that make up the versions of an instance: the layers of its environment, and the key of restarts.

import type { Client, KvRecord } from "@dister/client";
import {
  backoffMs,
  environmentKey,
  layeredVariables,
  NO_RELEASE,
  parseEnvironment,
  parseTrial,
  RELEASE_VARIABLE,
  restartKey,
  sleep,
  type Trial,
  trialKey,
  trialStep,
} from "@dister/model";
import { type Clock, DisterError, isDisterError, type Rng } from "@dister/types";
import type { Proposal, SavedVersion, Wanted } from "../core/versions.ts";

/** The dependencies of the components that connect `dister run` to the cluster. */
export interface ClusterParts {
  readonly client: Client;
  readonly clock: Clock;
  readonly rng: Pick<Rng, "next">;
  readonly log: (line: string) => void;
}

export interface FollowOptions {
  readonly service: string;
  /**
   * The keys that contain the environment. They must exist, and a later key overrides an earlier key. An empty list means
   * `SERVICE/env`, which need not exist yet.
   */
  readonly envKeys: readonly string[];
  /** The folder of the program depends on the variable `RELEASE`, so no process can start before the first deploy. */
  readonly needsRelease?: boolean | undefined;
  readonly saved?: SavedVersion | undefined;
  readonly startId: string;
  readonly signal: AbortSignal;
  /**
   * Receives the environment that the processes should run. It is first called when all watched keys have been read, and then
   * after each change.
   */
  readonly onWanted: (wanted: Wanted) => void;
  /**
   * Called for an error that waiting does not cure, such as a refused token or a missing key. The keys are still read again
   * later.
   */
  readonly onRefusal: (error: Error) => void;
}

/** A key's stored record, and its trial if the trial includes this instance. */
interface Layer {
  readonly key: string;
  readonly record?: KvRecord | undefined;
  readonly trial?: Trial | undefined;
}

/**
 * Milliseconds between two attempts after a refusal. Retrying is worthwhile because the token may be replaced, or get further
 * rights.
 */
const REFUSED_RETRY_MS = 30_000;

/**
 * Watches the keys that contain an instance's environment and restart requests, and the new values that rollouts try for those
 * keys. It calls `onWanted` with what the processes should run, but not before every key has been read once. While the cluster is
 * unreachable, the last state of the keys stays in force.
 */
export class FollowedKeys {
  readonly #parts: ClusterParts;
  readonly #options: FollowOptions;
  readonly #envKeys: readonly string[];
  readonly #restartKey: string;
  readonly #layers = new Map<string, Layer>();
  /** The keys whose last read has failed. An outage is logged only once for each key. */
  readonly #failing = new Set<string>();
  /**
   * True if the token cannot read the key through which restarts of the service are requested. The instance still runs, but
   * ignores such requests.
   */
  #isRestartDenied = false;
  /**
   * True if a missing environment key is an error: with explicit keys, or once the default key has existed. Its deletion is then
   * taken for a mistake, and not for a wish to run without variables.
   */
  #areKeysRequired: boolean;

  constructor(parts: ClusterParts, options: FollowOptions) {
    this.#parts = parts;
    this.#options = options;
    this.#envKeys = options.envKeys.length > 0 ? options.envKeys : [environmentKey(options.service)];
    this.#areKeysRequired = options.envKeys.length > 0 || options.saved?.origins?.[0]?.version !== undefined;
    this.#restartKey = restartKey(options.service);
    for (const key of [...this.#envKeys, this.#restartKey]) void this.#follow(key);
  }

  /**
   * The keys for which this instance takes part in rollouts: the keys with its environment, and the key through which restarts
   * are requested, if the token may read it.
   */
  get keys(): readonly string[] {
    return this.#isRestartDenied ? this.#envKeys : [...this.#envKeys, this.#restartKey];
  }

  /** Watches a key, and reads it again whenever its value changes, or the new value that a rollout is trying for it. */
  async #follow(key: string): Promise<void> {
    const { client, clock } = this.#parts;
    const { signal } = this.#options;
    let reading = this.#read(key);
    const readAgain = (): Promise<void> => {
      reading = reading.then(() => this.#read(key));
      return reading;
    };
    const watch = async (watched: string): Promise<void> => {
      while (!signal.aborted) {
        try {
          for await (const { changes } of client.watchState({ key: watched }, { signal })) {
            if (changes?.length !== 0) await readAgain();
          }
        } catch {
          // The watch was refused. A read fails in the same way, and reports the error.
          await readAgain();
          await sleep(clock, REFUSED_RETRY_MS, signal);
        }
      }
    };
    await Promise.all([watch(key), watch(trialKey(key))]);
  }

  async #read(key: string): Promise<void> {
    const { client, clock, rng } = this.#parts;
    const { signal, startId } = this.#options;
    for (let failures = 0; !signal.aborted; failures++) {
      let layer: Layer;
      try {
        // Read the trial before the key. If the trial has just been committed, the key then already has its value, and no process
        // is replaced.
        const trial = parseTrial((await client.kv.record(trialKey(key), { signal }))?.value);
        const isChosen = trial !== undefined && trialStep(trial, startId) !== undefined;
        layer = { key, trial: isChosen ? trial : undefined, record: await client.kv.record(key, { signal }) };
      } catch (error) {
        if (signal.aborted || !this.#isWorthRepeating(key, error as Error)) return;
        await sleep(clock, backoffMs(failures, rng), signal);
        continue;
      }
      this.#failing.delete(key);
      this.#layers.set(key, layer);
      if (key === this.#restartKey) this.#isRestartDenied = false;
      else if (layer.record !== undefined) this.#areKeysRequired = true;
      else if (this.#isMissing(layer)) this.#options.onRefusal(keyNotFound(key));
      return this.#publish();
    }
  }

  #isWorthRepeating(key: string, error: Error): boolean {
    const isRetryable = isDisterError(error) && error.retryable;
    if (!isRetryable && key !== this.#restartKey) this.#options.onRefusal(error);
    const isWorthALine =
      !this.#failing.has(key) && !this.#options.signal.aborted && (key !== this.#restartKey || !isRetryable);
    if (isWorthALine) this.#parts.log(`cannot read ${key}: ${error.message}`);
    this.#failing.add(key);
    if (key === this.#restartKey && isDisterError(error, "DISTER_ERR_DENIED")) {
      this.#isRestartDenied = true;
      this.#publish();
    }
    return isRetryable;
  }

  #isMissing({ record, trial }: Layer): boolean {
    return record === undefined && trial === undefined && this.#areKeysRequired;
  }

  #publish(): void {
    if (this.#options.signal.aborted || this.keys.some((key) => !this.#layers.has(key))) return;
    const layers = [...this.#envKeys, this.#restartKey].map((key) => this.#layers.get(key) ?? { key });
    const proposalWith = (chosen: Trial | undefined): Proposal =>
      this.#proposal(layers.map((layer) => (layer.trial === chosen ? layer : { ...layer, trial: undefined })));
    // If the rollouts of two services reach this instance through different keys, the later rollout waits.
    const [trial] = layers.flatMap((layer) => layer.trial ?? []).sort((a, b) => a.id - b.id);
    this.#options.onWanted({
      stored: proposalWith(undefined),
      trial: trial && proposalWith(trial),
      step: trial && trialStep(trial, this.#options.startId),
      canary: trial?.canary,
    });
  }

  /**
   * Combines the values of the watched keys into the environment that the processes are asked to run.
   * @param layers - one entry for each environment key, followed by an entry for the key through which restarts are requested.
   */
  #proposal(layers: readonly Layer[]): Proposal {
    const restart = layers.at(-1)!;
    const environments = layers.slice(0, -1).map((layer) => {
      const { variables = {}, problem } = parseEnvironment(layer.trial?.value ?? layer.record?.value ?? "");
      if (this.#isMissing(layer)) return { variables, problem: `${layer.key} does not exist` };
      return { variables, problem: problem && `${layer.key}: ${problem}` };
    });
    const versions = layers.slice(0, -1).map(({ record }) => `v${record?.version ?? 0}`);
    const variables = layeredVariables(environments.map((environment) => environment.variables));
    const lacksRelease = this.#options.needsRelease && !variables[RELEASE_VARIABLE];
    return {
      id: layers.map(({ record, trial }) => `${record?.modifyIndex ?? 0}:${trial?.id ?? ""}`).join(" "),
      label: layers.some(({ trial }) => trial) ? "trial" : versions.join("+"),
      variables,
      problem: environments.find(({ problem }) => problem)?.problem ?? (lacksRelease ? NO_RELEASE : undefined),
      restarts: [restart.trial?.value, restart.record?.value].flatMap((id) => (id === undefined ? [] : String(id))),
      origins: layers.map(({ key, record, trial }) =>
        trial ? { key, trial: trial.id } : { key, version: record?.version },
      ),
    };
  }
}

function keyNotFound(key: string): DisterError {
  return new DisterError(
    "DISTER_ERR_KEY_NOT_FOUND",
    { key },
    { message: `the key ${key}, which --env names, does not exist` },
  );
}
