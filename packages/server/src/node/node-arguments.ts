// Checks the arguments of `MemberNode` and `ClientNode`, and adds their defaults. Everything here throws
// `DISTER_ERR_INVALID`. A client node loads this file, so it must not import Raft or the state machine.

import { TurnScheduler } from "@dister/model/scheduling";
import { NO_LOGGER, type ObservedAddress, type Optional, ROLE } from "@dister/types";
import { DEFAULT_PORTS } from "@dister/types/internal";
import {
  accepts,
  CONTRACT_CHECKS,
  checkArray,
  checkBoolean,
  checkFunction,
  checkMethods,
  checkNodeInfo,
  checkObject,
  checkOneOf,
  checkPort,
  checkString,
  guardedLogger,
  invalidArgument,
  TIMER_MS_MAX,
  withDefaults,
} from "@dister/types/internal/arguments";
import { CONFIG_DEFAULTS } from "@dister/types/internal/schemas";
import { systemClock, systemRng } from "@dister/types/system";
import type { HostNetwork } from "../cluster/discovery/host-network.ts";
import type { HelloAddress } from "../cluster/discovery/peer-address.ts";
import { checkIdentityFile } from "../cluster/identity/self-arguments.ts";
import type { CleanupPolicy } from "../cluster/membership/membership-update.ts";
import type { AgentOptions } from "../features/agents/agent.ts";
import type { HealthOptions } from "../features/health/health-monitor.ts";
import type { GroupSecrets } from "../features/tokens/node-handlers.ts";
import type { GatewayOptions } from "../gateway/gateway.ts";
import type { ApiOptions } from "../transport/http-api.ts";
import { machineNetwork } from "./machine-network.ts";
import type { ClientComponents, NodeComponents } from "./node-components.ts";
import type { ClientNodeOptions, NodeOptions } from "./node-options.ts";

type DefaultComponent = "clock" | "scheduler" | "rng" | "logger" | "network";

/** Components as a caller passes them. The clock, the random numbers, and the network default to those of the system, and the log to none. */
export type GivenComponents<All extends ClientComponents> = Omit<All, DefaultComponent> &
  Optional<Pick<All, DefaultComponent>>;

/** Options as a caller passes them. By default, there are no `peers`, and the API listens on 127.0.0.1:4168. */
export type GivenOptions<All extends NodeOptions | ClientNodeOptions> = Omit<All, "peers" | "api" | "cacheBytes"> &
  Optional<Pick<All, "peers" | ("cacheBytes" & keyof All)>> & {
    /** The HTTP API. By default, it listens on 127.0.0.1:4168. */
    readonly api?: Optional<ApiOptions>;
  };

const { optional } = accepts;
const flag = optional(checkBoolean);
const callback = optional(checkFunction);
const amount = optional(accepts.number(0, Number.POSITIVE_INFINITY));
const duration = optional(accepts.number(0, TIMER_MS_MAX));
const strings = accepts.arrayOf(checkString);

const CLIENT_COMPONENTS = {
  identity: checkIdentityFile,
  self: accepts.methods("info", "attach", "setPorts"),
  transport: CONTRACT_CHECKS.transport,
  rpc: CONTRACT_CHECKS.rpc,
  network: optional(checkNetwork),
  clock: optional(CONTRACT_CHECKS.clock),
  scheduler: optional(accepts.methods("next")),
  rng: optional(CONTRACT_CHECKS.rng),
  logger: optional(CONTRACT_CHECKS.logger),
  host: optional(accepts.methods("disk", "connections")),
  defer: callback,
  createApi: callback,
};

const checkClientComponents = accepts.fields<ClientComponents>(CLIENT_COMPONENTS);

const checkMemberComponents = accepts.fields<NodeComponents>({
  ...CLIENT_COMPONENTS,
  log: CONTRACT_CHECKS.log,
  state: accepts.methods("applied", "apply", "checkpoint", "services", "onChange"),
  applicationRules: optional(accepts.methods("impliedRules", "grantedNames", "confinedRights")),
  serviceMetrics: optional(accepts.arrayOf(accepts.methods("samples"))),
});

