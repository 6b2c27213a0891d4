// `--wait`: stays with a version until its bake has ended.

import type { Client } from "@dister/client";
import type { Plan } from "@dister/deploy";
import {
  type Application,
  awaitBake,
  isSameSource,
  type Retry,
  type Version,
  versionText,
  type WaitOptions,
} from "@dister/deploy/internal/browser";
import { commandLine } from "@dister/model/text";
import { EXIT, type ExitCode } from "../../terminal/exit-code.ts";
import type { Reply } from "../../terminal/output.ts";
import { printable } from "../../terminal/table.ts";
import { bakeText, bakeVerdictText, VERDICT_WORDS } from "../text/bake-text.ts";

/** How the wait for a bake has ended. */
interface Ending {
  /** `running`: only the waiting has ended. `ended`: a person has accepted the version, or a later version has replaced it. */
  readonly status: "passed" | "rolled back" | "ended" | "running";
  /** The result in one line. */
  readonly message: string;
  readonly exitCode: ExitCode;
}

/** Returns the reply of a command that has stored a version. Its `data` says how the bake of that version has ended. */
export async function replyAfterBake(
  client: Client,
  { plan, data, retry }: { readonly plan: Plan; readonly data: object; readonly retry: Retry },
  options: WaitOptions & { readonly signal: AbortSignal },
): Promise<Reply> {
  const { service, version } = plan;
  const application = await awaitBake(client, { service, runId: version.runId }, options).catch((error: unknown) => {
    if (!options.signal.aborted) throw error;
  });
  const verdict = application ? verdictOn(version, application) : undefined;
  const { status, message, exitCode } = endingOf(service, version, application ?? undefined);
  return {
    data: { ...data, bake: { ...plan.bake, status, failure: verdict?.failure, alerts: verdict?.alerts } },
    text: `\n${verdict ? bakeText(application!, retry) : printable(message)}`,
    hasStates: true,
    exitCode,
    ...(exitCode === EXIT.done ? {} : { failure: { code: "DISTER_ERR_ROLLOUT", message } }),
  };
}

/** @param application - undefined if a signal has ended the waiting. */
function endingOf(service: string, version: Version, application: Application | undefined): Ending {
  const name = `${versionText(version)} of ${service}`;
  if (application === undefined) {
    const message = `stopped waiting, and the bake of ${name} goes on; see "${commandLine("rollout status", service)}"`;
    return { status: "running", message, exitCode: EXIT.rolloutAborted };
  }
  const { head } = application;
  const verdict = verdictOn(version, application);
  if (verdict !== undefined) {
    const { status, alerts } = verdict;
    const whenPassed = alerts.length > 0 ? EXIT.problem : EXIT.done;
    const exitCode = status === "rejected" ? EXIT.rolloutFailed : whenPassed;
    return { status: VERDICT_WORDS[status], message: bakeVerdictText(application), exitCode };
  }
  const { current = version } = head ?? {};
  if (current.runId === version.runId)
    return { status: "ended", message: `${name} stays, and is not baking`, exitCode: EXIT.done };
  // Somebody can dismiss an automatic rollback before this command has seen the verdict.
  if (current.isAutoRollback && current.restores! < version.number)
    return { status: "rolled back", message: `rolled back: ${current.message ?? name}`, exitCode: EXIT.rolloutFailed };
  if (current.kind === "rollback" && !current.isAutoRollback)
    return {
      status: "rolled back",
      message: `${current.author} has rolled ${name} back`,
      exitCode: EXIT.rolloutAborted,
    };
  return { status: "ended", message: `a later version has replaced ${name}`, exitCode: EXIT.done };
}

/** A later change that keeps the release continues its bake, so the verdict on that change counts too. */
function verdictOn(version: Version, { verdict }: Application): Application["verdict"] {
  return verdict !== undefined && isSameSource(verdict.version, version) ? verdict : undefined;
}
