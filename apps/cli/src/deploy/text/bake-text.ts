// The texts of a bake: its policy in a plan, its progress, and its verdict.

import type { Plan } from "@dister/deploy";
import {
  type Application,
  BAKE,
  type BakePolicy,
  bakeMode,
  bakeSummary,
  changesBetween,
  type Retry,
  type Rollout,
  type RolloutFailure,
  recordedCommand,
  versionText,
} from "@dister/deploy/internal/browser";
import { commandLine, countText, durationText, numberText } from "@dister/model/text";
import { printable } from "../../terminal/table.ts";
import { lastOutputLines, retryLines } from "./failure-text.ts";
import { anomalyLines, routeTable, totalsLines } from "./traffic-text.ts";

/** How `--json` spells the stored status of a verdict. */
export const VERDICT_WORDS = { passed: "passed", rejected: "rolled back" } as const;

const EFFECTS: Readonly<Record<BakePolicy["mode"], string>> = {
  rollback: "the version is rolled back if it harms its visitors",
  warn: "harm raises an alert, and nothing is rolled back",
  off: "nothing judges the version once it is stored",
};

const COMPATIBLE = 'If the old code can run beside its changes, write "bake: rollback" into dister.yaml';

/** Says which bake follows a change. */
export function policyText({ bake, stages }: Plan): string {
  const isTried = stages.some(({ step }) => step === "switch");
  if (bake === undefined)
    return `bake: none, because ${isTried ? "the rollout has no canaries" : "the version is stored untried"}`;
  const { mode, reason, isFormerFinal, continuesAgainst } = bake;
  if (continuesAgainst !== undefined) {
    const effect =
      mode === "rollback"
        ? `harm returns the service to ${continuesAgainst}, and keeps the variables of this change`
        : EFFECTS[mode];
    return printable(`bake: ${mode}, which continues the running bake (${effect})`);
  }
  if (isFormerFinal)
    return `bake: rollback, and warn once the old processes have stopped, because a release command runs. ${COMPATIBLE}`;
  return `bake: ${mode}${reason === undefined ? "" : `, because ${reason}`} (${EFFECTS[mode]})`;
}

/** Says in one line what follows a promotion: the bake, and what the old version still does. Returns undefined if nothing follows. */
export function bakeStartLine({ service, version, bake }: Plan, { oldPagesMs }: Rollout): string | undefined {
  const facts = [
    ...(bake === undefined || bake.mode === "off" ? [] : [`${versionText(version)} is baking`]),
    ...(oldPagesMs === undefined ? [] : [`the old version serves open pages for ${durationText(oldPagesMs)}`]),
  ];
  if (facts.length === 0) return undefined;
  return printable(`${facts.join(", and ")}; see "${commandLine("rollout status", service)}"`);
}

/** Says in one line how far the running bake is. Returns undefined if there is none. */
export function bakeLine(application: Application): string | undefined {
  const { service, head, bake } = application;
  if (bake === undefined) return undefined;
  const mode = bakeMode(head!.bake!, bake);
  const subject = `${versionText(head!.current)} of ${service}`;
  if (mode === "off") return printable(`${subject} is not judged, and old processes stay for the pages that are open`);
  // The record is written only once a minute, so the reports can be ahead of it.
  const requests = Math.max(bake.requests, bakeSummary(application)?.new.requests ?? 0);
  const age = durationText(1_000 * Math.floor(bake.elapsedMs / 1_000));
  return printable(`${subject} is baking (${mode}): judged for ${age} and ${countText(requests, "request")}`);
}

export function alertText({ reason }: RolloutFailure): string {
  return printable(`alert: ${reason}`);
}

/** Says in one line how the last bake has ended. */
export function bakeVerdictText({ service, verdict }: Application): string {
  const { status, version, failure, alerts } = verdict!;
  if (status === "rejected") return `rolled back: ${failure?.reason ?? "no reason is known"}`;
  const subject = `${versionText(version)} of ${service}`;
  return alerts.length === 0
    ? `passed: ${subject} has passed its bake`
    : `${subject} stays, but its bake has raised ${countText(alerts.length, "alert")}`;
}

/**
 * Formats the bake that is running, or the verdict of the last one. Returns undefined if there is neither.
 * @param retry - default: what the records say about the command that has made the version.
 */
export function bakeText(application: Application, retry?: Retry): string | undefined {
  const { service, head, bake, verdict } = application;
  if (verdict !== undefined) return verdictLines(application, retry).join("\n");
  if (bake === undefined) return undefined;
  const mode = bakeMode(head!.bake!, bake);
  const ending = `To stop the old version for good, as after a security fix, run "${commandLine("rollout accept", service)}".`;
  if (mode === "off") return `${bakeLine(application)}\n${ending}`;
  const traffic = bakeSummary(application);
  const effect = bake.isFormerBroken
    ? `The version before it no longer works, so ${EFFECTS.warn}`
    : `Until its end, ${EFFECTS[mode]}`;
  const length = `at least ${durationText(BAKE.minMs)} and ${numberText(BAKE.requests)} requests, and at most ${durationText(BAKE.maxMs)}`;
  const state = [
    bakeLine(application),
    `The bake lasts for ${length}. ${effect}.`,
    ...(traffic ? anomalyLines(traffic) : []),
    ...(bake.alerts.length > 0 ? alertLines(application, bake.alerts) : [ending]),
  ];
  return [state.join("\n"), traffic && totalsLines(traffic).join("\n"), traffic && routeTable(traffic)]
    .filter(Boolean)
    .join("\n\n");
}

function verdictLines(application: Application, retry: Retry | undefined): string[] {
  const { service, head, verdict } = application;
  const { status, version, failure = { reason: "" }, alerts } = verdict!;
  const result = printable(bakeVerdictText(application));
  if (status === "passed") return [result, ...alertLines(application, alerts)];
  const { current } = head!;
  const restored = versionText({ ...current, number: current.restores! });
  const command = recordedCommand(service, version, changesBetween(current, version));
  return [
    ...lastOutputLines(failure),
    result,
    printable(`${versionText(version)} was rolled back during its bake, and ${service} returns to ${restored}.`),
    ...retryLines(failure, retry ?? { command, expect: version.settings.expect }),
  ];
}

function alertLines({ service }: Application, alerts: readonly RolloutFailure[]): string[] {
  const last = alerts.at(-1);
  if (last === undefined) return [];
  return [
    ...alerts.map(alertText),
    ...lastOutputLines(last),
    `Roll back the version with "${commandLine("rollback", service)}", or keep it with "${commandLine("rollout accept", service)}".`,
  ];
}
