// An owner is a label for quotas. When it is removed, what another name has written last stays, and belongs to that name.

import { heirOf } from "@dister/model/access";
import { compareText } from "@dister/model/collections";
import { stateVersionOf } from "@dister/types/internal";
import type { ApplyContext } from "../core/command.ts";
import { keyBytes } from "../keys/key-block.ts";
import type { LeasesState } from "../leases/lease-changes.ts";
import { ServiceEdit } from "../services/service-edit.ts";

type Context = ApplyContext<LeasesState>;

/** The first state version in which the removal of an owner keeps anything. */
export const HAND_OVER_VERSION = 6;

/**
 * Gives those of an owner's keys that have an heir to that heir, with their earlier versions. No quota refuses that.
 * A key gets a new `modifyIndex`, by which its copies notice the change. It gets no new version, which could displace an old one.
 */
export function handOverKeys({ state, events }: Context, owner: string, keys: readonly string[]): void {
  if (stateVersionOf(state.membership) < HAND_OVER_VERSION) return;
  const heirs = new Map<string, string>();
  for (const key of keys) {
    const record = state.keys.get(key);
    const heir = record?.owner === owner ? heirOf(record) : undefined;
    if (record === undefined || heir === undefined) continue;
    state.ledger.add(owner, "bytes", -keyBytes(record));
    state.ledger.add(heir, "bytes", keyBytes(record));
    const inherited = { ...record, owner: heir, modifyIndex: state.applied.index };
    state.keys.set(inherited);
    events.push({ type: "kv", logId: state.appliedLogId, key, record: inherited, previous: record });
    heirs.set(key, heir);
  }
  state.versions.handOver(owner, heirs);
}

/** Does the same for the versions that outlast their key: the newest of them decides. @returns the number of these keys. */
export function handOverVersions({ state: { versions, membership } }: Context, owner: string): number {
  if (stateVersionOf(membership) < HAND_OVER_VERSION) return 0;
  const heirs = new Map<string, string>();
  for (const record of versions.newestOf(owner)) {
    const heir = heirOf(record);
    if (heir !== undefined) heirs.set(record.key, heir);
  }
  versions.handOver(owner, heirs);
  return heirs.size;
}

/** Does the same for all instances and services of an owner. @returns their number. */
export function handOverServices(context: Context, owner: string): number {
  const { services, membership } = context.state;
  if (stateVersionOf(membership) < HAND_OVER_VERSION) return 0;
  const instances = services.ofOwner(owner).filter(({ instance }) => heirOf(instance) !== undefined);
  const records = services.recordsOfOwner(owner).filter(({ record }) => heirOf(record) !== undefined);
  const byService = Map.groupBy(instances, ({ service }) => service);
  const names = new Set([...byService.keys(), ...records.map(({ record }) => record.name)]);
  for (const name of [...names].sort(compareText)) {
    const edit = new ServiceEdit(context, name);
    for (const { instance } of byService.get(name) ?? []) edit.setInstance({ ...instance, owner: instance.author! });
    const { record } = services.get(name)!;
    const heir = record.owner === owner ? heirOf(record) : undefined;
    edit.finish(heir === undefined ? {} : { owner: heir });
  }
  return instances.length + records.length;
}
