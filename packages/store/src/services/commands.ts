import { LIMITS, type ServiceSpec } from "@dister/types";
import {
  CHECK_STATUSES,
  INSTANCE_MODES,
  type InstanceConfig,
  type InstanceName,
  type LastResortEnd,
  type LastResortStart,
  type ModeChange,
  PORT_FAILURES,
  type PortChange,
  type ServiceCommand,
  type StatusChange,
} from "@dister/types/internal";
import { InvalidValue } from "../codec/bytes.ts";
import { type Codec, choice, constant, convert, refine, text, uint } from "../codec/codec.ts";
import { list, optional, struct } from "../codec/composite.ts";
import type { CommandDefinitions } from "../core/command.ts";
import { INSTANCE_ID, INSTANCE_NAME, NAME } from "../core/fields.ts";
import { REVISION_CHARS, REVISIONS_VERSION } from "../core/revisions.ts";
import { changeInstances, deleteInstances, deleteServices, setModes, setStatuses } from "./apply-services.ts";
import { asConfirmed } from "./confirmed-instances.ts";
import { definitionJson, parseDefinition, SETTINGS } from "./definition.ts";
import { withoutLastResort, withPortFailure } from "./instance-changes.ts";
import { removeForgottenMachines } from "./machine-changes.ts";
import { setInstances, setServices } from "./registration.ts";
import type { ServicesState } from "./services.ts";
import { CHECK_OUTPUT } from "./table.ts";

/** The first state version in which the leader can end the last resort of a silent instance before its time. */
export const LAST_RESORT_END_VERSION = 6;

/** The first state version in which an agent can confirm an instance after a restore. */
const LAST_RESORT_START_VERSION = 6;

/** Instances in one command: enough for the results of one round of checks of the largest service. */
const INSTANCES_MAX = LIMITS.serviceInstancesMax;

/** The JSON definition of an instance. It has no size limit of its own, because the size of the command is limited. */
const DEFINITION = convert<InstanceConfig, string>(text(0, Number.MAX_SAFE_INTEGER), {
  pack: definitionJson,
  unpack: parseDefinition,
});

const DEFINITIONS = refine(list(DEFINITION, INSTANCES_MAX), (instances) => {
  const ids = new Set(instances.map(({ id }) => id));
  if (ids.size < instances.length) throw new InvalidValue("a duplicate id", "distinct ids");
});

const SERVICES = list(
  struct<ServiceSpec>({
    ...SETTINGS,
    instances: DEFINITIONS as Codec<InstanceConfig[]>,
    revision: optional(text(0, 2 * REVISION_CHARS)),
  }),
  LIMITS.servicesPerWriteMax,
);

const STATUS_CHANGE = refine(
  struct<StatusChange>({
    ...INSTANCE_NAME,
    check: INSTANCE_ID,
    definedIndex: uint(),
    status: choice(CHECK_STATUSES),
    output: optional(CHECK_OUTPUT),
    reachable: optional(constant(true)),
  }),
  ({ status, reachable }) => {
    if (reachable && status !== "critical") throw new InvalidValue(status, "critical for a reachable instance");
  },
);

const PORT_CHANGE = struct<PortChange>({
  ...INSTANCE_NAME,
  definedIndex: uint(),
  failure: optional(choice(PORT_FAILURES)),
});

const MODE_CHANGE = struct<ModeChange>({ ...INSTANCE_NAME, mode: choice(INSTANCE_MODES), lease: optional(uint()) });

/** The state version from which an instance can have `consul.definitions`. */
const DEFINITIONS_VERSION = 6;

export const SERVICE_COMMANDS: CommandDefinitions<ServiceCommand["type"], ServicesState> = {
  serviceSet: {
    tag: 3,
    since: versionOfServices,
    codec: struct({ services: SERVICES }),
    grows: "services",
    apply: ({ services }, context) => setServices(context, services),
  },
  serviceDelete: {
    tag: 4,
    codec: struct({ names: list(NAME, LIMITS.servicesPerWriteMax) }),
    grows: "nothing",
    apply: ({ names }, context) => deleteServices(context, names),
  },
  serviceStatus: {
    tag: 5,
    codec: struct({ changes: list(STATUS_CHANGE, INSTANCES_MAX) }),
    grows: "nothing",
    apply({ changes }, context) {
      if (changes.length === 0) removeForgottenMachines(context);
      return setStatuses(context, changes);
    },
  },
  portStatus: {
    tag: 29,
    codec: struct({ changes: list(PORT_CHANGE, INSTANCES_MAX) }),
    grows: "nothing",
    apply: ({ changes }, context) =>
      changeInstances(context, changes, (old, service, change) => withPortFailure(context, service, old, change)),
  },
  lastResortStart: {
    tag: 32,
    since: LAST_RESORT_START_VERSION,
    codec: struct({
      instances: list(struct<LastResortStart>({ ...INSTANCE_NAME, definedIndex: uint() }), INSTANCES_MAX),
    }),
    grows: "nothing",
    apply: ({ instances }, context) =>
      changeInstances(context, instances, (old, service, { definedIndex }) =>
        old.definedIndex === definedIndex ? asConfirmed(context, service, old) : old,
      ),
  },
  lastResortEnd: {
    tag: 31,
    since: LAST_RESORT_END_VERSION,
    codec: struct({ instances: list(struct<LastResortEnd>({ ...INSTANCE_NAME, untilMs: uint() }), INSTANCES_MAX) }),
    grows: "nothing",
    apply: ({ instances }, context) =>
      changeInstances(context, instances, (old, service, { untilMs }) =>
        old.lastResortUntilMs === untilMs ? withoutLastResort(context, service, old) : old,
      ),
  },
  instanceSet: {
    tag: 6,
    since: versionOfServices,
    codec: struct({ services: SERVICES, ifLease: optional(uint()) }),
    grows: "services",
    apply: (command, context) => setInstances(context, command),
  },
  instanceDelete: {
    tag: 7,
    codec: struct({ instances: list(struct<InstanceName>(INSTANCE_NAME), INSTANCES_MAX) }),
    grows: "nothing",
    apply: ({ instances }, context) => deleteInstances(context, instances),
  },
  instanceMode: {
    tag: 8,
    codec: struct({ changes: list(MODE_CHANGE, INSTANCES_MAX) }),
    grows: "nothing",
    apply: ({ changes }, context) => setModes(context, changes),
  },
};

function versionOfServices({ services }: { readonly services: readonly ServiceSpec[] }): number {
  const hasRevision = ({ revision }: { readonly revision?: string | undefined }): boolean => revision !== undefined;
  const isConditional = services.some((service) => hasRevision(service) || service.instances.some(hasRevision));
  const hasDefinitions = services.some(({ instances }) => instances.some(({ consul }) => consul?.definitions));
  return Math.max(isConditional ? REVISIONS_VERSION : 1, hasDefinitions ? DEFINITIONS_VERSION : 1);
}
