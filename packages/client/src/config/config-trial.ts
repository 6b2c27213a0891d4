import { chosenTrial, type Refusal, trialKey } from "@dister/model";
import type { DisterError, LogId, WatchEvent } from "@dister/types";
import type { Core } from "../connection/core.ts";
import { Kv } from "../kv/kv.ts";
import { followState } from "../watches/watch-state.ts";
import { parseVersion, refusalReason, type Version } from "./config-schema.ts";
import type { ConfigDefinition } from "./config-source.ts";

/**
 * Whether this instance has accepted or refused the new value that a rollout is trying on it. Both `accepted` and `refused` are
 * absent while no rollout is trying a value.
 */
export interface TrialState<Output> {
  readonly accepted?: { readonly id: LogId; readonly version: Version<Output> } | undefined;
  readonly refused?: Refusal | undefined;
  /**
   * Set once the rollout has stopped trying its new value. The application keeps getting that value until this client has
   * received the changes of the configuration key up to this log index.
   */
  readonly untilIndex?: number | undefined;
}

/**
 * Watches for a rollout that tries a new value of a configuration key on this instance. Yields a new state whenever such a
 * rollout starts or stops doing so, until the signal aborts.
 */
export async function* followTrial<Output>(
  core: Core,
  { key, schema }: ConfigDefinition<Output>,
  startId: string,
  signal: AbortSignal,
): AsyncGenerator<TrialState<Output>, void> {
  let id: LogId | undefined;
  let state: TrialState<Output> = {};
  const trialOf = (event: WatchEvent) => (event.type === "put" ? chosenTrial(event.value, startId) : undefined);
  for await (const { entries } of followState(core, { key: trialKey(key) }, { signal }, trialOf)) {
    const trial = entries.get(trialKey(key));
    if (trial?.id === id) continue;
    id = trial?.id;
    if (trial === undefined) {
      // The trial has ended. The rollout may have stored its value, so keep using that value until the watch of the key catches
      // up.
      const read = () => new Kv(core.caller, "").record(key, { signal });
      const record = await core.tasks.retry(read, signal, () => true);
      state = { accepted: state.accepted, untilIndex: record?.modifyIndex ?? 0 };
    } else {
      state = await parseVersion(schema, key, trial.value).then(
        (version) => ({ accepted: { id: trial.id, version } }),
        (error: DisterError) => {
          core.tasks.report(error);
          return { refused: { trial: trial.id, reason: refusalReason(error) } };
        },
      );
    }
    yield state;
  }
}
