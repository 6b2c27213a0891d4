import { isForgotten } from "@dister/model";
import {
  hasSettings,
  type InstanceName,
  type ModeChange,
  type ServiceInstance,
  type StatusChange,
} from "@dister/types";
import { Rejection } from "../core/command.ts";
import { clearCheckTimer } from "./check-deadlines.ts";
import { stringifyDefinition } from "./definition.ts";
import { asAbsent, withMode, withResult } from "./instance-changes.ts";
import { evaluateProtection } from "./protection.ts";
import { type Context, causeOf, ServiceEdit } from "./service-edit.ts";

// The exported functions return the number of changed services, instances, or checks.

export function deleteServices(context: Context, names: readonly string[]): number {
  const existing = [...new Set(names)].filter((name) => context.state.services.get(name) !== undefined);
  for (const name of existing) new ServiceEdit(context, name).remove();
  return existing.length;
}

/** @param leaseEnd - how their leases have ended, if that is the cause. Installed instances then become absent instead. */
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
      const instance = service.instances.get(id)!;
      if (leaseEnd === undefined || instance.installed === undefined) edit.deleteInstance(id);
      else {
        const absent = asAbsent(instance, causeOf(context));
        edit.setInstance(absent, Buffer.byteLength(stringifyDefinition(absent)));
      }
    }
    if (service.instances.size === 0 && !hasSettings(service.record)) edit.remove();
    else edit.finish({ definedIndex: applied.index });
    changed += ids.size;
  }
  return changed;
}

export function setModes(context: Context, changes: readonly ModeChange[]): number {
  const missing = changes.find((change) => change.lease === undefined && !context.state.services.instance(change));
  if (missing) throw new Rejection("DISTER_ERR_INSTANCE_NOT_FOUND", { name: missing.service, id: missing.id });
  const cause = causeOf(context);
  return changeInstances(context, changes, (instance, change) => withMode(instance, change, cause));
}

export function setStatuses(context: Context, changes: readonly StatusChange[]): number {
  const { services } = context.state;
  const cause = causeOf(context);
  for (const change of changes) clearCheckTimer(context, change);
  const changed = changeInstances(context, changes, (instance, change) => withResult(instance, change, cause));
  // Log time has advanced for all services.
  if (changes.length === 0) deleteInstances(context, forgottenInstances(context));
  for (const name of services.protectedNames()) {
    if (evaluateProtection(services.get(name)!, cause, []).protectedMs === 0) new ServiceEdit(context, name).finish();
  }
  return changed;
}

/** @param apply - returns the same object for an unchanged instance. Missing instances are ignored. */
function changeInstances<Change extends InstanceName>(
  context: Context,
  changes: readonly Change[],
  apply: (instance: ServiceInstance, change: Change) => ServiceInstance,
): number {
  const edits = new Map<string, ServiceEdit>();
  let changed = 0;
  for (const change of changes) {
    const old = context.state.services.instance(change);
    const next = old && apply(old, change);
    if (next === undefined || next === old) continue;
    const edit = edits.get(change.service) ?? new ServiceEdit(context, change.service);
    edits.set(change.service, edit);
    edit.setInstance(next);
    changed++;
  }
  for (const edit of edits.values()) edit.finish();
  return changed;
}

/** The instances that have been critical for too long. */
function forgottenInstances({ state }: Context): InstanceName[] {
  return state.services.values().flatMap(({ record, instances }) => {
    const forgotten = [...instances.values()].filter((instance) => isForgotten(instance, record, state.logTimeMs));
    return forgotten.map(({ id }) => ({ service: record.name, id }));
  });
}
