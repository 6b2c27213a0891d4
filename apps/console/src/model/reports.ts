import type { Instance } from "@dister/client";
import { type ConfigReport, configReports, restartKey } from "@dister/model";

const SINGULAR = { runs: "runs", has: "has", is: "is" };
/** The verbs of a text about several instances. */
export const PLURAL = { runs: "run", has: "have", is: "are" };

/**
 * Returns what an instance reports about each key that it reads, such as the version in use. The internal key that triggers
 * restarts is left out, unless the instance is taking part in a restart or has refused one.
 */
export function shownReports(service: string, { meta }: Pick<Instance, "meta">): ConfigReport[] {
  return configReports(meta).filter(({ key, trial, refused }) => key !== restartKey(service) || (trial ?? refused));
}

/** Returns a short label for the version of a key that an instance runs, such as `canary` or `version 7`. */
export function versionText(service: string, { key, version, trial, prepared }: ConfigReport): string {
  if (prepared?.step === "compare") return "canary";
  if (key === restartKey(service)) return trial === undefined ? "running" : "restarted";
  if (trial !== undefined) return "on trial";
  return version === undefined ? "no version" : `version ${version}`;
}

/**
 * Describes the version of a key that an instance runs, as a sentence without its subject, such as `runs version 7 of shop/env`.
 */
export function usageText(
  service: string,
  { key, version, trial }: ConfigReport,
  { runs, has, is } = SINGULAR,
): string {
  if (key === restartKey(service)) return trial === undefined ? `${runs} as before` : `${has} restarted`;
  if (trial !== undefined) return `${is} trying a new value of ${key}`;
  return version === undefined
    ? `${runs} a value of ${key} that is not a stored version`
    : `${runs} version ${version} of ${key}`;
}

export function refusalText(service: string, { key, refused }: ConfigReport, { has } = SINGULAR): string | undefined {
  if (refused === undefined) return undefined;
  const value = refused.version === undefined ? "a new value" : `version ${refused.version}`;
  return `${has} refused ${key === restartKey(service) ? "the restart" : `${value} of ${key}`}: ${refused.reason}`;
}
