import type { Plan } from "@dister/deploy";
import { OLD_PAGES_MS } from "@dister/deploy/internal/browser";
import { durationText } from "@dister/model/text";

const RECREATE =
  "strategy: recreate (all old processes stop first, and requests wait; a failure is not rolled back automatically)";
const RETRY = "note: the release command has not succeeded yet, so this change runs it";
const CANARY_MIGRATION =
  "note: with canary, the old code keeps serving after the release command. If a migration breaks it, use rolling or recreate";

/** Returns a line for each strategy in a plan, which says for how long two versions will run. */
export function strategyLines(plan: Plan): string[] {
  const { replacements, isRecreate, runsReleaseCommand, stages } = plan;
  if (isRecreate) return runsReleaseCommand && plan.changes.release === undefined ? [RECREATE, RETRY] : [RECREATE];
  const used = [...new Set(Object.values(replacements))];
  const lines = used.map((replacement) => {
    const types = Object.keys(replacements).filter((type) => replacements[type] === replacement);
    const name = replacement === "exclusive" ? "max-surge 0" : replacement;
    return `strategy: ${name}${used.length > 1 ? ` for ${types.join(", ")}` : ""} (${overlapText(replacement, plan)})`;
  });
  return runsReleaseCommand && stages.some(({ step }) => step === "compare") ? [...lines, CANARY_MIGRATION] : lines;
}

function overlapText(replacement: Plan["replacements"][string], { soakMs, bake, version }: Plan): string {
  if (replacement === "exclusive") return "two versions never run on one machine, and requests wait for the new one";
  if (replacement === "rolling" || soakMs === 0) return "two versions run on one machine for seconds";
  const keepsPages = bake !== undefined && bake.continuesAgainst === undefined && version.kind !== "env";
  return [
    `two versions run side by side for about ${durationText(soakMs)}`,
    ...(keepsPages ? [`for ${durationText(OLD_PAGES_MS)} more if browsers have old pages`] : []),
    ...(bake?.mode === "rollback" ? ["whenever the bake compares them"] : []),
  ].join(", and ");
}
