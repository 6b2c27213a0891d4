// Checks the arguments of `IdentityFile` and `Self`, and adds their defaults. Everything here throws `DISTER_ERR_INVALID`.
import { hostname } from "node:os";
import { STATE_VERSION } from "@dister/store/any-role";
import {
  accepts,
  CONTRACT_CHECKS,
  checkBoolean,
  checkHexId,
  checkMembership,
  checkOneOf,
  checkPort,
  checkPorts,
  checkString,
  DEFAULT_PORTS,
  invalidArgument,
  type Membership,
  type Optional,
  type Ports,
  parseMembership,
  type Rng,
  ROLE,
  type Role,
  withDefaults,
} from "@dister/types";
import { systemRng } from "@dister/types/system";

/** What a node says about itself, besides its identity. */
export interface SelfDetails {
  /** Default: the name of the host. */
  readonly name: string;
  /** The address at which other nodes reach this node. Default: empty, so they use the address from which it connects. */
  readonly ip: string;
  /** Default: `ROLE.server`. */
  readonly role: Role;
  /** Version of the software, for display. Default: empty. */
  readonly version: string;
  /** Default: `DEFAULT_PORTS`. */
  readonly ports: Ports;
  /** Newest state version that this software supports. Default: that of `@dister/store`. */
  readonly stateVersion: number;
  /** Default: the random numbers of the system. */
  readonly rng: Rng;
}

const { optional } = accepts;

export const checkIdentityFile = accepts.methods("accept", "setCluster", "setAgentKey");

export const checkProposal = accepts.having({
  clusterId: checkHexId,
  membership: checkStoredMembership,
});

export const checkOpenParts = accepts.fields({
  fileSystem: CONTRACT_CHECKS.fileSystem,
  rng: optional(CONTRACT_CHECKS.rng),
  folder: checkString,
  group: checkString,
});

export const checkMakeParts = accepts.fields({
  fileSystem: CONTRACT_CHECKS.fileSystem,
  folder: checkString,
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
    origin: optional(
      accepts.having({
        cluster: checkHexId,
        addresses: accepts.arrayOf(accepts.having({ host: accepts.string(0), raftPort: checkPort })),
      }),
    ),
  }),
});

export const checkBoundPorts = accepts.fields<Ports>({
  raft: optional(checkPort),
  repl: optional(checkPort),
  api: optional(checkPort),
});

const checkSelfParts = accepts.fields<SelfDetails & { identity: unknown }>({
  identity: checkIdentityFile,
  name: optional(accepts.string(0)),
  ip: optional(accepts.string(0)),
  role: optional((field, value) => checkOneOf(field, value, Object.values(ROLE))),
  version: optional(accepts.string(0)),
  ports: optional(checkPorts),
  stateVersion: optional(accepts.integer(1, 255)),
  rng: optional(CONTRACT_CHECKS.rng),
});

export function completeSelfParts(parts: Optional<SelfDetails>): SelfDetails {
  checkSelfParts("parts", parts);
  const defaults: SelfDetails = {
    name: hostname(),
    ip: "",
    role: ROLE.server,
    version: "",
    ports: DEFAULT_PORTS,
    stateVersion: STATE_VERSION,
    rng: systemRng,
  };
  return { ...withDefaults(defaults, parts), ports: withDefaults(DEFAULT_PORTS, parts.ports) };
}

/** A membership in the identity file has no defaults. */
function checkStoredMembership(field: string, value: unknown): void {
  checkMembership(field, value);
  try {
    parseMembership(value as Membership);
  } catch {
    throw invalidArgument(field, value, "distinct members with all their fields");
  }
}
