// Turns the status of a supervisor into what the cluster stores about its instance.

import { START_NOTES } from "@dister/model/services";
import type { SupervisorStatus } from "@dister/supervisor";
import type { TrafficReport } from "@dister/supervisor/internal/reports";
import { startingChecks } from "../records/activity.ts";
import type { InstanceReport } from "../records/report.ts";
import { type Version, versionText } from "../records/version.ts";
import { DONE, type Outcome } from "./state-keeper.ts";

/** What an instance knows besides the status of its processes. */
export interface Situation {
  /** The version that the machine takes for current. */
  readonly current: Version;
  readonly drift: string | undefined;
  /** Why the state cannot be saved. */
  readonly unsaved: string | undefined;
}

/** The result of the check named `processes`. */
export interface Health {
  readonly status: "passing" | "warning" | "critical";
  readonly output: string;
}

/** The weight of an instance that serves an outdated version, or is busy. Callers choose it almost only if there is no other. */
const LAST_RESORT_WEIGHT = 1;

/** Returns the weight of an instance for balancing. */
export function weightOf({ count, refusal, isBusy }: SupervisorStatus, processWeight: number): number {
  const isLastResort = refusal !== undefined || isBusy;
  return isLastResort ? Math.min(processWeight, LAST_RESORT_WEIGHT) : processWeight * Math.max(1, count);
}

export function problemsOf(
  status: SupervisorStatus,
  { current, drift, unsaved }: Situation,
): InstanceReport["problems"] {
  const { refusal, isCrashLooping, processes } = status;
  const lastEnd = processes.find((process) => process.lastEnd)?.lastEnd;
  const texts = {
    crashLoop: isCrashLooping ? `keeps crashing: the last process ${lastEnd?.reason}` : undefined,
    outdated: refusal && `cannot run ${versionText(current)}: ${refusal.reason}`,
    drift,
    unsaved: unsaved && `cannot save its state: ${unsaved}`,
  };
  return Object.entries(texts).flatMap(([type, text]) => (text ? { type: type as keyof typeof texts, text } : []));
}

/** During a trial, the refusal of the stored version is left out, because it would be taken for that of the new version. */
export function hintOf({ hint, refusal, isHealthy, trial }: SupervisorStatus): InstanceReport["hint"] {
  if (hint !== undefined || refusal === undefined || isHealthy || trial !== undefined) return hint;
  return { text: refusal.reason, output: refusal.output ?? [] };
}

export function trafficProblems(traffic: TrafficReport | undefined): InstanceReport["problems"] {
  if (!traffic?.isFailing) return [];
  const { errors, requests } = traffic.lately;
  const text = `fails most of its latest requests, and has failed ${errors} of ${requests} in the last five minutes`;
  return [{ type: "failing", text }];
}

/** @param failure - why the command of `notify` has failed, such as `exited with code 1`. */
export function notifyProblems(failure: string | undefined): InstanceReport["problems"] {
  return failure === undefined ? [] : [{ type: "notify", text: `cannot notify: its command ${failure}` }];
}

/** Returns how the processes are doing with the current version. */
export function outcomeOf(status: SupervisorStatus, situation: Situation): Outcome {
  const { runId } = situation.current;
  const { target, isChanging, readyCount, count } = status;
  const isDone = target?.id === runId && !isChanging && readyCount === count;
  const problem = problemsOf(status, situation).find(({ type }) => type === "outdated" || type === "crashLoop");
  return { runId, result: isDone ? DONE : problem?.text, check: startingChecks(status.processes)?.at(-1) };
}

/**
 * Returns the result of the check named `processes`. The output is designed to change rarely, because each change is a write that
 * wakes every program that watches the service.
 * @param hasPort - false for a worker.
 */
export function healthOf(
  { isHealthy, isBusy, isFetching, processes, refusal, target, count }: SupervisorStatus,
  hasPort: boolean,
): Health {
  if (isHealthy && refusal !== undefined) return { status: "warning", output: "it serves an outdated version" };
  if (isBusy) return { status: "warning", output: "all its processes are busy" };
  if (isHealthy) return { status: "passing", output: "a process passes its check" };
  // Nothing is wrong with an idle instance, but callers must not be sent to its port.
  if (target !== undefined && count === 0 && !isFetching && refusal === undefined)
    return { status: hasPort ? "critical" : "passing", output: "it has no process to run" };
  const failing = processes.find(({ state }) => state === "failing");
  if (failing !== undefined) return { status: "critical", output: `no process passes its check: ${failing.output}` };
  const reason = processes.find(({ lastEnd }) => lastEnd)?.lastEnd?.reason;
  if (reason !== undefined) return { status: "critical", output: `no process is running; the last one ${reason}` };
  const isWaiting = processes.length === 0;
  return {
    status: "critical",
    output: (isWaiting && (isFetching ? START_NOTES.fetching : refusal?.reason)) || START_NOTES.starting,
  };
}
