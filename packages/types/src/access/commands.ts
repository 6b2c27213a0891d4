import type { Authority, StoredRole, Token } from "./records.ts";

/** Commands for tokens and roles. A command is rejected if afterwards no permanent token would have the right `admin`. */
export type AccessCommand =
  /**
   * Adds a token.
   * @param isFirst - rejects the command if the cluster already has another token.
   */
  | { readonly type: "tokenAdd"; readonly token: Token; readonly isFirst: boolean }
  | { readonly type: "tokenDelete"; readonly ids: readonly string[] }
  | { readonly type: "roleSet"; readonly role: StoredRole & { readonly revision?: string } }
  /** Deletes roles. Rejected while a token has one of them. */
  | { readonly type: "roleDelete"; readonly names: readonly string[] }
  /**
   * Adds the token of a new node, and removes the invitation unless it is reusable. Rejected if the invitation does not exist, or
   * the node's name is in use.
   */
  | { readonly type: "invitationUse"; readonly id: string; readonly token: Token }
  /** Replaces the CA. Rejected if the new CA is of an earlier generation, or is a different CA of the same generation. */
  | { readonly type: "authoritySet"; readonly authority: Authority }
  /** Records the leader's `State.bytesMax`, from which the default quota of bytes follows. */
  | { readonly type: "stateLimitSet"; readonly bytes: number };

/** Removes a limited number of an owner's records. Repeat it until it changes nothing. */
export interface OwnerRemoveCommand {
  readonly type: "ownerRemove";
  readonly owner: string;
  /**
   * Keys to delete if they belong to this owner. If the list is empty, the command removes the owner's other kinds of records
   * instead.
   */
  readonly keys: readonly string[];
}
