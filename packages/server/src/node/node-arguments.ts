// Checks the arguments of `MemberNode` and `ClientNode`, and adds their defaults. Everything here throws
// `DISTER_ERR_INVALID`. In `disterd`, a client node loads this file, so it must not import Raft or the state machine.

import { TurnScheduler } from "@dister/model/scheduling";
import { NO_LOGGER, type ObservedAddress, ROLE } from "@dister/types";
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
import { CONFIG_DEFAULTS, MachineMetaSchema, parseOrThrow } from "@dister/types/internal/schemas";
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
import type { ClientComponents, ClientSettings, MemberSettings, NodeComponents } from "./node-components.ts";
import type { ClientNodeOptions, MemberNodeOptions, NodeOptions } from "./node-options.ts";

const { optional } = accepts;
const flag = optional(checkBoolean);
const callback = optional(checkFunction);
const amount = optional(accepts.number(0, Number.POSITIVE_INFINITY));
const duration = optional(accepts.number(0, TIMER_MS_MAX));
const strings = accepts.arrayOf(checkString);

const SHARED_OPTIONS = {
  identity: checkIdentityFile,
  self: accepts.resultOf("new Self({ identity })", accepts.methods("info", "attach", "setPorts")),
  transport: accepts.resultOf("TcpPeers.listen({ self }) of @dister/wire", CONTRACT_CHECKS.transport),
  rpc: accepts.resultOf("TcpPeers.listen({ self }) of @dister/wire", CONTRACT_CHECKS.rpc),
  network: optional(checkNetwork),
  clock: optional(CONTRACT_CHECKS.clock),
  scheduler: optional(accepts.methods("next")),
  rng: optional(CONTRACT_CHECKS.rng),
  logger: optional(CONTRACT_CHECKS.logger),
  host: optional(accepts.methods("disk", "connections")),
  outageStore: optional(accepts.methods("save")),
  defer: callback,
  createApi: callback,
  peers: optional(accepts.arrayOf(accepts.fields<HelloAddress>({ host: checkString, raftPort: checkPort }))),
  scan: flag,
  api: optional(
    accepts.fields<ApiOptions>({
      host: optional(checkString),
      port: optional(checkPort),
      tls: callback,
      defaultToken: callback,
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
      meta: optional((field, value) => void parseOrThrow(MachineMetaSchema, value, field)),
      preferZone: flag,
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
};

const checkClientOptions = accepts.fields<ClientNodeOptions>({
  ...SHARED_OPTIONS,
  cacheBytes: amount,
  holdMs: duration,
  isUnencrypted: flag,
});

const checkMemberOptions = accepts.fields<MemberNodeOptions>({
  log: accepts.resultOf("identity.openLog(openLog), with openLog of @dister/log", CONTRACT_CHECKS.log),
  store: accepts.resultOf(
    "openStore({ path }) of @dister/store",
    accepts.methods("applied", "apply", "checkpoint", "services", "onChange"),
  ),
  ...SHARED_OPTIONS,
  applicationRules: optional(accepts.methods("impliedRules", "grantedNames", "isProtectedKey", "confinedRights")),
  serviceMetrics: optional(accepts.arrayOf(accepts.methods("samples"))),
  minNode: optional(accepts.integer(1)),
  isInvited: flag,
  // `MemberNode` lets `raftOptions` check the fields.
  raft: optional(checkObject),
  cleanup: optional(accepts.fields<CleanupPolicy>({ deadAfterMs: accepts.number(), minVoters: accepts.integer() })),
  gateway: optional(
    accepts.fields<GatewayOptions>({ holdMs: duration, stateVersionOf: callback, stateBytesMax: amount }),
  ),
  secrets: optional(accepts.fields<GroupSecrets>({ Secret: strings, ClientSecret: strings })),
  formerSecrets: optional(strings),
  onFatal: checkFunction,
});

const checkObservedAddress = optional(
  accepts.fields<ObservedAddress>({ host: accepts.string(0), named: checkBoolean }),
);

export function memberArguments(given: MemberNodeOptions): { components: NodeComponents; settings: MemberSettings } {
  checkMemberOptions("options", given);
  const { self, log, store, applicationRules, serviceMetrics } = given;
  if (self.role === ROLE.client) throw invalidArgument("options.self.role", self.role, "ROLE.server or ROLE.monitor");
  return {
    components: { ...sharedComponents(given), log, state: store, applicationRules, serviceMetrics },
    settings: { ...given, ...sharedOptions(given), gateway: withDefaults({}, given.gateway) },
  };
}

export function clientArguments(given: ClientNodeOptions): { components: ClientComponents; settings: ClientSettings } {
  checkClientOptions("options", given);
  const { self, cacheBytes = CONFIG_DEFAULTS.Cache.bytes } = given;
  if (self.role !== ROLE.client) throw invalidArgument("options.self.role", self.role, "ROLE.client");
  return { components: sharedComponents(given), settings: { ...given, ...sharedOptions(given), cacheBytes } };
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

function sharedComponents(given: NodeOptions): ClientComponents {
  const { identity, self, transport, rpc, host, outageStore, defer, createApi } = given;
  const {
    clock = systemClock,
    scheduler = new TurnScheduler(clock),
    rng = systemRng,
    network = machineNetwork,
  } = given;
  const logger = guardedLogger(given.logger ?? NO_LOGGER);
  return {
    identity,
    self,
    transport,
    rpc,
    host,
    outageStore,
    defer,
    createApi,
    clock,
    scheduler,
    rng,
    network,
    logger,
  };
}

function sharedOptions({ peers = [], api, checks }: Pick<MemberNodeOptions, "peers" | "api" | "checks">) {
  const apiDefaults: ApiOptions = { host: "127.0.0.1", port: DEFAULT_PORTS.api, hosts: [], origins: [] };
  // Drop the fields of `checks` that are undefined, because they would replace the defaults of the health monitor.
  return { peers, api: withDefaults(apiDefaults, api), checks: withDefaults({}, checks) };
}
