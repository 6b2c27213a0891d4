import { type Lease, type LeaseId, LIMITS } from "@dister/types";
import type { InstanceName } from "@dister/types/internal";
import { BytesError } from "../codec/bytes.ts";
import { type Codec, chars, text } from "../codec/codec.ts";
import type { Fields } from "../codec/composite.ts";

// Codecs for fields that several features use in their commands and rows.

/** A key, or the name of a lock. */
export const KEY: Codec<string> = text(1, LIMITS.keyBytesMax);

/** Name of a service, token, or role. Owners and authors are names of tokens. */
export const NAME: Codec<string> = chars(LIMITS.nameCharsMax);

/** Id of an instance, or of one of its checks. */
export const INSTANCE_ID: Codec<string> = chars(LIMITS.instanceIdCharsMax);

export const INSTANCE_NAME: Fields<InstanceName> = { service: NAME, id: INSTANCE_ID };

/** Read access to the leases, for features whose records can depend on a lease. */
export interface LeaseIds {
  readonly leases: { has(id: LeaseId): boolean; get(id: LeaseId): Lease | undefined };
}

/** Checks that the lease to which a restored row refers exists. @throws BytesError if the lease is missing. */
export function assertLeaseRestored({ leases }: LeaseIds, id: LeaseId): void {
  if (!leases.has(id)) throw new BytesError(`unknown lease ${id}`);
}
