import type { Authority, ConsulPolicy, StoredRole, Token } from "./records.ts";

/**
 * Commands for tokens and roles. A command is rejected if afterwards no permanent token would have the right `admin`, or if a token
 * would have a rule of a policy that in Consul limits another of its rules.
 */
export type AccessCommand =
  /**
   * Adds a token.
   * @param isFirst - rejects the command if the cluster already has another token.
   */
  | { readonly type: "tokenAdd"; readonly token: Token; readonly isFirst: boolean }
  | { readonly type: "tokenDelete"; readonly ids: readonly string[] }
  /** Changes a token that was created through the Consul API. Rejected if there is none with this id. */
  | {
      readonly type: "tokenUpdate";
      readonly id: string;
      readonly roles: readonly string[];
      readonly description: string;
    }
  /** Creates or replaces a role. Of a role that is a policy, it can change only the quota. */
  | { readonly type: "roleSet"; readonly role: Omit<StoredRole, "consul"> & { readonly revision?: string } }
  /**
   * Creates the role of a policy, or changes the one whose policy has this id. That one keeps its quota and its tokens, also under
   * a new name. Rejected if another role has the name.
   * @param isNew - if true, an existing policy stays as it is. If false, a missing one rejects the command.
   */
  | { readonly type: "policySet"; readonly name: string; readonly policy: ConsulPolicy; readonly isNew: boolean }
  /** Deletes the role of a policy, and takes it from its tokens. */
  | { readonly type: "policyDelete"; readonly id: string }
  /** Stores `Access.sealingKey`, if that still is `replaces`. An empty text stands for none. */
  | { readonly type: "sealingKeySet"; readonly key: string; readonly replaces: string }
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
