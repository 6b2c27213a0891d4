// What the processes of `dister run` are to run, as a function of its keys.

import { type ConfigReport, type Refusal, type Trial, trialStage } from "@dister/model";
import type { LogId } from "@dister/types";
import { type Environment, parseEnvironment } from "./environment.ts";

/** An environment, and why a process has it. */
export interface Target {
  /** Differs for everything that gets a new attempt after a failure. */
  readonly id: string;
  readonly environment: Environment;
  /** Of the stored value. */
  readonly version?: number | undefined;
  readonly trial?: Trial | undefined;
  /** The id of the restart that has chosen the process. */
  readonly restart?: LogId | undefined;
}

/** The keys that `dister run` follows. */
export interface Inputs {
  readonly stored: Target;
  readonly trial?: Trial | undefined;
  readonly restart?: Trial | undefined;
}

/** The names under which the instances report; undefined for what they do not follow. */
export interface Followed {
  readonly key: string | undefined;
  readonly restartKey: string | undefined;
}

/** Returns what a slot is to run, best first. */
export function wantedTargets({ stored, trial, restart }: Inputs, slot: string): Target[] {
  if (trial?.value !== undefined && trialStage(trial, slot) >= 0) {
    return [{ id: `trial ${trial.id}`, environment: parseEnvironment(trial.value), trial }, stored];
  }
  if (restart !== undefined && trialStage(restart, slot) >= 0) {
    return [{ ...stored, id: `restart ${restart.id}`, restart: restart.id }, stored];
  }
  return [stored];
}

/** Whether a process that was started for one target also serves another. */
export function satisfies(running: Target, wanted: Target): boolean {
  const isRestarted = wanted.restart === undefined || wanted.restart === running.restart;
  return isRestarted && JSON.stringify(running.environment) === JSON.stringify(wanted.environment);
}

/** @param refusals - reasons by the ids of targets. */
export function reportsOf(
  { key, restartKey }: Followed,
  inputs: Inputs,
  { slot, target, isStopping }: { readonly slot: string; readonly target: Target; readonly isStopping: boolean },
  refusals: ReadonlyMap<string, string>,
): ConfigReport[] {
  const refusal = (wanted: Target | undefined, trial: LogId | undefined): Refusal | undefined => {
    const reason = wanted && refusals.get(wanted.id);
    return reason === undefined ? undefined : { trial, version: wanted!.version, reason };
  };
  const wanted = wantedTargets(inputs, slot);
  const refused = wanted.find(({ id, restart }) => restart === undefined && refusals.has(id));
  const restart = wanted.find((one) => one.restart !== undefined);
  const reports: ConfigReport[] = [];
  if (key !== undefined) {
    const { version, trial } = target;
    reports.push({ key, slot, version, trial: trial?.id, refused: refusal(refused, refused?.trial?.id) });
  }
  if (restartKey !== undefined) {
    reports.push({ key: restartKey, slot, trial: target.restart, refused: refusal(restart, restart?.restart) });
  }
  return isStopping ? reports.map((report) => ({ ...report, isStopping })) : reports;
}

/**
 * Whether a slot of a later stage has yet to return from a trial. One that has stopped for the trial does not report it, and one
 * that the trial does not list can be in a stage that has begun just before the end.
 */
export function isLaterStageBusy(trial: Trial, slot: string, reports: readonly ConfigReport[]): boolean {
  const notLater = new Set(trial.stages.slice(0, trialStage(trial, slot) + 1).flat());
  return reports.some((report) => !notLater.has(report.slot) && (report.trial === trial.id || report.isStopping));
}

/** For the log. */
export function targetText({ version, trial, restart }: Target, key: string | undefined): string {
  if (restart !== undefined) return "for a restart";
  if (key === undefined) return "";
  if (trial !== undefined) return `with a trial of ${key}`;
  return version === undefined ? `with the last ${key} that has passed` : `with version ${version} of ${key}`;
}
