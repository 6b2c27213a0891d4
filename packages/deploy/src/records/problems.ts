// What an operator must know about an application, for `dister status`, `dister ps`, and the console.

import { groupsOf } from "@dister/model/collections";
import { type ReportedProblem, serviceOfProcess } from "@dister/model/deploys";
import { commandLine, countText } from "@dister/model/text";
import { DisterError, type NodeProblem } from "@dister/types";
import {
  type Application,
  awaitsJob,
  type DeployState,
  hasCurrentFailed,
  type RunningInstance,
  releaseJobOf,
} from "./application.ts";
import { jobText } from "./release-job.ts";
import { scaledCount, versionText } from "./version.ts";

/** Something that an operator must act on. Its texts contain what machines have reported, so escape them for output. */
export interface Problem {
  /**
   * `restored`: a machine has not confirmed the version from a backup. `nowhere`: a process type has no instance. `releaseCommand`:
   * the outcome of a release command is unknown, or the current version cannot start without one.
   */
  readonly type: ReportedProblem | "absent" | "restored" | "nowhere" | "releaseCommand";
  readonly service: string;
  /** The name of the instance, if the problem has one. */
  readonly id?: string | undefined;
  /** A short description, without a final period. */
  readonly title: string;
  /** What the operator should do, in whole sentences. */
  readonly advice: string;
}

export const UNKNOWN_JOB_ADVICE =
  "Make sure that it no longer runs, and look at the database. Then deploy with --rerun-release-command or --skip-release-command";
const NAMES_MAX = 10;
/** More instances than this with the same problem are one entry in the list of problems. */
const SEPARATE_MAX = 5;
/** The problems with which visitors are harmed now. Their alerts page. */
const CRITICAL_TYPES: readonly Problem["type"][] = ["failing", "alert"];

/**
 * Returns the problems that `dister status` and the console add to the list of a node. Absent instances are left out if a warning
 * about a machine already names their service. The same problem of many instances is one problem.
 */
export function addedProblems(
  applications: readonly Application[],
  listed: readonly NodeProblem[],
): (Problem & NodeProblem)[] {
  const effects = listed.flatMap(({ severity, effects = [] }) => (severity === "info" ? [] : effects));
  const explained = new Set(effects.map(({ service }) => service));
  return applications.flatMap((application) => {
    const absent = application.instances.filter(({ state }) => state === "absent");
    const isExplained = absent.every(({ type }) => explained.has(serviceOfProcess(application.service, type)));
    const problems = problemsOf(application).filter(({ type }) => type !== "absent" || !isExplained);
    return withInstancesJoined(problems).map((problem) => ({
      ...problem,
      severity: CRITICAL_TYPES.includes(problem.type) ? "critical" : "warning",
    }));
  });
}

/** @param problems - the problems of one application. */
function withInstancesJoined(problems: readonly Problem[]): Problem[] {
  const groups = groupsOf<Problem, unknown>(problems, (problem) => [problem.id === undefined ? problem : problem.type]);
  return problems.flatMap((problem) => {
    const group = groups.get(problem.id === undefined ? problem : problem.type)!;
    if (group.length <= SEPARATE_MAX) return [problem];
    if (problem !== group[0]) return [];
    const { type, service, title, advice } = problem;
    const others = `\`${commandLine("ps", service)}\` lists the others.`;
    const joined = `${countText(group.length, "instance")} of ${service} have the problem ${type}`;
    return [{ type, service, title: joined, advice: `For example, ${title}. ${advice} ${others}` }];
  });
}

/** Returns the instances that keep another version than the present head's. */
export function driftedInstances({ instances, headIndex }: Application): RunningInstance[] {
  return instances.filter(({ report }) => report?.kept !== undefined && report.headIndex === headIndex);
}

/** Returns the instances that have not said yet whether they run the version from a backup. */
export function unconfirmed({ instances, headIndex, isRestored }: Application): RunningInstance[] {
  return isRestored ? instances.filter(({ report }) => report?.headIndex !== headIndex) : [];
}

/** Says which machines have drifted, or may have. Returns undefined if none has. */
export function driftText(application: Application): string | undefined {
  const { service } = application;
  const drifted = driftedInstances(application);
  if (drifted.length > 0) return `${service} has drifted from the cluster's version on ${namesText(drifted)}`;
  const silent = unconfirmed(application);
  if (silent.length === 0) return undefined;
  return `the cluster was restored from old data, and ${namesText(silent)} did not confirm its version of ${service}`;
}

/** @throws DisterError `DISTER_ERR_DRIFTED` if a machine has drifted. */
export function assertAgreement(application: Application): void {
  const text = driftText(application);
  if (text === undefined) return;
  const message = `${text}, so nothing was changed. ${reconcileAdvice(application.service)}`;
  throw new DisterError("DISTER_ERR_DRIFTED", { reason: text }, { message });
}

