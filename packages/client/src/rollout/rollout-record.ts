import {
  parseRollout,
  parseTrial,
  type Rollout,
  type RolloutFailure,
  restartKey,
  rolloutHistoryKey,
  rolloutKey,
  trialKey,
} from "@dister/model";
import type { CallOptions } from "../connection/caller.ts";
import type { Core } from "../connection/core.ts";
import { Kv } from "../kv/kv.ts";
import { type Condition, type Operation, runTransaction } from "../kv/txn.ts";

export type Ending = Required<Pick<Rollout, "status" | "failure">> & Pick<Rollout, "comparison">;

export const INTERRUPTED: Ending = {
  status: "interrupted",
  failure: { reason: "the process that ran the rollout died, or lost its connection to the cluster" },
};

/** Thrown to stop a rollout early. It carries the final status and the failure. */
export class Ended extends Error {
  readonly ending: Ending;

  constructor(status: Ending["status"], failure: RolloutFailure) {
    super(failure.reason);
    this.ending = { status, failure };
  }
}

/** Returns the write that adds a rollout to the history of its service. */
export function archived(rollout: Rollout): Operation {
  return { op: "put", key: rolloutHistoryKey(rollout.service), value: JSON.stringify(rollout) };
}

/**
 * Returns the latest rollout of a service. A rollout that is stored as running but has lost its lock is returned as
 * `interrupted`.
 */
export async function readRollout(
  { caller }: Core,
  service: string,
  options: CallOptions,
): Promise<Rollout | undefined> {
  const key = rolloutKey(service);
  for (let record = await new Kv(caller, "").record(key, options); ; ) {
    const rollout = parseRollout(record?.value, service);
    if (rollout?.status !== "running") return rollout;
    const read = [{ op: "get", key }] as const;
    const transaction = { compare: [{ lock: key, token: rollout.id }], then: read, else: read };
    const { succeeded, results } = await runTransaction({ caller, namespace: "" }, transaction, options);
    if (results[0]?.modifyIndex === record!.modifyIndex) return succeeded ? rollout : { ...rollout, ...INTERRUPTED };
    record = results[0] ?? undefined;
  }
}

/**
 * Stores the final status of a rollout, and deletes the key that offers its new value to the instances. Any later write by the
 * process that runs this rollout then fails.
 * @returns the ended rollout, even if it had ended before; undefined if a later rollout has replaced it.
 */
export async function endRollout(
  { caller, platform }: Core,
  { id, service, key = restartKey(service) }: Rollout,
  ending: Ending,
  options: CallOptions,
): Promise<Rollout | undefined> {
  const [kv, recordKey] = [new Kv(caller, ""), rolloutKey(service)];
  for (;;) {
    const [record, trial] = [await kv.record(recordKey, options), await kv.record(trialKey(key), options)];
    const stored = parseRollout(record?.value, service);
    if (stored?.id !== id) return undefined;
    if (stored.status !== "running") return stored;
    // Drop the stored request counts, which date from the start of the last phase. Only the rollout's own process knows the final
    // counts.
    const ended = {
      ...stored,
      comparison: undefined,
      ...ending,
      updatedAt: new Date(platform.clock.wallMs()).toISOString(),
    };
    const compare: Condition[] = [
      { key: recordKey, modifyIndex: record!.modifyIndex },
      { key: trialKey(key), modifyIndex: trial?.modifyIndex ?? 0 },
    ];
    const then: Operation[] = [{ op: "put", key: recordKey, value: JSON.stringify(ended) }, archived(ended)];
    // Check the id first, because the trial may belong to the rollout of another service that uses the same key.
    if (parseTrial(trial?.value)?.id === id) then.push({ op: "delete", key: trialKey(key) });
    if ((await runTransaction({ caller, namespace: "" }, { compare, then }, options)).succeeded) return ended;
  }
}
