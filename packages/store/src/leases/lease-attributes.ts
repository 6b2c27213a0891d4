import type { InstanceName, Lease } from "@dister/types";
import { BytesError } from "../codec/bytes.ts";

/** The optional fields of a lease. */
type LeaseAttributes = Omit<Lease, "id" | "ttlMs">;

export const LEASE_ATTRIBUTES_BYTES_MAX = 16 * 1024;

/** Encodes attributes for commands, rows, and snapshots; empty without any (docs/formats/command.md). */
export function leaseAttributesText(attributes: LeaseAttributes): string {
  const { owner, name, keepsKeys, lockDelayMs, member, instances } = attributes;
  const json = JSON.stringify({ owner, name, keepsKeys, lockDelayMs, member, instances });
  return json === "{}" ? "" : json;
}

/**
 * Decodes the output of {@link leaseAttributesText}.
 * @throws BytesError
 */
export function leaseAttributesOf(text: string): LeaseAttributes {
  if (text === "") return {};
  try {
    const read = JSON.parse(text) as LeaseAttributes;
    if (hasValidTypes(read) && leaseAttributesText(read) === text) return read;
  } catch {
    // Not JSON, or null in place of an object.
  }
  throw new BytesError("invalid attributes of a lease");
}

function hasValidTypes(read: LeaseAttributes): boolean {
  const { owner = "", name = "", member = "", keepsKeys = true, lockDelayMs = 0, instances = [] } = read;
  const texts = [owner, name, member, ...instances.flatMap(({ service, id }: InstanceName) => [service, id])];
  return texts.every((text) => typeof text === "string") && keepsKeys === true && lockDelayMs >>> 0 === lockDelayMs;
}
