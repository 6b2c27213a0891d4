import { type Lease, LIMITS, type Lock, logIdIndex } from "@dister/types";
import type { LeaseDependency, LeaseOptions, LockClaim } from "@dister/types/internal";
import { constant, text, uint } from "../codec/codec.ts";
import { type Fields, list, optional, struct } from "../codec/composite.ts";
import { assertLeaseRestored, INSTANCE_ID, INSTANCE_NAME, KEY, NAME } from "../core/fields.ts";
import { defineTable, type Table } from "../core/table.ts";
import { countLease, type LeasesState } from "./lease-changes.ts";

/** Maximum total bytes of a lease's name and the names of the instances on which the lease depends. */
export const LEASE_BYTES_MAX: number = 16 * 1024;

export const LEASE_OPTIONS: Fields<Omit<LeaseOptions, "agent" | "needsAgent">> = {
  // The limit is doubled because a Consul session lasts twice its TTL.
  ttlMs: uint(2 * LIMITS.leaseTtlMsMax),
  name: optional(text(0, LEASE_BYTES_MAX)),
  keepsKeys: optional(constant(true)),
  lockDelayMs: optional(uint(LIMITS.leaseTtlMsMax)),
  member: optional(NAME),
  instances: optional(
    list(struct<LeaseDependency>({ ...INSTANCE_NAME, check: optional(INSTANCE_ID) }), LEASE_BYTES_MAX),
  ),
};

/**
 * The codecs of the lease options that concern agents. They are separate from the other options, because a row has
 * them after all its other fields.
 */
export const AGENT_OPTIONS: Fields<Pick<LeaseOptions, "agent" | "needsAgent">> = {
  agent: optional(NAME),
  needsAgent: optional(constant(true)),
};

/** The fields of a claim that are chosen by the caller who asks for the lock. */
export const CLAIM_OPTIONS: Fields<Omit<LockClaim, "token">> = {
  lease: uint(),
  value: text(0, LIMITS.lockValueBytesMax),
  delayMs: uint(LIMITS.leaseTtlMsMax),
};

export const LEASE_TABLE: Table<LeasesState, Lease> = defineTable({
  name: "lease",
  tag: 6,
  codec: struct<Lease>({
    id: uint(),
    ...LEASE_OPTIONS,
    owner: optional(NAME),
    isInherited: optional(constant(true)),
    endsAtMs: optional(uint()),
    isImplicit: optional(constant(true)),
    ...AGENT_OPTIONS,
  }),
  keyOf: ({ id }) => id,
  rows: ({ leases }) => leases,
  restore(state, lease) {
    state.leases.set(lease.id, lease);
    countLease(state.ledger, lease, 1);
  },
  isPlausible: ({ id }, { position }) => logIdIndex(id) <= position.index,
});

export const LOCK_TABLE: Table<LeasesState, Lock> = defineTable({
  name: "lock",
  tag: 7,
  codec: struct<Lock>({
    name: KEY,
    // Allow more than the limit of claims: it is checked before a transaction, and each operation of the transaction can then add
    // a claim.
    claims: list(
      struct<LockClaim>({ ...CLAIM_OPTIONS, token: uint() }),
      LIMITS.claimsPerLockMax + LIMITS.keysPerWriteMax,
    ),
    delayedUntilMs: uint(),
    delayOwner: optional(NAME),
  }),
  keyOf: ({ name }) => name,
  rows: ({ locks }) => locks.rows,
  restore(state, lock) {
    for (const { lease } of lock.claims) assertLeaseRestored(state, lease);
    state.locks.restore(lock);
  },
});