const SHARED_OPTIONS = {
  peers: optional(accepts.arrayOf(accepts.fields<HelloAddress>({ host: checkString, raftPort: checkPort }))),
  scan: flag,
  api: optional(
    accepts.fields<ApiOptions>({
      host: optional(checkString),
      port: optional(checkPort),
      tls: callback,
      hosts: optional(strings),
      origins: optional(strings),
      heapBytes: amount,
      openFilesMax: amount,
      waitBytesMax: amount,
      audit: callback,
      insecure: flag,
      loopback: flag,
      requiresTokens: flag,
      consoleDirectory: optional(checkString),
      idleMs: duration,
    }),
  ),
  agent: optional(
    accepts.fields<AgentOptions>({
      token: optional(checkString),
      leaseMs: optional(accepts.integer(1, TIMER_MS_MAX)),
      place: optional(accepts.fields({ directory: accepts.string(0), boot: accepts.string(0) })),
      directory: optional(accepts.fields({ isSet: checkBoolean, read: checkFunction })),
    }),
  ),
  checks: optional(
    accepts.fields<HealthOptions>({
      custom: optional((field, value) =>
        Array.isArray(value) ? strings(field, value) : checkOneOf(field, value, ["off", "any"]),
      ),
      targets: optional(strings),
      loopbackNames: optional(strings),
      secureContext: (field, value) => optional(checkObject)(field, value ?? undefined),
      openMax: optional(accepts.integer(1)),
      jitter: optional(accepts.number(0, 1)),
      probe: callback,
      observers: optional(accepts.integer(1)),
      dampingMs: duration,
    }),
  ),
  smallMachinesMax: amount,
};

const checkClientOptions = accepts.fields<ClientNodeOptions>({
  ...SHARED_OPTIONS,
  cacheBytes: amount,
  holdMs: duration,
  isUnencrypted: flag,
});

const checkMemberOptions = accepts.fields<NodeOptions>({
  ...SHARED_OPTIONS,
  minNode: optional(accepts.integer(1)),
  isInvited: flag,
  // `MemberNode` lets `raftOptions` check the fields.
  raft: optional(checkObject),
  cleanup: optional(accepts.fields<CleanupPolicy>({ deadAfterMs: accepts.number(), minVoters: accepts.integer() })),
  gateway: optional(
    accepts.fields<GatewayOptions>({ holdMs: duration, stateVersionOf: callback, stateBytesMax: amount }),
  ),
  secrets: optional(accepts.fields<GroupSecrets>({ Secret: strings, ClientSecret: strings })),
  onFatal: checkFunction,
});

const checkObservedAddress = optional(
  accepts.fields<ObservedAddress>({ host: accepts.string(0), named: checkBoolean }),
);

export function memberArguments(
  components: GivenComponents<NodeComponents>,
  options: GivenOptions<NodeOptions>,
): { components: NodeComponents; options: NodeOptions } {
  checkMemberComponents("components", components);
  checkMemberOptions("options", options);
  const { role } = components.self;
  if (role === ROLE.client) throw invalidArgument("components.self.role", role, "ROLE.server or ROLE.monitor");
  const gateway = withDefaults({}, options.gateway);
  return { components: completeComponents(components), options: { ...options, ...sharedOptions(options), gateway } };
}

export function clientArguments(
  components: GivenComponents<ClientComponents>,
  options: GivenOptions<ClientNodeOptions>,
): { components: ClientComponents; options: ClientNodeOptions } {
  checkClientComponents("components", components);
  checkClientOptions("options", options);
  const { role } = components.self;
  if (role !== ROLE.client) throw invalidArgument("components.self.role", role, "ROLE.client");
  const { cacheBytes = CONFIG_DEFAULTS.Cache.bytes } = options;
  return { components: completeComponents(components), options: { ...options, ...sharedOptions(options), cacheBytes } };
}

/** Checks the arguments of `observe`. */
export function checkObserved(info: unknown, address: unknown): void {
  checkNodeInfo("info", info);
  checkObservedAddress("address", address);
}

function checkNetwork(field: string, value: unknown): void {
  checkMethods(field, value, ["lookup", "interfaces"]);
  checkArray(`result of ${field}.interfaces`, (value as HostNetwork).interfaces());
}

function completeComponents<Given extends GivenComponents<ClientComponents>>(given: Given) {
  const { clock = systemClock, scheduler = new TurnScheduler(clock) } = given;
  const logger = guardedLogger(given.logger ?? NO_LOGGER);
  return withDefaults({ clock, scheduler, rng: systemRng, logger, network: machineNetwork }, { ...given, logger });
}

function sharedOptions({ peers = [], api, checks }: Pick<GivenOptions<NodeOptions>, "peers" | "api" | "checks">) {
  const apiDefaults: ApiOptions = { host: "127.0.0.1", port: DEFAULT_PORTS.api, hosts: [], origins: [] };
  // Drop the fields of `checks` that are undefined, because they would replace the defaults of the health monitor.
  return { peers, api: withDefaults(apiDefaults, api), checks: withDefaults({}, checks) };
}
