import {
  INSTANCE_MODES,
  type InstanceName,
  LIMITS,
  type ModeChange,
  type ServiceCommand,
  type ServiceConfig,
  type StatusChange,
} from "@dister/types";
import { InvalidValue } from "../codec/bytes.ts";
import { choice, constant, convert, refine, text, uint } from "../codec/codec.ts";
import { list, optional, struct } from "../codec/composite.ts";
import type { CommandDefinitions } from "../core/command.ts";
import { INSTANCE_NAME, NAME } from "../core/fields.ts";
import { ServiceApplier, type ServicesState } from "./apply-services.ts";
import { parseDefinition, stringifyDefinition } from "./service-definition.ts";

/** Instances in one command: enough for the results of one round of checks of the largest service. */
const INSTANCES_MAX = LIMITS.serviceNodesMax;

/** The size of a definition is limited by that of its command. */
const DEFINITION = convert<ServiceConfig, string>(text(0, Number.MAX_SAFE_INTEGER), {
  pack(service) {
    const json = stringifyDefinition(service);
    parseDefinition(json);
    return json;
  },
  unpack: parseDefinition,
});

const STATUS_CHANGE = refine(
  struct<StatusChange>({
    ...INSTANCE_NAME,
    definedIndex: uint(),
    status: choice([0, 1, null]),
    reachable: optional(constant(true)),
    warning: optional(constant(true)),
  }),
  ({ status, reachable, warning }) => {
    if (reachable && status !== 0) throw new InvalidValue(`status ${status}`, "0 for a reachable instance");
    if (warning && status !== 1) throw new InvalidValue(`status ${status}`, "1 with a warning");
  },
);

const MODE_CHANGE = struct<ModeChange>({ ...INSTANCE_NAME, mode: choice(INSTANCE_MODES) });

export const SERVICE_COMMANDS: CommandDefinitions<ServiceCommand["type"], ServicesState> = {
  serviceSet: {
    tag: 3,
    since: 1,
    codec: struct({ services: list(DEFINITION, LIMITS.servicesPerWriteMax) }),
    grows: "services",
    apply: ({ services }, context) => new ServiceApplier(context).serviceSet(services),
  },
  serviceDelete: {
    tag: 4,
    since: 1,
    codec: struct({ names: list(NAME, LIMITS.servicesPerWriteMax) }),
    grows: "nothing",
    apply: ({ names }, context) => new ServiceApplier(context).serviceDelete(names),
  },
  serviceStatus: {
    tag: 5,
    since: ({ changes }) => (changes.some(({ reachable }) => reachable) ? 2 : 1),
    codec: struct({ changes: list(STATUS_CHANGE, INSTANCES_MAX) }),
    grows: "nothing",
    apply: ({ changes }, context) => new ServiceApplier(context).serviceStatus(changes),
  },
  instanceSet: {
    tag: 6,
    since: 1,
    codec: struct({ services: list(DEFINITION, LIMITS.servicesPerWriteMax) }),
    grows: "services",
    apply: ({ services }, context) => new ServiceApplier(context).instanceSet(services),
  },
  instanceDelete: {
    tag: 7,
    since: 1,
    codec: struct({ instances: list(struct<InstanceName>(INSTANCE_NAME), INSTANCES_MAX) }),
    grows: "nothing",
    apply: ({ instances }, context) => new ServiceApplier(context).instanceDelete(instances),
  },
  instanceMode: {
    tag: 8,
    since: 1,
    codec: struct({ changes: list(MODE_CHANGE, INSTANCES_MAX) }),
    grows: "nothing",
    apply: ({ changes }, context) => new ServiceApplier(context).instanceMode(changes),
  },
};
