// A rule such as `run shop` names an application. A node stores such rules, but the program that starts the node defines them.

import type { Command, StateReader } from "@dister/types";
import type { Right, Rule, RulePermission } from "@dister/types/internal";

/** What the rules that name an application allow. Without this part, they allow nothing. All members must have the same one. */
export interface ApplicationRules {
  /** Returns the ordinary rules that follow from a caller's rules. */
  impliedRules(rules: readonly Rule[]): readonly Rule[];
  /** Returns the whole names for which a caller's rules grant a right, those of its ordinary rules too. */
  grantedNames(rules: readonly Rule[], right: Right): readonly string[];
  /** Whether writing a key needs a rule with its whole name, or a rule for all keys. */
  isProtectedKey(key: string): boolean;
  /** Returns undefined if the caller has no such rights. A caller that has them can also create leases. */
  confinedRights(caller: RuleHolder): ConfinedRights | undefined;
}

export interface RuleHolder {
  readonly rules: readonly Rule[];
  /** The name of the caller's token. */
  readonly owner: string;
  /** Describes the caller in a denial. */
  readonly description: string;
  /** Whether an ordinary or implied rule grants a right for a name, or for any name. */
  readonly has: (right: Right, name?: string) => boolean;
}

/**
 * Rights that depend on the state, or on what is written. They are checked in two steps. `allows` answers for the permissions of a
 * request, which are only names. `confine` then examines each command that the caller writes, so it covers every API.
 */
export interface ConfinedRights {
  allows(need: RulePermission, state: Pick<StateReader, "lease" | "appliedLogId" | "instance">): boolean;
  /** Whether {@link confine} needs a state that includes every acknowledged write. */
  dependsOnState(command: Command): boolean;
  /** Returns the command to write in place of the given one. @throws DisterError if the command is refused. */
  confine(command: Command, state: StateReader): Command;
}
