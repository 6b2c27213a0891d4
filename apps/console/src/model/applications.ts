// What the console says about an application, and about the versions that its instances run.

import type { Service } from "@dister/client";
import {
  type Application,
  applicationProblem,
  type Changes,
  isSupervised,
  type Lists,
  namesText,
  type RunningInstance,
  type Totals,
  versionText,
} from "@dister/deploy/internal/browser";
import { processOfService } from "@dister/model/deploys";
import { countText } from "@dister/model/text";
import type { ShownService } from "./services.ts";

export interface WatchedApplication extends Application, Lists {
  /** False until the records have arrived, and if they are not watched. The instances then have no reports. */
  readonly hasRecords: boolean;
}

/**
 * Returns the names of the applications that have an instance under `dister run`.
 * @param opened - the service whose page is open, or an empty text. Its application comes first, even without an instance.
 */
export function applicationNames(services: readonly Service[], opened: string): string[] {
  const supervised = services.filter(({ instances }) => instances.some(isSupervised)).map(({ name }) => name);
  const names = new Set([opened, ...supervised].map((name) => processOfService(name).application));
  return [...names].filter((name) => applicationProblem(name) === undefined);
}

/** Whether an instance is out of use only because it has not started yet: nothing has failed there so far. */
export function isStarting({ state, report }: RunningInstance): boolean {
  if (state !== "critical" || report === undefined || report.isHealthy || report.problems.length > 0) return false;
  const hasFailed = report.processes.some((one) => one.state === "failing" || one.lastEnd !== undefined);
  return !hasFailed && report.hint === undefined;
}

/** Marks the instances that are starting, which the registry lists as critical. */
export function withStarts(services: readonly Service[], applications: readonly Application[]): ShownService[] {
  return services.map((service) => {
    const { application: name, type } = processOfService(service.name);
    const own = applications.find((one) => one.service === name)?.instances ?? [];
    const ids = own.filter((one) => one.type === type && isStarting(one)).map(({ id }) => id);
    if (ids.length === 0) return service;
    return { ...service, instances: service.instances.map((one) => ({ ...one, isStarting: ids.includes(one.id) })) };
  });
}

/** Returns the requests and errors of all instances in the last five minutes. Undefined if no program speaks HTTP. */
export function latelyOf({ instances }: Application): Totals | undefined {
  const all = instances.flatMap(({ report }) => report?.traffic?.lately ?? []);
  const sum = (name: keyof Totals): number => all.reduce((total, one) => total + one[name], 0);
  return all.length === 0 ? undefined : { requests: sum("requests"), errors: sum("errors") };
}

/** Returns a short label for what an instance runs, such as `canary` or `v18 (#12)`; undefined if that is unknown. */
export function runsLabel(
  { head, trial, versions }: WatchedApplication,
  { report }: RunningInstance,
): { readonly text: string; readonly isOnTrial: boolean } | undefined {
  if (report?.trial?.step === "start" || report?.trial?.step === "compare") return { text: "canary", isOnTrial: true };
  if (report?.running === undefined) return undefined;
  if (report.running === trial?.version.runId) return { text: "on trial", isOnTrial: true };
  const known = [...versions, head?.current, report.kept?.head.current];
  const version = known.findLast((one) => one?.runId === report.running);
  return version && { text: versionText(version), isOnTrial: false };
}

/** Says how many instances run the current version, and names the others. Returns undefined if no instance is present. */
export function followingText({ head, instances }: Application): string | undefined {
  const present = instances.filter(({ state }) => state !== "absent");
  if (present.length === 0) return undefined;
  const others = present.filter(({ report }) => report?.running !== head?.current.runId || report?.isChanging);
  const summary = `Runs on ${present.length - others.length} of ${countText(present.length, "instance")}`;
  return others.length === 0 ? summary : `${summary}, but not on ${namesText(others)}`;
}

/** Names the variables and settings that a change affects, as in `changes A, web.command; removes C`. */
export function changesText(changes: Changes | undefined): string {
  if (changes === undefined) return "";
  const { added, changed, removed } = changes.variables;
  const settings = changes.settings.map(({ name }) => name);
  return Object.entries({ changes: [...changed, ...settings], adds: added, removes: removed })
    .flatMap(([verb, names]) => (names.length > 0 ? `${verb} ${names.join(", ")}` : []))
    .join("; ");
}
