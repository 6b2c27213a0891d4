// Checks the arguments of `IdentityFile`. Everything here throws `DISTER_ERR_INVALID`.

import type { Membership } from "@dister/types";
import { parseMembership } from "@dister/types/internal";
import {
  accepts,
  CONTRACT_CHECKS,
  checkBoolean,
  checkHexId,
  checkPort,
  checkString,
  invalidArgument,
} from "@dister/types/internal/arguments";
import { checkMembership } from "./membership-check.ts";

const { optional } = accepts;

export const checkProposal = accepts.having({
  clusterId: checkHexId,
  membership: checkStoredMembership,
});

export const checkKnownCluster = accepts.having({
  cluster: checkHexId,
  addresses: accepts.arrayOf(accepts.having({ host: accepts.string(0), raftPort: checkPort })),
});

export const checkOpenOptions = accepts.fields({
  fileSystem: accepts.resultOf("new NodeFileSystem() of @dister/log", CONTRACT_CHECKS.fileSystem),
  rng: optional(CONTRACT_CHECKS.rng),
  directory: checkString,
  group: checkString,
});

export const checkMakeParts = accepts.fields({
  fileSystem: CONTRACT_CHECKS.fileSystem,
  directory: checkString,
  identity: accepts.having({
    nodeId: checkHexId,
    group: checkString,
    clusterId: (field, value) => {
      if (value !== "") checkHexId(field, value);
    },
    accepted: (field, value) => {
      if (value !== null) checkProposal(field, value);
    },
    logMade: checkBoolean,
    agentKey: optional(checkString),
    agentName: optional(checkString),
    origin: optional(checkKnownCluster),
  }),
});

/** A membership in the identity file has no defaults. */
function checkStoredMembership(field: string, value: unknown): void {
  checkMembership(field, value);
  try {
    parseMembership(value as Membership);
  } catch {
    throw invalidArgument(field, value, "distinct members with all their fields");
  }
}
