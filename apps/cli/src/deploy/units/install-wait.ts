// Waits until a unit that `dister run --install` has started runs its processes.

import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "@dister/client";
import {
  type Application,
  activityOf,
  awaitsJob,
  isOutage,
  jobText,
  readApplication,
  releaseJobOf,
} from "@dister/deploy/internal/browser";
import { serviceOfProcess } from "@dister/model/deploys";
import { commandLine, shownWord } from "@dister/model/text";
import type { StartHint } from "@dister/supervisor/internal/reports";
import { isInUnit } from "../../machine/linux-process.ts";
import { setupError } from "../../machine/setup-error.ts";
import type { System } from "../../machine/system.ts";
import { printable } from "../../terminal/table.ts";
import { checkLines, FetchLines } from "../text/activity-lines.ts";
import { hintLines, outputLines } from "../text/hint-lines.ts";
import { JobLines } from "../text/job-lines.ts";
import { type Installation, unitName } from "./run-unit.ts";

/** A unit is idle if it has no process to run, as before the first release. */
export type UnitState = "passing" | "idle";

/** The result of one look at an instance: the restarts of its processes if nothing is wrong, and otherwise the problem. */
interface Observation {
  readonly restarts?: string;
  readonly problem?: string;
  /** True if waiting will not solve the problem. */
  readonly isFinal?: boolean;
  /** True if no process can start, as after a failed fetch. */
  readonly lacksCode?: boolean;
  /** True if the machine has drifted from the cluster's version. A deploy is refused then. */
  readonly isDrift?: boolean;
  readonly hint?: StartHint | undefined;
}

interface WaitParts {
  readonly client: Client;
  readonly system: Pick<System, "unitProperty">;
  readonly limitMs: number;
  /** Shows a line while the wait goes on. */
  readonly report: (line: string) => void;
  /** Gets each look at the application; see {@link activityReporter}. */
  readonly onLook: (application: Application) => void;
}

/**
 * The processes must stay healthy for this long, so that a program that crashes right after its start does not count as a
 * success.
 */
const STEADY_MS = 2_000;
/** The installation stops waiting once the program, or `dister run` itself, has been restarted this many times. */
const RESTARTS_MAX = 2;
/** For how long no machine may be known to run a release command that is awaited. */
const SILENT_MS = 45_000;
const POLL_MS = 250;

/** Returns a function that reports what is new about the instances of one machine, and about the instance with the release job. */
export function activityReporter(instance: string, report: WaitParts["report"]): WaitParts["onLook"] {
  const fetchLines = new FetchLines();
  const shownChecks = new Set<string>();
  return ({ instances, jobRecord, isHeld }) => {
    const activities = instances
      .filter(({ id, name }) => id === instance || (isHeld && name === jobRecord?.instance))
      .map((one) => ({ name: one.name, ...(one.report && activityOf(one.report)) }));
    const checks = checkLines(activities).filter((line) => !shownChecks.has(line));
    for (const line of checks) shownChecks.add(line);
    for (const line of [...fetchLines.next(activities), ...checks]) report(line);
  };
}

/**
 * Shows the release command for which the current version waits, wherever it runs.
 * @throws DisterError `DISTER_ERR_CONFIG` unless it succeeds.
 */
export async function waitForRelease(service: string, { client, limitMs, report, onLook }: WaitParts): Promise<void> {
  const lines = new JobLines();
  const startMs = performance.now();
  let shown = "";
  for (let knownMs = startMs; ; await sleep(POLL_MS)) {
    const application = await readApplication(client, service).catch((error: unknown) =>
      isOutage(error) ? undefined : Promise.reject(error),
    );
    if (application !== undefined) onLook(application);
    const job = application && releaseJobOf(application);
    const text = job === undefined ? "the release command has not run" : jobText(job);
    for (const line of job === undefined ? [] : lines.next(job)) report(line);
    if (job !== undefined && job.status !== "unknown" && text !== shown) report(printable(text));
    shown = text;
    if (application?.isHeld === false) return;
    const nowMs = performance.now();
    if (job?.status === "running") knownMs = nowMs;
    const mayGoOn = application === undefined || job?.status === "unknown" || awaitsJob(application);
    if (mayGoOn && nowMs - knownMs < SILENT_MS && nowMs - startMs < limitMs) continue;
    const help =
      "The database may have changed. The units stay installed. Mend the cause, and then deploy, or repeat this command";
    throw setupError(`${printable(`${service} does not start, because ${text}`)}.\n${help}`);
  }
}

