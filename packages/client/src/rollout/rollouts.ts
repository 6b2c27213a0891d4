import { environmentKey, type Rollout, restartKey, rolloutKey, SOAK_EXTENSION_MS } from "@dister/model";
import { DisterError, isDisterError, LIMITS } from "@dister/types";
import { CALL_OPTIONS, type CallOptions } from "../connection/caller.ts";
import type { Core } from "../connection/core.ts";
import { checkedTtl } from "../connection/lease.ts";
import { assertFunction, assertOptions, checkedInteger, checkedName, invalid } from "../connection/settings.ts";
import { lock } from "../coordination/lock.ts";
import { Participants } from "./participants.ts";
import { planRollback, type RollbackPlan, type RollbackPlanOptions, rollBack } from "./rollback.ts";
import { type HistoryEntry, type HistoryOptions, readHistory } from "./rollout-history.ts";
import type { RolloutOptions, RolloutRequest } from "./rollout-options.ts";
import { endRollout, INTERRUPTED, readRollout } from "./rollout-record.ts";
import { RolloutRun } from "./rollout-run.ts";
import { checkedStages, planRollout, type RolloutPlan } from "./rollout-stages.ts";

/** A new value for a key that the instances of a service follow. Without `key` and `value`, the rollout restarts the instances. */
export type RolloutChange =
  | { readonly service: string; readonly key: string; readonly value: string }
  | { readonly service: string; readonly key?: undefined; readonly value?: undefined };

/** Changes of running services, in stages. See docs/guides/rollouts.md. */
export interface RolloutsClient {
  /**
   * Rolls out a change to more and more instances, and stores the new value in its key once all have stayed healthy. After a
   * failure, it waits until the instances have returned to the stored value, or, if a restart has failed, to their old working
   * directory. Aborting the signal aborts the rollout.
   * @throws DisterError `DISTER_ERR_ROLLOUT` with the `status` in `details`; the key is then unchanged. `DISTER_ERR_LOCK_HELD`
   * while the service has another rollout. `DISTER_ERR_UNKNOWN_OUTCOME` if the cluster became unreachable during the last step.
   * Also the errors of {@link plan}.
   */
  run(change: RolloutChange, options?: RolloutOptions): Promise<Rollout>;
  /**
   * Returns the stages in which `run` would roll out a change now, and changes nothing.
   * @throws DisterError `DISTER_ERR_SERVICE_NOT_FOUND`; `DISTER_ERR_INVALID` if no instance is in use, if an instance does not
   * watch the key for rollouts, or if `soakMs` is too short for the health checks to detect a failure.
   */
  plan(change: RolloutChange, options?: RolloutOptions): Promise<RolloutPlan>;
  /** Returns the latest rollout of a service, or undefined. */
  get(service: string, options?: CallOptions): Promise<Rollout | undefined>;
  /**
   * Ends the rollout of a service, from any process; the instances then return to the stored value.
   * @throws DisterError `DISTER_ERR_CONFLICT` if none is running.
   */
  abort(service: string, options?: CallOptions): Promise<Rollout>;
  /** Returns the versions of the environment of a service and its rollouts in one list, newest first. */
  history(service: string, options?: HistoryOptions): Promise<HistoryEntry[]>;
  /**
   * Finds the version that a rollback would return to, and changes nothing. If the latest change was a rollback, it goes further
   * back.
   * @throws DisterError `DISTER_ERR_INVALID` if there is no such version, or if no version is named and the latest change was a
   * restart.
   */
  planRollback(service: string, options?: RollbackPlanOptions): Promise<RollbackPlan>;
  /**
   * Executes a plan from {@link planRollback}. It aborts the rollout in progress, if there is one, and then rolls out the earlier
   * version in `plan.target`: by default to all instances at once, without a canary or a waiting period.
   * @returns the new rollout. If the plan has no `target`, it returns the aborted rollout, once the instances are back on the
   * stored version. It returns undefined if no instance is running, in which case the value is simply written to the key.
   * @throws DisterError `DISTER_ERR_CONFLICT` if the key has changed since the plan was made, and the errors of {@link run}.
   */
  rollback(plan: RollbackPlan, options?: Omit<RolloutOptions, "ifModifyIndex">): Promise<Rollout | undefined>;
}

const ROLLOUT_OPTIONS = [
  "stages",
  "soakMs",
  "verify",
  "canary",
  "failOn",
  "replyTimeoutMs",
  "maxSlowdown",
  "minRequests",
  "stageTimeoutMs",
  "ttlMs",
  "ifModifyIndex",
  "message",
  "onProgress",
  "signal",
] as const;
const DAY_MS = 86_400_000;