/** Returns what an operator must act on, each with its advice. */
export function problemsOf(application: Application): Problem[] {
  const { service, head, counts, instances } = application;
  const problems = [
    ...instances.flatMap((instance) => instanceProblems(service, instance)),
    ...jobProblems(application),
  ];
  const accept = `\`${commandLine("rollout accept", service)}\``;
  const details = `Run \`${commandLine("rollout status", service)}\` for the details.`;
  // A version that is held cannot be accepted, and the problem of its release command says more than its alert.
  for (const { type, text } of application.isHeld && problems.length > 0 ? [] : bakeProblems(application)) {
    const advice =
      type === "rolledBack"
        ? `${details} Deploy a repair, or dismiss this with \`${commandLine("rollout dismiss", service)}\`.`
        : `${details} Roll back the version with \`${commandLine("rollback", service)}\`, or keep it with ${accept}.`;
    problems.push({ type, service, title: `${service} ${text}`, advice });
  }
  if (unconfirmed(application).length > 0 && driftedInstances(application).length === 0) {
    problems.push({
      type: "restored",
      service,
      title: driftText(application)!,
      advice: reconcileAdvice(service),
    });
  }
  for (const [type, { count }] of Object.entries(head?.current.settings.processes ?? {})) {
    const isWanted = (scaledCount(counts, type) ?? count) !== 0;
    if (!isWanted || instances.some((instance) => instance.type === type)) continue;
    const advice = `Run \`${commandLine("run --install", { process: type }, service)}\` on a machine.`;
    problems.push({ type: "nowhere", service, title: `the process type ${type} of ${service} runs nowhere`, advice });
  }
  return problems;
}

export function jobProblems(application: Application): Problem[] {
  const { service, head, isHeld, trial } = application;
  const job = releaseJobOf(application);
  const type = "releaseCommand";
  if (job?.status === "unknown")
    return [{ type, service, title: `${service}: ${jobText(job)}`, advice: `${UNKNOWN_JOB_ADVICE}.` }];
  if (!isHeld || awaitsJob(application) || trial !== undefined) return [];
  const cause = job?.status === "failed" ? jobText(job) : "its release command has not succeeded";
  const title = `${service} does not start ${versionText(head!.current)}, because ${cause}`;
  const back = head!.previous === undefined ? "" : ` Or go back with \`${commandLine("rollback", service)}\`.`;
  return [{ type, service, title, advice: `The database may have changed. Mend the cause, and deploy again.${back}` }];
}

/** Returns the automatic rollback or the alerts of the last bake or rollout. Each text completes a sentence that starts with the service. */
export function bakeProblems({
  head,
  bake,
  verdict,
  alert,
}: Pick<DeployState, "head" | "bake" | "verdict" | "alert">): { type: "rolledBack" | "alert"; text: string }[] {
  if (hasCurrentFailed({ head, alert }))
    return [{ type: "alert", text: `stays at the failed ${versionText(alert!)}: ${alert!.failure.reason}` }];
  if (alert !== undefined && verdict?.status !== "rejected") {
    const text = `has rolled back ${versionText(alert)}: ${alert.failure.reason}`;
    return [{ type: "rolledBack", text }, ...bakeProblems({ head, bake, verdict })];
  }
  if (verdict?.status === "rejected") {
    const reason = verdict.failure?.reason ?? "no reason is known";
    return [{ type: "rolledBack", text: `has rolled back ${versionText(verdict.version)}: ${reason}` }];
  }
  const { alerts = [] } = bake ?? verdict ?? {};
  return alerts.map(({ reason }) => ({
    type: "alert",
    text: `may be broken in ${versionText(head!.current)}: ${reason}`,
  }));
}

/** Lists the names of the first few instances. */
export function namesText(instances: readonly { readonly name: string }[]): string {
  const names = instances.slice(0, NAMES_MAX).map(({ name }) => name);
  return names.join(", ") + (instances.length > NAMES_MAX ? ", …" : "");
}

function instanceProblems(service: string, { type, id, name, state, report }: RunningInstance): Problem[] {
  if (state === "absent") {
    const removal = commandLine("service rm", serviceOfProcess(service, type), { instance: id });
    const advice = `Start it on that machine. If it is gone for good, run \`${removal}\`.`;
    return [{ type: "absent", service, id: name, title: `${service} is absent on ${name}`, advice }];
  }
  const advice = {
    crashLoop: `Run \`${commandLine("ps", service)}\` to see why, and \`${commandLine("logs", service)}\` for the program's output.`,
    outdated: `It keeps trying. Run \`${commandLine("logs", service)}\` for the details.`,
    drift: reconcileAdvice(service),
    unsaved: "It keeps trying. Until that works, a start without the cluster may run an older version.",
    failing: `Run \`${commandLine("logs", service)}\` for the program's output. If the last change is the cause, run \`${commandLine("rollback", service)}\`.`,
    notify: `Run \`${commandLine("logs", service)}\` for its output. Correct the command, and deploy.`,
  };
  // Each instance repeats the problems of a bake, for the metrics.
  return (report?.problems ?? []).flatMap(({ type: problem, text }) =>
    problem === "rolledBack" || problem === "alert"
      ? []
      : { type: problem, service, id: name, title: `${service} on ${name} ${text}`, advice: advice[problem] },
  );
}

function reconcileAdvice(service: string): string {
  return `Run \`${commandLine("reconcile", service)}\` to see the differences and decide.`;
}
