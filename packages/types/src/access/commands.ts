import type { AccessRole, Authority, Token } from "./records.ts";

/** Commands for tokens and roles. Each is rejected unless a token that never expires keeps the right `admin`. */
export type AccessCommand =
  /** @param isFirst - rejects the command if the cluster already has another token. */
  | { readonly type: "tokenAdd"; readonly token: Token; readonly isFirst: boolean }
  | { readonly type: "tokenDelete"; readonly ids: readonly string[] }
  | { readonly type: "roleSet"; readonly role: AccessRole }
  /** Rejected while a token has one of the roles. */
  | { readonly type: "roleDelete"; readonly names: readonly string[] }
  /** Adds the token of a node, and removes its invitation unless that is reusable. Rejected without the invitation, or for a name in use. */
  | { readonly type: "invitationUse"; readonly id: string; readonly token: Token }
  /** Replaces the CA. Rejected for an earlier generation, and for another CA of the same generation. */
  | { readonly type: "authoritySet"; readonly authority: Authority };

/** Removes a bounded part of what an owner holds. */
export interface OwnerEndCommand {
  readonly type: "ownerEnd";
  readonly owner: string;
  /**
   * Those of them that have this owner are deleted. Without any, the command removes records of other kinds, and changes nothing
   * once none is left.
   */
  readonly keys: readonly string[];
}
