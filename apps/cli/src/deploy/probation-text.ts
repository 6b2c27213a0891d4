// The texts of a probation: its terms in a plan, its progress, and its verdict.

import type { Plan } from "@dister/deploy";
import {
  type Application,
  changesBetween,
  PROBATION,
  type ProbationTerms,
  probationMode,
  probationSummary,
  type Retry,
  type RolloutFailure,
  recordedCommand,
  type Summary,
  versionText,
} from "@dister/deploy/browser";
import { commandLine, countText, durationText, numberText } from "@dister/model";
import { printable } from "../terminal/table.ts";
import { lastOutputLines, retryLines } from "./failure-text.ts";
import { coverageLines, routeTable, suspicionLines, totalsLines } from "./traffic-text.ts";

const EFFECTS: Readonly<Record<ProbationTerms["mode"], string>> = {
  undo: "the version is undone if it harms its visitors",
  warn: "harm raises an alarm, and nothing is undone",
  off: "nothing judges the version once it is stored",
};

const COMPATIBLE = 'If the old code can run beside its changes, write "probation: undo" into dister.yaml';
const LENGTH = `at least ${durationText(PROBATION.minMs)} and ${numberText(PROBATION.requests)} requests, and at most ${durationText(PROBATION.maxMs)}`;

/** Says which probation follows a change. */
export function termsText({ probation, stages }: Plan): string {
  const isTried = stages.some(({ step }) => step === "switch");
  if (probation === undefined)
    return `probation: none, because ${isTried ? "the rollout has no canaries" : "the version is stored untried"}`;
  const { mode, reason, isFormerFinal } = probation;
  if (isFormerFinal)
    return `probation: undo, and warn once the old processes have stopped, because a release command runs. ${COMPATIBLE}`;
  return `probation: ${mode}${reason === undefined ? "" : `, because ${reason}`} (${EFFECTS[mode]})`;
}

/** Says what follows after a rollout has stored its version. Returns no lines if nothing judges that version. */
export function probationStartLines(
  { service, version, probation }: Plan,
  traffic: Summary | undefined,
  { isAwaited }: { readonly isAwaited: boolean },
): string[] {
  if (probation === undefined || probation.mode === "off") return [];
  const next = isAwaited
    ? "Waiting for its end. Ctrl-C ends only the waiting."
    : `"${commandLine("rollout status", service)}" shows the probation, and --wait makes a command stay until its end.`;
  return [
    printable(`${versionText(version)} is on probation: ${EFFECTS[probation.mode]}.`),
    ...(probation.isFormerFinal ? [`Once the old processes have stopped, ${EFFECTS.warn}.`] : []),
    `That lasts for ${LENGTH}.`,
    ...(traffic ? coverageLines(traffic) : []),
    next,
    `To keep the version without further watching, run "${commandLine("rollout accept", service)}".`,
  ];
}

/** Says in one line how far the running probation is. Returns undefined if there is none. */
export function probationLine(application: Application): string | undefined {
  const { service, head, probation } = application;
  if (probation === undefined) return undefined;
  const mode = probationMode(head!.probation!, probation);
  const subject = `${versionText(head!.current)} of ${service}`;
  if (mode === "off") return printable(`${subject} is not judged, and old processes stay for the pages that are open`);
  // The record is written only once a minute, so the reports can be ahead of it.
  const requests = Math.max(probation.requests, probationSummary(application)?.new.requests ?? 0);
  const age = durationText(1_000 * Math.floor(probation.elapsedMs / 1_000));
  return printable(`${subject} is on probation (${mode}): judged for ${age} and ${countText(requests, "request")}`);
}

export function alarmText({ reason }: RolloutFailure): string {
  return printable(`alarm: ${reason}`);
}

/** Says in one line how the last probation has ended. */
export function probationVerdictText({ service, verdict }: Application): string {
  const { status, version, failure, alarms } = verdict!;
  if (status === "rejected") return `rejected: ${failure?.reason ?? "no reason is known"}`;
  const subject = `${versionText(version)} of ${service}`;
  return alarms.length === 0
    ? `passed: ${subject} has passed its probation`
    : `${subject} stays, but its probation has raised ${countText(alarms.length, "alarm")}`;
}

/**
 * Formats the probation that is running, or the verdict of the last one. Returns undefined if there is neither.
 * @param retry - default: what the records say about the command that has made the version.
 */
export function probationText(application: Application, retry?: Retry): string | undefined {
  const { head, probation, verdict } = application;
  if (verdict !== undefined) return verdictLines(application, retry).join("\n");
  if (probation === undefined) return undefined;
  const mode = probationMode(head!.probation!, probation);
  if (mode === "off") return probationLine(application);
  const traffic = probationSummary(application);
  const effect = probation.isFormerBroken
    ? `The version before it no longer works, so ${EFFECTS.warn}`
    : `Until its end, ${EFFECTS[mode]}`;
  const state = [
    probationLine(application),
    `The probation lasts for ${LENGTH}. ${effect}.`,
    ...(traffic ? suspicionLines(traffic) : []),
    ...alarmLines(application, probation.alarms),
  ];
  return [state.join("\n"), traffic && totalsLines(traffic).join("\n"), traffic && routeTable(traffic)]
    .filter(Boolean)
    .join("\n\n");
}

function verdictLines(application: Application, retry: Retry | undefined): string[] {
  const { service, head, verdict } = application;
  const { status, version, failure = { reason: "" }, alarms } = verdict!;
  const result = printable(probationVerdictText(application));
  if (status === "passed") return [result, ...alarmLines(application, alarms)];
  const { current } = head!;
  const restored = versionText({ ...current, number: current.restores! });
  const command = recordedCommand(service, version, changesBetween(current, version));
  return [
    ...lastOutputLines(failure),
    result,
    printable(`${versionText(version)} was undone during its probation, and ${service} returns to ${restored}.`),
    ...retryLines(failure, retry ?? { command, expect: version.settings.expect }),
  ];
}

function alarmLines({ service }: Application, alarms: readonly RolloutFailure[]): string[] {
  const last = alarms.at(-1);
  if (last === undefined) return [];
  return [
    ...alarms.map(alarmText),
    ...lastOutputLines(last),
    `Undo the version with "${commandLine("rollback", service)}", or keep it with "${commandLine("rollout accept", service)}".`,
  ];
}
