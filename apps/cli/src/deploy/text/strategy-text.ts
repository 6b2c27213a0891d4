import type { Plan } from "@dister/deploy/internal";
import { OLD_PAGES_MS, type Strategy } from "@dister/deploy/internal/browser";
import { durationText } from "@dister/model";

/** Returns a line for each strategy in a plan, which says for how long two versions will run. */
export function strategyLines(plan: Plan): string[] {
  const { strategies } = plan;
  const used = [...new Set(Object.values(strategies))];
  return used.map((strategy) => {
    const types = Object.keys(strategies).filter((type) => strategies[type] === strategy);
    return `strategy: ${strategy}${used.length > 1 ? ` for ${types.join(", ")}` : ""} (${overlapText(strategy, plan)})`;
  });
}

function overlapText(strategy: Strategy, { soakMs, bake, version, canHalt }: Plan): string {
  if (strategy === "recreate") {
    const halt = canHalt ? "; a version that passes its check is not rolled back automatically" : "";
    return `two versions never run on one machine, and requests wait for the new one${halt}`;
  }
  if (strategy === "rolling" || soakMs === 0) return "two versions run on one machine for seconds";
  const keepsPages = bake !== undefined && bake.continuesAgainst === undefined && version.kind !== "env";
  return [
    `two versions run side by side for about ${durationText(soakMs)}`,
    ...(keepsPages ? [`for ${durationText(OLD_PAGES_MS)} more if browsers have old pages`] : []),
    ...(bake?.mode === "rollback" ? ["whenever the bake compares them"] : []),
  ].join(", and ");
}
