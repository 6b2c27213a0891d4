// `dister history`, and `dister rollout status`, `abort`, `accept`, and `dismiss`.

import type { Client } from "@dister/client";
import * as deploy from "@dister/deploy/internal/browser";
import { commandLine } from "@dister/model/text";
import { EXIT } from "../../terminal/exit-code.ts";
import { CommandError, conflictError } from "../../terminal/failure.ts";
import type { Io } from "../../terminal/io.ts";
import type { Reply } from "../../terminal/output.ts";
import { printable, simpleTable } from "../../terminal/table.ts";
import { sinceText } from "../../terminal/units.ts";
import { assertKnown } from "../status/applications.ts";
import { VERDICT_WORDS } from "../text/bake-text.ts";
import { shownVersion } from "../text/change-text.ts";
import { outcomeText, statusText } from "../text/rollout-text.ts";
import { authorOf } from "./change.ts";

const NAMES_SHOWN = 5;

export async function showHistory(client: Client, service: string): Promise<Reply> {
  const stored = await deploy.readWithLists(client, service);
  const data = deploy.historyOf(stored);
  if (data.length === 0) assertKnown(stored);
  const rows = data.map((entry) => {
    const { number, kind, commitSubject, at, author, token, status, message, failure, isPurged } = entry;
    const subject = kind === "deploy" && commitSubject !== message && commitSubject;
    const note = [subject, message, failure?.reason, isPurged && "variables erased"].filter(Boolean).join("; ");
    const afterFailure = failure?.isInconclusive ? "not deployed" : "rolled back";
    return [
      deploy.codeText(entry),
      number && `#${number}`,
      sinceText(at),
      token ? `${author} (${token})` : author,
      status === "failed" ? afterFailure : status,
      changeCell(entry),
      note,
    ];
  });
  const table = simpleTable(["RELEASE", "VERSION", "TIME", "AUTHOR", "RESULT", "CHANGE", "NOTE"], rows);
  return { data, text: table ?? printable(`${service} has no history`), hasStates: true };
}

export async function showRollout(client: Client, service: string): Promise<Reply> {
  const stored = await deploy.readWithLists(client, service);
  const { rollout } = stored.rollouts.at(-1) ?? {};
  if (rollout === undefined)
    throw new CommandError("DISTER_ERR_KEY_NOT_FOUND", `${service} has had no rollout`, EXIT.notFound);
  return {
    data: { service, ...rollout, bake: bakeData(stored) },
    text: statusText(rollout, stored),
    hasStates: true,
  };
}

export async function abortRollout(client: Client, service: string, io: Io): Promise<Reply> {
  const rollout = await deploy.abortRollout(client, service, { author: authorOf(io) });
  return { data: { service, ...rollout }, text: outcomeText(service, rollout) };
}

/** Refuses after a rollback, because the version that the user wants to keep no longer runs. */
export async function acceptVersion(client: Client, service: string, io: Io): Promise<Reply> {
  const application = await deploy.readApplication(client, service);
  if (application.bake !== undefined || !hasProblem(application, "rolledBack"))
    return await closeBake(client, application, io);
  const fact = `the last change of ${service} was rolled back, so it cannot be accepted`;
  throw conflictError(
    "notRolledBack",
    `${fact}. Deploy again, or clear the problem with "${commandLine("rollout dismiss", service)}"`,
  );
}

/** Never ends a bake, because the user does not expect to lose that protection. */
export async function dismissVerdict(client: Client, service: string, io: Io): Promise<Reply> {
  const application = await deploy.readApplication(client, service);
  if (application.bake !== undefined) {
    const fact = `${service} is still baking`;
    throw conflictError("notBaking", `${fact}. To keep its version, run "${commandLine("rollout accept", service)}"`);
  }
  if (!hasProblem(application, "rolledBack") && !hasProblem(application, "alert"))
    throw new CommandError(
      "DISTER_ERR_NOTHING_TO_DO",
      printable(`${service} has no rollback and no alert to dismiss`),
      EXIT.conflict,
    );
  return await closeBake(client, application, io);
}

function hasProblem(application: deploy.Application, type: "rolledBack" | "alert"): boolean {
  return deploy.problemsOf(application).some((problem) => problem.type === type);
}

async function closeBake(client: Client, { service, head }: deploy.Application, io: Io): Promise<Reply> {
  const options = { author: authorOf(io), runId: head?.current.runId };
  const { version, wasBaking } = await deploy.accept(client, service, options);
  const name = deploy.versionText(version);
  const text = wasBaking
    ? `accepted ${name} of ${service}: its bake has ended, and the old processes stop`
    : `dismissed the result of the last change; ${service} stays at ${name}`;
  return { data: { service, version: shownVersion(version), wasBaking }, text: printable(text) };
}

/** Returns the running bake, or the verdict of the last one, for `--json`. It contains no variables. */
function bakeData(application: deploy.Application): object | undefined {
  const { head, bake, verdict } = application;
  if (verdict !== undefined)
    return { ...verdict, status: VERDICT_WORDS[verdict.status], version: shownVersion(verdict.version) };
  if (bake === undefined) return undefined;
  const { elapsedMs, requests, alerts } = bake;
  const traffic = deploy.bakeSummary(application);
  const version = shownVersion(head!.current);
  return {
    status: "running",
    version,
    mode: deploy.bakeMode(head!.bake!, bake),
    elapsedMs,
    requests,
    alerts,
    traffic,
  };
}

function changeCell({ kind, restores, changes }: deploy.HistoryEntry): string {
  const { added = [], changed = [], removed = [] } = changes?.variables ?? {};
  const settings = changes?.settings.map(({ name }) => name) ?? [];
  const names = [...changed, ...added.map((name) => `+${name}`), ...removed.map((name) => `-${name}`), ...settings];
  const more = names.length > NAMES_SHOWN ? [`and ${names.length - NAMES_SHOWN} more`] : [];
  return [kind === "rollback" ? `rollback to #${restores}` : kind, ...names.slice(0, NAMES_SHOWN), ...more].join(" ");
}
