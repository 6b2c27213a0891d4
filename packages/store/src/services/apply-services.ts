import { isAbsent, isExpiredForGood, isForgotten, isInDoubt, isLastResortOver } from "@dister/model/services";
import type { ServiceInstance } from "@dister/types";
import {
  hasSettings,
  type InstanceName,
  type ModeChange,
  type ServiceRecord,
  type StatusChange,
} from "@dister/types/internal";
import { Rejection } from "../core/command.ts";
import { clearCheckTimer } from "./check-deadlines.ts";
import { stringifyDefinition } from "./definition.ts";
import { afterEvent } from "./health.ts";
import { asAbsent, withMode, withResult } from "./instance-changes.ts";
import { withKeptMode } from "./kept-modes.ts";
import { onItsMachine } from "./on-its-machine.ts";
import { type Context, ServiceEdit } from "./service-edit.ts";
import { nameOf } from "./services.ts";

// The exported functions return the number of changed services, instances, or checks.

export function deleteServices(context: Context, names: readonly string[]): number {
  const existing = [...new Set(names)].filter((name) => context.state.services.get(name) !== undefined);
  for (const name of existing) new ServiceEdit(context, name).remove();
  return existing.length;
}

/**
 * Deletes service instances.
 * @param leaseEnd - given if the cause is that their leases have ended. Three kinds of instances then stay, in the state `absent`:
 * those that were registered with `installed`, those that an operator has taken out of use, and those that may still work, which
 * callers get if no other instance is available.
 */
export function deleteInstances(
  context: Context,
  instances: readonly InstanceName[],
  leaseEnd?: { readonly isExpiry: boolean },
): number {
  const { services, applied } = context.state;
  let changed = 0;
  for (const [name, ofService] of Map.groupBy(instances, ({ service }) => service)) {
    const service = services.get(name);
    const ids = new Set(ofService.map(({ id }) => id).filter((id) => service?.instances.has(id)));
    if (service === undefined || ids.size === 0) continue;
    const edit = new ServiceEdit(context, name, leaseEnd?.isExpiry);
    for (const id of ids) {
      const absent = leaseEnd && afterLease(context, service.record, service.instances.get(id)!, leaseEnd.isExpiry);
      if (absent === undefined) edit.deleteInstance(id);
      else edit.setInstance(absent, Buffer.byteLength(stringifyDefinition(absent)));
    }
    if (service.instances.size === 0 && !hasSettings(service.record)) edit.remove();
    else edit.finish({ definedIndex: applied.index });
    changed += ids.size;
  }
  return changed;
}

/**
 * Returns the absent instance that remains when its lease ends. Returns undefined, to delete it, unless the instance is installed,
 * keeps its mode, or becomes a last resort.
 */
function afterLease(context: Context, service: ServiceRecord, old: ServiceInstance, isExpiry: boolean) {
  // An instance that has drained itself was about to stop anyway, so the expiry of its lease does not make it a last resort.
  const isSilence = isExpiry && old.operatorMode === undefined;
  const ended = afterEvent(context, service, old, isSilence ? "silence" : "timeUp");
  const next = onItsMachine(context, service, asAbsent(context, ended));
  const kept = withKeptMode(context, service, next);
  return kept.expired && (kept.lastResortUntilMs ?? kept.modeKeptUntilMs) === undefined ? undefined : kept;
}

export function setModes(context: Context, changes: readonly ModeChange[]): number {
  const missing = changes.find((change) => change.lease === undefined && !context.state.services.instance(change));
  if (missing) throw new Rejection("DISTER_ERR_INSTANCE_NOT_FOUND", { name: missing.service, id: missing.id });
  return changeInstances(context, changes, (instance, service, change) => {
    // A drain can arrive after the process's lease has expired, and then ends its use as a last resort. An expired instance keeps
    // its `lastResortUntilMs`, because that is when it is removed.
    const isLateDrain =
      change.lease !== undefined &&
      change.mode !== "active" &&
      isAbsent(instance) &&
      instance.mode === "active" &&
      isInDoubt(instance);
    if (isLateDrain)
      return instance.expired ? { ...instance, mode: "draining" } : afterEvent(context, service, instance, "timeUp");
    const changed = withMode(instance, change, context);
    const next = change.lease === undefined ? withKeptMode(context, service, changed) : changed;
    return next === instance ? next : onItsMachine(context, service, next);
  });
}

export function setStatuses(context: Context, changes: readonly StatusChange[]): number {
  for (const change of changes) clearCheckTimer(context, change);
  const changed = changeInstances(context, changes, (old, service, change) =>
    withResult(context, service, old, change),
  );
  // This command has advanced the log time, which can also end time limits in services that it does not mention.
  if (changes.length === 0) forgetInstances(context);
  return changed;
}

/**
 * Updates the service instance that each of the `changes` names, and returns how many were changed. Missing instances are
 * ignored.
 * @param apply - returns the updated instance, or the same object if nothing changes.
 */
export function changeInstances<Change extends InstanceName>(
  context: Context,
  changes: readonly Change[],
  apply: (instance: ServiceInstance, service: ServiceRecord, change: Change) => ServiceInstance,
): number {
  const edits = new Map<string, ServiceEdit>();
  let changed = 0;
  for (const change of changes) {
    const old = context.state.services.instance(change);
    const next = old && apply(old, context.state.services.get(change.service)!.record, change);
    if (next === undefined || next === old) continue;
    const edit = edits.getOrInsertComputed(change.service, () => new ServiceEdit(context, change.service));
    edit.setInstance(next);
    changed++;
  }
  for (const edit of edits.values()) edit.finish();
  return changed;
}

/** Removes the instances that have been critical or expired for too long, and ends each last resort whose time is over. */
function forgetInstances(context: Context): void {
  const { services, logTimeMs } = context.state;
  const forgotten = services
    .due(logTimeMs)
    .filter(({ service, instance }) =>
      instance.expired
        ? isExpiredForGood(instance, logTimeMs)
        : isForgotten(instance, services.get(service)!.record, logTimeMs),
    );
  deleteInstances(context, forgotten.map(nameOf));
  const over = services.due(logTimeMs).filter(({ instance }) => isLastResortOver(instance, logTimeMs));
  changeInstances(context, over.map(nameOf), (old, service) => afterEvent(context, service, old, "timeUp"));
}
