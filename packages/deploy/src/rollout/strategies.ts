// Which strategy each instance and each process type has in one rollout.

import { releasePart } from "@dister/model/deploys";
import type { Strategy } from "@dister/supervisor/internal/reports";
import type { Application, RunningInstance } from "../records/application.ts";
import { beginsGeneration, isSameRelease, NO_VERSION, type Version } from "../records/version.ts";
import { isExclusive, processSettings, type Settings, strategyOf } from "../settings/settings.ts";

/** How one machine replaces its processes. With `exclusive`, the old processes stop first. */
export type Replacement = Exclude<Strategy, "recreate"> | "exclusive";

const LONGEST_OVERLAP_FIRST = ["canary", "rolling", "exclusive"] as const;

/** Whether a new version brings new code, and either version has the strategy `recreate`. A change that keeps the directory brings none. */
export function needsRecreate({ head, isHeld, instances }: Application, version: Version): boolean {
  const current = head?.current ?? NO_VERSION;
  // All machines are paused, so none could try a version.
  if (isHeld && beginsGeneration(current)) return true;
  const { strategy, cwd } = version.settings;
  if (![strategy, current.settings.strategy, ...instances.map(ownStrategy)].includes("recreate")) return false;
  const hasOwnDirectory = instances.some(({ report }) => report?.overrides.includes("cwd"));
  const mayFollowLink = version.kind !== "env" && (releasePart(cwd ?? "") === undefined || hasOwnDirectory);
  return mayFollowLink || !isSameRelease(current, version) || cwd !== current.settings.cwd;
}

/** Returns how an instance changes to these settings. It is `exclusive` if either version must not run twice. */
export function replacementAt(instance: RunningInstance, settings: Settings): Replacement {
  return instance.report?.isExclusive ? "exclusive" : replacementOf(settings, instance.type, ownStrategy(instance));
}

/** Returns the replacement of each process type. If its instances differ, that is the one with the longest overlap. */
export function replacementsOf(instances: readonly RunningInstance[], settings: Settings): Record<string, Replacement> {
  const types = new Set([...Object.keys(settings.processes), ...instances.map(({ type }) => type)]);
  const entries = [...types].map((type) => {
    const used = instances.filter((one) => one.type === type).map((one) => replacementAt(one, settings));
    return [type, LONGEST_OVERLAP_FIRST.find((one) => used.includes(one)) ?? replacementOf(settings, type)];
  });
  return Object.fromEntries(entries);
}

export function replacementOf(settings: Settings, type: string, override?: Strategy): Replacement {
  const strategy = override ?? strategyOf(settings, type);
  const stopsFirst =
    strategy === "recreate" || isExclusive({ strategy: settings.strategy, ...processSettings(settings, type) });
  return stopsFirst ? "exclusive" : strategy;
}

/** Returns the strategy from the command line of an instance, if that has one. */
function ownStrategy({ report }: RunningInstance): Strategy | undefined {
  return report?.overrides.includes("strategy") ? report.strategy : undefined;
}
