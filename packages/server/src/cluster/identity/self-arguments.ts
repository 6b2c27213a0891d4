// Checks the arguments of `Self`, and adds their defaults. Everything here throws `DISTER_ERR_INVALID`.
import { hostname } from "node:os";
import { STATE_VERSION } from "@dister/store/internal";
import { type Optional, type Ports, type Rng, ROLE, type Role } from "@dister/types";
import { DEFAULT_PORTS } from "@dister/types/internal";
import {
  accepts,
  CONTRACT_CHECKS,
  checkPort,
  checkPorts,
  invalidArgument,
  withDefaults,
} from "@dister/types/internal/arguments";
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
  /** Default: 4166 for `raft`, 4167 for `repl`, and 4168 for `api`. */
  readonly ports: Ports;
  /** Newest state version that this software supports. Default: that of `@dister/store`. */
  readonly stateVersion: number;
  /** Default: the random numbers of the system. */
  readonly rng: Rng;
}

const { optional } = accepts;

export const checkIdentityFile = accepts.resultOf(
  "IdentityFile.open({ fileSystem, directory, group })",
  accepts.methods("accept", "setCluster", "setAgentKey"),
);

export const checkBoundPorts = accepts.fields<Ports>({
  raft: optional(checkPort),
  repl: optional(checkPort),
  api: optional(checkPort),
});

const checkSelfOptions = accepts.fields<SelfDetails & { identity: unknown }>({
  identity: checkIdentityFile,
  name: optional(accepts.string(0)),
  ip: optional(accepts.string(0)),
  role: optional(checkRole),
  version: optional(accepts.string(0)),
  ports: optional(checkPorts),
  stateVersion: optional(accepts.integer(1, 255)),
  rng: optional(CONTRACT_CHECKS.rng),
});

export function completeSelfOptions(options: Optional<SelfDetails>): SelfDetails {
  checkSelfOptions("options", options);
  const defaults: SelfDetails = {
    name: hostname(),
    ip: "",
    role: ROLE.server,
    version: "",
    ports: DEFAULT_PORTS,
    stateVersion: STATE_VERSION,
    rng: systemRng,
  };
  return { ...withDefaults(defaults, options), ports: withDefaults(DEFAULT_PORTS, options.ports) };
}

function checkRole(field: string, value: unknown): void {
  if (Object.values<unknown>(ROLE).includes(value)) return;
  throw invalidArgument(field, value, "ROLE.server, ROLE.client, or ROLE.monitor of @dister/types");
}
