// Which strategy each instance and each process type has in one rollout.

import type { Strategy } from "@dister/supervisor/internal/reports";
import type { RunningInstance } from "../records/application.ts";
import { type Settings, strategyOf } from "../settings/settings.ts";

const LONGEST_OVERLAP_FIRST = ["canary", "rolling", "recreate"] as const;

/** Returns the strategy with which an instance changes to these settings. It is `recreate` if either version must not run twice. */
export function instanceStrategy({ type, report }: RunningInstance, settings: Settings): Strategy {
  const own = report?.overrides.includes("strategy") ? report.strategy : strategyOf(settings, type);
  return report?.strategy === "recreate" ? "recreate" : own;
}

/** Returns the strategy of each process type. If its instances differ, that is the one with the longest overlap. */
export function strategiesOf(instances: readonly RunningInstance[], settings: Settings): Record<string, Strategy> {
  const types = new Set([...Object.keys(settings.processes), ...instances.map(({ type }) => type)]);
  const entries = [...types].map((type) => {
    const used = instances.filter((one) => one.type === type).map((one) => instanceStrategy(one, settings));
    return [type, LONGEST_OVERLAP_FIRST.find((one) => used.includes(one)) ?? strategyOf(settings, type)];
  });
  return Object.fromEntries(entries);
}
