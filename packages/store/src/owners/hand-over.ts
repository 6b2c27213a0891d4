// An owner is a label for quotas. When it is removed, what another name has written last stays, and belongs to that name.

import { heirOf } from "@dister/model/access";
import { stateVersionOf } from "@dister/types/internal";
import type { ApplyContext } from "../core/command.ts";
import { keyBytes } from "../keys/key-block.ts";
import type { LeasesState } from "../leases/lease-changes.ts";

type State = ApplyContext<LeasesState>["state"];

/** The first state version in which the removal of an owner keeps anything. */
export const HAND_OVER_VERSION = 6;

/** Gives those of an owner's keys that have an heir to that heir, with their earlier versions. No quota refuses that. */
export function handOverKeys(state: State, owner: string, keys: readonly string[]): void {
  if (stateVersionOf(state.membership) < HAND_OVER_VERSION) return;
  const heirs = new Map<string, string>();
  for (const key of keys) {
    const record = state.keys.get(key);
    const heir = record?.owner === owner ? heirOf(record) : undefined;
    if (record === undefined || heir === undefined) continue;
    state.ledger.add(owner, "bytes", -keyBytes(record));
    state.ledger.add(heir, "bytes", keyBytes(record));
    state.keys.set({ ...record, owner: heir });
    heirs.set(key, heir);
  }
  state.versions.handOver(owner, heirs);
}

/** Does the same for the versions that outlast their key: the newest of them decides. @returns the number of these keys. */
export function handOverVersions({ versions, membership }: State, owner: string): number {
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
export function handOverServices({ services, membership }: State, owner: string): number {
  if (stateVersionOf(membership) < HAND_OVER_VERSION) return 0;
  const hasHeir = (record: Parameters<typeof heirOf>[0]) => heirOf(record) !== undefined;
  const instances = services.ofOwner(owner).filter(({ instance }) => hasHeir(instance));
  const records = services.recordsOfOwner(owner).flatMap(({ record }) => (hasHeir(record) ? [record] : []));
  for (const one of instances)
    services.setInstance({ ...one, instance: { ...one.instance, owner: one.instance.author! } });
  for (const record of records) services.setRecord({ ...record, owner: record.author! });
  return instances.length + records.length;
}
