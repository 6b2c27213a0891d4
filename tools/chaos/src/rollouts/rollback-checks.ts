// Checks that a rollback is final, and safe to repeat. All rollbacks of a run are without an argument.

import { afterCalm, type Evidence, MARGIN_MS, NEVER_MS, type StoredValue, slotName } from "./evidence.ts";

export function rollbackViolations(evidence: Evidence): string[] {
  return [...Map.groupBy(evidence.stored, ({ service }) => service).values()].flatMap((versions) =>
    versions.flatMap((version, at) => {
      const before = versions[at - 1];
      if (!version.isRollback || before === undefined) return [];
      if (before.isRollback) return [`a repeated rollback has gone from ${before.name} to ${version.name}`];
      return returnViolations(evidence, version, before.name);
    }),
  );
}

/** A machine that has served the earlier value after the rollback never starts the rolled-back value again, not even after a crash. */
function returnViolations({ programs, outages }: Evidence, rollback: StoredValue, rolledBack: string): string[] {
  const starts = programs.filter(({ type, service }) => type === "value" && service === rollback.service);
  const later = starts.filter(({ atMs }) => atMs > rollback.atMs);
  const earlierIds = new Set(later.filter(({ setting }) => setting!.NAME === rollback.name).map(({ id }) => id));
  return later.flatMap(({ id, instance, member, setting, atMs }) => {
    if (setting!.NAME !== rolledBack) return [];
    const served = programs.find(
      (one) => one.type === "serving" && one.instance === instance && earlierIds.has(one.id),
    );
    if (served === undefined || served.atMs > atMs) return [];
    // A new member may have the earlier value from its state file, and hear of the later one just before it hears of the rollback.
    const hasGoneBack = starts.some(
      (one) => one.setting!.NAME === rolledBack && slotName(one.id) === slotName(served.id) && one.atMs < served.atMs,
    );
    const delays = outages.filter((one) => [member, "nodes", "agent"].includes(one.member) && one.toMs !== NEVER_MS);
    if (!hasGoneBack && atMs <= afterCalm(rollback.atMs, MARGIN_MS, delays)) return [];
    // With a full disk, the next `dister run` cannot know of the rollback.
    const endMs = outages.find((outage) => outage.member === served.member && outage.toMs === NEVER_MS)?.fromMs ?? atMs;
    const wasUnsaved = outages.some(
      ({ member: what, fromMs, toMs }) => what === "disk" && fromMs < served.atMs && toMs > endMs,
    );
    if (member !== served.member && wasUnsaved) return [];
    return [
      `${id} has returned to ${rolledBack}, although ${served.id} had served ${rollback.name} after the rollback`,
    ];
  });
}