/** @throws DisterError `DISTER_ERR_CONFIG` with the reason why the instance is not healthy. */
export async function waitForUnit(
  installation: Installation,
  { client, system, limitMs, report, onLook }: WaitParts,
): Promise<UnitState> {
  const { service, process, instance, port } = installation;
  const unit = unitName(installation);
  const endMs = performance.now() + limitMs;
  const restarts = async (): Promise<number> => Number(await system.unitProperty(unit, "NRestarts"));
  const restartsBefore = await restarts();
  let steady: { seen?: string | undefined; sinceMs: number } = { sinceMs: 0 };
  const name = serviceOfProcess(service, process);
  let shownHint: string | undefined;
  for (;;) {
    let seen = await observe({ client, onLook }, installation).catch(
      (error: Error): Observation => ({ problem: error.message }),
    );
    if ((await restarts()) - restartsBefore >= RESTARTS_MAX)
      seen = { problem: "dister run keeps ending", isFinal: true };
    const nowMs = performance.now();
    const { hint, problem = "its processes keep changing" } = seen;
    if (seen.restarts !== steady.seen) steady = { seen: seen.restarts, sinceMs: nowMs };
    if (steady.seen !== undefined && nowMs - steady.sinceMs >= STEADY_MS)
      return steady.seen === "" ? "idle" : "passing";
    if (seen.isFinal || nowMs > endMs + STEADY_MS) {
      const help = `The unit stays installed, and keeps trying. See its log: journalctl -u ${shownWord(unit)} -n 50`;
      const lines = [`${name} is not healthy on ${instance}: ${problem}`, ...outputLines(hint?.output ?? [])];
      if (port !== undefined && !seen.lacksCode)
        lines.push(`dister itself listens on port ${port}. The program must listen on the port in $PORT.`);
      const cure = seen.isDrift
        ? `To decide which version runs, run: ${commandLine("reconcile", service)}`
        : `If the release or dister.yaml is wrong, correct it, and run: ${commandLine("deploy", service, "RELEASE")}`;
      lines.push(help, cure);
      throw setupError(lines.map((line) => printable(line)).join("\n"));
    }
    if (hint !== undefined && hint.text !== shownHint) {
      shownHint = hint.text;
      for (const line of hintLines(name, hint)) report(printable(line));
    }
    await sleep(POLL_MS);
  }
}

async function observe(
  { client, onLook }: Pick<WaitParts, "client" | "onLook">,
  installation: Installation,
): Promise<Observation> {
  const { service, process, instance } = installation;
  const application = await readApplication(client, service);
  onLook(application);
  const { instances, headIndex } = application;
  const report = instances.find(({ id, type }) => id === instance && type === process)?.report;
  const silent = { problem: "the unit has not reported its processes to the cluster" };
  if (report?.headIndex !== headIndex) return silent;
  const { processes, problems, count, hint } = report;
  // A machine that has drifted from the cluster is fine as long as it runs something.
  const lasting = problems.find(({ type }) => type === "outdated" || (type === "drift" && count === 0));
  if (lasting !== undefined) {
    const isDrift = lasting.type === "drift";
    return { problem: `it ${lasting.text}`, isFinal: true, lacksCode: count === 0, isDrift, hint };
  }
  if (report.isFetching) return { problem: "it is still fetching the release" };
  const unready = processes.find(({ state }) => state !== "serving");
  // A process that starts again after a planned exit still counts as ready.
  if (unready !== undefined && report.readyCount < count) {
    const { number, state, output, lastEnd, restarts } = unready;
    const problem = `process ${number}: ${output ?? lastEnd?.reason ?? `still ${state}`}`;
    return { problem, hint, isFinal: state === "waiting" && restarts >= RESTARTS_MAX };
  }
  if (report.running !== report.wanted || report.readyCount !== count) return silent;
  if (count === 0) return { restarts: "" };
  // The cluster may still show an earlier `dister run`, or one that was started by hand, under the same id.
  if (!processes.every(({ pid, state }) => state !== "serving" || isInUnit(pid, unitName(installation)))) return silent;
  const all = await client.services.checks(serviceOfProcess(service, process));
  const checks = all.instances.find(({ id }) => id === instance);
  if (checks?.state === "passing")
    return {
      restarts: [report.startId, ...new Set(processes.map(({ number, restarts }) => `${number} ${restarts}`))].join(),
    };
  const observers = checks?.checks.flatMap((one) => one.observers) ?? [];
  const output = observers.find(({ state }) => state !== "passing")?.output;
  return { problem: `its state in the cluster is ${checks?.state ?? "unknown"}${output ? ` (${output})` : ""}` };
}
