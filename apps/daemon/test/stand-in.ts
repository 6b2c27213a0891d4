// A participant of rollouts without processes, for tests of the rollout itself.

import type { Client, Registration } from "@dister/client";
import { type ConfigReport, parseTrial, reportsMeta, trialKey, trialStep } from "@dister/model";

interface StandInOptions {
  readonly key: string;
  /** Milliseconds that the checks of the instance need to detect a failure. */
  readonly detectionMs: number;
  /** Called with each value, parsed as JSON, that the instance switches to. Returns a reason to refuse the value of a rollout. */
  readonly use: (value: unknown) => string | undefined;
}

/**
 * Makes a registered instance follow a key and report on it, like a `dister run` without canaries, until the client closes.
 * Resolves when the cluster has the first report.
 */
export async function standIn(client: Client, registration: Registration, options: StandInOptions): Promise<void> {
  const { key, detectionMs, use } = options;
  const startId = crypto.randomUUID();
  let used: string | undefined;
  let refused: ConfigReport["refused"];

  function switchTo(value: string): string | undefined {
    const reason = value === used ? undefined : use(JSON.parse(value));
    if (reason === undefined) used = value;
    return reason;
  }

  async function update(): Promise<void> {
    // Read the trial first. If it has just been committed, the key then already has its value.
    const trial = parseTrial(await client.kv.get(trialKey(key)));
    const stored = (await client.kv.record(key))!;
    const step = trial && trialStep(trial, startId);
    if (trial !== undefined && step === "switch") {
      const reason = switchTo(trial.value);
      if (reason === undefined) return report({ trial: trial.id });
      refused = { trial: trial.id, reason };
      return report({ version: stored.version });
    }
    switchTo(String(stored.value));
    report({ version: stored.version, prepared: trial && step && { trial: trial.id, step } });
  }

  function report(state: Partial<ConfigReport>): void {
    registration.setMeta(reportsMeta([{ key, startId, detectionMs, refused, ...state }]));
  }

  async function follow(): Promise<void> {
    for await (const _state of client.watchState({ prefix: key })) await update();
  }

  await update();
  await registration.written();
  // The watch ends with an error when the client closes.
  follow().catch(() => undefined);
}
