import type { LeaseId } from "@dister/types";

const SESSION_ID = /^d157e400-0000-4000-(\d{4})-(\d{12})$/;

/** Returns the Consul session id of a lease. It looks like a UUID, and ends with the decimal id of the lease. */
export function sessionIdOf(lease: LeaseId): string {
  const digits = String(lease).padStart(16, "0");
  return `d157e400-0000-4000-${digits.slice(0, 4)}-${digits.slice(4)}`;
}

/** Returns the lease id in a session id, or undefined if the text is not a session id of dister. */
export function leaseIdOf(session: string): LeaseId | undefined {
  const id = Number(SESSION_ID.exec(session)?.slice(1).join(""));
  return Number.isSafeInteger(id) && id > 0 ? id : undefined;
}
