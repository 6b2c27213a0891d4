// Which strategy each instance and each process type has in one rollout.

import type { Strategy } from "@dister/supervisor/internal/reports";
import type { RunningInstance } from "../records/application.ts";
import { type Settings, strategyOf } from "../settings/settings.ts";

/** The settings of the new version, and the strategy that the user has given for this one rollout. */
export interface StrategyChoice {
  readonly version: { readonly settings: Settings };
  readonly strategy?: Strategy | undefined;
}

const LONGEST_OVERLAP_FIRST = ["canary", "rolling", "recreate"] as const;

/** If either version must not run twice, nothing overrides that. */
export function instanceStrategy({ type, report }: RunningInstance, { version, strategy }: StrategyChoice): Strategy {
  const own = (report?.overrides.includes("strategy") && report.strategy) || strategyOf(version.settings, type);
  return own === "recreate" || report?.strategy === "recreate" ? "recreate" : (strategy ?? own);
}

/** Returns the strategy of each process type. If its instances differ, that is the one with the longest overlap. */
export function strategiesOf(instances: readonly RunningInstance[], choice: StrategyChoice): Record<string, Strategy> {
  const { settings } = choice.version;
  const types = new Set([...Object.keys(settings.processes), ...instances.map(({ type }) => type)]);
  const entries = [...types].map((type) => {
    const used = instances.filter((one) => one.type === type).map((one) => instanceStrategy(one, choice));
    return [type, LONGEST_OVERLAP_FIRST.find((one) => used.includes(one)) ?? strategyOf(settings, type)];
  });
  return Object.fromEntries(entries);
}
