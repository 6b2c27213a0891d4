import type { Access, Token } from "@dister/types/internal";
import { policyIdOf } from "./policies.ts";

const ACCESSOR_ID = /^([\da-f]{8})-([\da-f]{4})-([\da-f]{4})-8000-d157e4000000$/i;

/** Returns the `AccessorID` of a token. It looks like a UUID, and starts with the id, because `consul acl` accepts a prefix. */
export function accessorIdOf(id: string): string {
  return `${id.slice(0, 8)}-${id.slice(8, 12)}-${id.slice(12)}-8000-d157e4000000`.toLowerCase();
}

/** Returns the id of the token in an `AccessorID`, or undefined if the text is not one of dister. */
export function idInAccessor(accessorId: string): string | undefined {
  return ACCESSOR_ID.exec(accessorId)?.slice(1).join("").toUpperCase();
}

/** A token without its secret. One that was not created through this API has its name as its description. */
export function viewToken({ id, name, roles, expiresMs, consul }: Token, access: Access): Record<string, unknown> {
  return {
    AccessorID: accessorIdOf(id),
    Description: consul?.description ?? name,
    Policies: roles.map((role) => ({ ID: policyIdOf(access.roles.get(role) ?? { name: role }), Name: role })),
    Local: consul?.isLocal ?? false,
    ...(consul && { CreateTime: timeText(consul.createdMs) }),
    ...(expiresMs !== 0 && { ExpirationTime: timeText(expiresMs) }),
  };
}

function timeText(wallMs: number): string {
  return new Date(wallMs).toISOString().replace(".000Z", "Z");
}
