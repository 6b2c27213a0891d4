// The bake belongs to the release: a change that keeps the release continues it. See packages/deploy/docs/judging.md.

import { NO_ANALYSIS } from "../judge/analysis.ts";
import type { DeployState } from "../records/application.ts";
import type { Bake } from "../records/bake.ts";
import type { BakePolicy } from "../records/policy.ts";
import { type Head, isSameContent, isSameRelease, isSameSource, type Version } from "../records/version.ts";
import type { ChangeSettings } from "../settings/settings.ts";
import { replacementOf } from "./strategies.ts";

/** The bake that is stored together with a head. */
export interface NextBake {
  readonly policy: BakePolicy;
  readonly progress: Bake;
  /** The version to which a continued bake returns. The command prepares it, because a machine's token cannot write a version. */
  readonly target?: Version | undefined;
}

/**
 * Returns how the running bake goes on with a new version, or undefined if it ends.
 * @param given - the routes that this one change expects, whether it runs the release command, and the `runId` for a target that has
 * never run.
 */
export function continuedBake(
  { head, bake }: Pick<DeployState, "head" | "bake">,
  version: Version,
  given: Pick<ChangeSettings, "expect"> & { readonly newId: string; readonly hasJob?: boolean },
): NextBake | undefined {
  if (head?.bake === undefined || bake === undefined || !isSameSource(version, head.current)) return undefined;
  const target = nextTarget(head, version, given.newId);
  const wanted = version.settings.bake === head.current.settings.bake ? undefined : version.settings.bake;
  if (target === undefined || head.bake.mode === "off" || wanted === "off") return undefined;
  // The old processes stop now. After a release command, or with another strategy, the old code must not start again.
  const keepsStrategy = Object.keys(version.settings.processes).every(
    (type) => replacementOf(version.settings, type) === replacementOf(head.current.settings, type),
  );
  const isMigrated = head.bake.isFormerFinal || (given.hasJob && version.settings.bake !== "rollback");
  const isSafe = !isMigrated && keepsStrategy;
  const policy: BakePolicy = {
    ...head.bake,
    mode: isSafe && wanted !== "warn" ? head.bake.mode : "warn",
    isFormerFinal: undefined,
    formerId: target.runId,
    expect: [...new Set([...head.bake.expect, ...(given.expect ?? version.settings.expect ?? [])])],
    notify: version.settings.notify ?? head.bake.notify,
  };
  const analysis = { ...NO_ANALYSIS, count: bake.analysis.count };
  return { policy, target, progress: { ...bake, runId: version.runId, formerUntilMs: 0, analysis } };
}

/** Returns the previous release with today's variables. A change of nothing, such as a restart, keeps the target as it is. */
function nextTarget({ current, previous, bakeTarget }: Head, version: Version, newId: string): Version | undefined {
  // The `previous` of a restart belongs to the change before it, whose bake has ended.
  const target = bakeTarget ?? (current.kind === "restart" ? undefined : previous);
  if (target === undefined || (isSameContent(current, version) && !target.isPurged)) return target;
  if (isSameRelease(target, version)) return undefined;
  return { ...target, runId: newId, variables: version.variables, isPurged: undefined };
}