export function rolloutsClient(core: Core): RolloutsClient {
  const rollouts: RolloutsClient = {
    async run(change, options = {}) {
      const request = rolloutRequest(change, options);
      return await core.tasks.runFor(options.signal, (signal) => run(core, request, signal));
    },
    async plan(change, options = {}) {
      const request = rolloutRequest(change, options);
      const call = { signal: options.signal };
      const participants = await Participants.find(core.caller, request, call);
      return planRollout(request, await participants.read(call));
    },
    async get(service, options = {}) {
      assertOptions(options, CALL_OPTIONS);
      return await readRollout(core, checkedName(service, "service"), options);
    },
    async abort(service, options = {}) {
      assertOptions(options, CALL_OPTIONS);
      const found = await readRollout(core, checkedName(service, "service"), options);
      const failure = { reason: `aborted by ${core.settings.name}` };
      const isRunning = found?.status === "running";
      const ended = isRunning && (await endRollout(core, found, { status: "aborted", failure }, options));
      if (ended && ended.status === "aborted") return ended;
      throw new DisterError("DISTER_ERR_CONFLICT", { reason: `no rollout for ${service} is running` });
    },
    async history(service, options = {}) {
      assertOptions(options, ["key", ...CALL_OPTIONS]);
      const { key = environmentKey(service), ...call } = options;
      return await readHistory(core, checkedName(service, "service"), key, call);
    },
    async planRollback(service, options = {}) {
      assertOptions(options, ["key", "version", ...CALL_OPTIONS]);
      return await planRollback(core, checkedName(service, "service"), options);
    },
    async rollback(plan, options = {}) {
      // Invalid options must fail before anything is aborted.
      rolloutRequest({ service: plan.service }, options);
      return await core.tasks.runFor(options.signal, (signal) =>
        rollBack({ core, rollouts }, plan, { ...options, signal }),
      );
    },
  };
  return rollouts;
}

function rolloutRequest(change: RolloutChange, options: RolloutOptions): RolloutRequest {
  assertOptions(change, ["service", "key", "value"]);
  assertOptions(options, ROLLOUT_OPTIONS);
  const { soakMs = 30_000, stageTimeoutMs = 120_000, ttlMs = 10_000, verify, onProgress } = options;
  const service = checkedName(change.service, "service");
  const { key, value } = change;
  const isRestart = key === undefined && value === undefined;
  if (!isRestart && typeof value !== "string") throw invalid("value", typeof value, "a string");
  // Check the length now, because otherwise the rollout would fail only at its last step.
  const messageBytes = new TextEncoder().encode(options.message).length;
  if (messageBytes > LIMITS.keyMessageBytesMax) {
    throw invalid("message", `${messageBytes} bytes`, `at most ${LIMITS.keyMessageBytesMax}`);
  }
  if (verify !== undefined) assertFunction(verify, "verify");
  if (onProgress !== undefined) assertFunction(onProgress, "onProgress");
  return {
    ...options,
    service,
    key: isRestart ? restartKey(service) : checkedName(key!, "key"),
    value,
    stages: checkedStages(options.stages),
    soakMs: checkedInteger("soakMs", soakMs, 0, DAY_MS),
    stageTimeoutMs: checkedInteger("stageTimeoutMs", stageTimeoutMs, 1_000, DAY_MS),
    ttlMs: checkedTtl(ttlMs),
    ...canaryRequest(options),
  };
}

function canaryRequest(options: RolloutOptions): Pick<RolloutRequest, "canary" | "rules"> {
  const { canary = true, failOn = [], replyTimeoutMs = 10_000, maxSlowdown, minRequests = 0, verify } = options;
  const statuses = [failOn].flat().map(String);
  const wrong = statuses.find((status) => !/^[2-5](\d\d|xx)$/.test(status));
  if (wrong !== undefined) throw invalid("failOn", wrong, "a status such as 429, or a class such as 4xx");
  if (typeof canary !== "boolean") throw invalid("canary", typeof canary, "true or false");
  if (maxSlowdown !== undefined && !(maxSlowdown > 1))
    throw invalid("maxSlowdown", String(maxSlowdown), "a factor above 1");
  checkedInteger("minRequests", minRequests, 0, Number.MAX_SAFE_INTEGER);
  // `replyTimeoutMs` is capped, because with a longer limit even an extended soak could end before a hang is noticed.
  checkedInteger("replyTimeoutMs", replyTimeoutMs, 100, (options.soakMs ?? 0) + SOAK_EXTENSION_MS);
  return { canary, rules: { failOn: statuses, replyTimeoutMs, hasPreview: verify !== undefined } };
}

async function run(core: Core, request: RolloutRequest, signal: AbortSignal): Promise<Rollout> {
  const { service, ttlMs } = request;
  const options = { signal, ttlMs, waitMs: 0, value: core.settings.name };
  const held = await lock(core, rolloutKey(service), options).catch((error: unknown) => {
    // Only the lock's outcome is unknown. The key is certainly unchanged, and no record of this rollout was written.
    if (isDisterError(error, "DISTER_ERR_UNKNOWN_OUTCOME")) {
      const details = {
        service,
        status: INTERRUPTED.status,
        reason: "it lost its connection to the cluster while it was starting",
      };
      throw new DisterError("DISTER_ERR_ROLLOUT", details, { cause: error });
    }
    if (!isDisterError(error, "DISTER_ERR_LOCK_HELD")) throw error;
    const message = `another rollout for ${service} is running, or was killed seconds ago; see "dister rollout status ${service}"`;
    throw new DisterError(error.code, error.details, { message });
  });
  try {
    const rollout = await new RolloutRun(core, request, held, signal).run();
    if (rollout.status === "done") return rollout;
    signal.throwIfAborted();
    const { instance, reason } = rollout.failure!;
    const details = { service, status: rollout.status, reason: instance ? `${instance}: ${reason}` : reason };
    throw new DisterError("DISTER_ERR_ROLLOUT", details);
  } finally {
    await core.leases.release(held);
  }
}
