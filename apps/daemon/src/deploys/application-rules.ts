import { applicationsOf, grantedNames, impliedRules } from "@dister/model/deploys";
import { isPublicKeyKey } from "@dister/model/environment";
import type { ApplicationRules } from "@dister/server/internal";
import { RunRights } from "./run-rights.ts";

/** Defines the rules `run APP` and `deploy APP` for a member. @see docs/deploys/access.md */
export const applicationRules: ApplicationRules = {
  impliedRules,
  grantedNames,
  // Whoever replaces the public key of an application can open the passwords that are sealed afterwards.
  isProtectedKey: isPublicKeyKey,
  confinedRights(caller) {
    const applications = applicationsOf(caller.rules, "run");
    return applications.length === 0 ? undefined : new RunRights({ ...caller, applications });
  },
};
