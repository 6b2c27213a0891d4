import * as z from "zod";
import { LIMITS } from "../base/limits.ts";
import { allBelow, each, leaseNeeds } from "../base/permission.ts";
import { jsonBody, operation, withPathName } from "../schema/operation.ts";
import { booleanText, integerText, pollMs, several } from "../schema/query.ts";
import { listOf, pagedListOf, WrittenSchema } from "../schema/reply.ts";
import { InstanceFieldsSchema } from "./instance-schema.ts";
import { HEALTH_STATES } from "./records.ts";
import { registrationNeeds } from "./registration-needs.ts";
import {
  BalanceExplanationSchema,
  InstanceViewSchema,
  ModeWrittenSchema,
  ServiceChecksSchema,
  ServiceViewSchema,
} from "./replies.ts";
import {
  BalanceManyQuerySchema,
  BalanceQuerySchema,
  ChecksQuerySchema,
  InstanceNamesSchema,
  InstancePathSchema,
  InstancesSchema,
  instanceId,
  ModeSchema,
  ReportSchema,
  ServiceListSchema,
  ServiceQuerySchema,
  ServicesQuerySchema,
  ServicesSchema,
  serviceName,
  TargetsQuerySchema,
  WaitQuerySchema,
} from "./schemas.ts";
import { parseServices } from "./service-problem.ts";
import { type ServiceSpec, ServiceSpecSchema } from "./service-schema.ts";

/** The limits for a body with services. They allow 18 JSON values per instance on average, with its checks. */
const SERVICES_BODY = { bytesMax: LIMITS.httpBodyBytesMax, valuesMax: 18 * LIMITS.instancesPerWriteMax };

/** The JSON values of one instance with its checks, tags, and metadata. */
const INSTANCE_VALUES_MAX = 5_000;

const name = serviceName.describe("Name of the service.");
const replace = booleanText.describe("Removes the instances and the settings of a service that the body leaves out.");
const SERVICE_FIELDS = ServiceSpecSchema.in.shape;

const registers = {
  reply: WrittenSchema,
  rights:
    "`service:write` for each service; `checks` for a check that runs a script, writes, or connects to loopback or to another address than that of its instance; `admin` for the lease of another token name",
  needs: ({ body }: { body: ServiceSpec[] }) => registrationNeeds(body),
};
const readsNamed = {
  rights: "`service:read` for the service",
  needs: ({ query }: { query: { name: string } }) => each("service:read", [query.name]),
};

type Replacing = { readonly replace?: boolean | undefined };

function parseList(body: unknown, { replace }: Replacing, added?: RegExp): ServiceSpec[] {
  return parseServices(replace ? ServicesSchema : InstancesSchema, body, added);
}

function parseService(body: unknown, query: Replacing & { readonly name: string }): ServiceSpec[] {
  return parseList([withPathName(body, "name", query.name)], query, /^0\.?/);
}

function parseInstance(body: unknown, { name, id }: Readonly<Record<"name" | "id", string>>): ServiceSpec[] {
  return parseList([{ name, instances: [withPathName(body, "id", id)] }], {}, /^0\.(?:instances\.0\.?)?/);
}

/** Services, instances, checks, and balancing. */
export const SERVICE_OPERATIONS = {
  "service.list": operation({
    summary: "Returns a page of services, which ends early at about 1,000 instances",
    query: ServicesQuerySchema,
    reply: pagedListOf(ServiceViewSchema),
    rights: "`service:read` for the prefix",
    needs: ({ query }) => allBelow("service:read", query.prefix),
    waitMs: pollMs,
  }),
  "service.get": operation({
    ...readsNamed,
    summary: "Returns a service with its instances",
    query: ServiceQuerySchema.safeExtend({
      revisions: booleanText.describe("Adds the `revision` of the service, and of each instance."),
    }),
    reply: ServiceViewSchema,
    waitMs: pollMs,
  }),
  "service.targets": operation({
    summary: "Returns instances in the format of Prometheus's HTTP service discovery",
    query: TargetsQuerySchema,
    reply: listOf(
      z
        .object({ targets: listOf(z.string()), labels: z.record(z.string(), z.string()) })
        .meta({ id: "PrometheusTargets" }),
    ),
    rights: "`service:read` for the service or the prefix",
    needs: ({ query }) => (query.name ? each("service:read", [query.name]) : allBelow("service:read", query.prefix)),
  }),
  "service.set": operation({
    ...registers,
    summary: "Changes the settings of a service, and registers the given instances",
    query: z.strictObject({ name, replace }),
    body: { schema: z.strictObject(SERVICE_FIELDS).partial(), limits: SERVICES_BODY, parse: parseService },
  }),
  "service.setMany": operation({
    ...registers,
    summary: "Registers the instances and settings of several services atomically",
    query: z.strictObject({ replace }),
    body: { schema: ServiceListSchema, limits: SERVICES_BODY, parse: parseList },
  }),
  "service.delete": operation({
    summary: "Removes a service with its instances",
    query: z.strictObject({ name: several(name, LIMITS.servicesPerWriteMax) }),
    reply: WrittenSchema,
    rights: "`service:write` for the service",
    needs: ({ query }) => each("service:write", query.name),
  }),
  "instance.set": operation({
    ...registers,
    summary: "Registers or replaces one instance. The first one creates the service",
    query: z.strictObject({
      name,
      id: instanceId.describe("Id of the instance."),
      ifLease: integerText(1).optional().describe("Replaces only an instance that has this lease, or its new one."),
    }),
    body: {
      schema: InstanceFieldsSchema,
      limits: { ...SERVICES_BODY, valuesMax: INSTANCE_VALUES_MAX },
      parse: parseInstance,
    },
  }),
  "instance.delete": operation({
    summary: "Removes an instance",
    query: InstancePathSchema,
    reply: WrittenSchema,
    rights: "`service:write` for the service",
    needs: ({ query }) => each("service:write", [query.name]),
  }),
  "instance.deleteMany": operation({
    summary: "Removes instances of several services atomically",
    body: jsonBody(InstanceNamesSchema, SERVICES_BODY),
    reply: WrittenSchema,
    rights: "`service:write` for each service",
    needs: ({ body }) => body.map(({ name }) => ({ right: "service:write", name })),
  }),
  "instance.setMode": operation({
    summary: "Takes an instance out of use, or puts it back",
    query: InstancePathSchema.extend(WaitQuerySchema.shape),
    body: jsonBody(ModeSchema),
    reply: ModeWrittenSchema,
    rights: "`service:write` for the service; `admin` for the lease of another token name",
    needs: ({ query, body }) => [...each("service:write", [query.name]), ...leaseNeeds(body.lease)],
    waitMs: ({ waitMs }) => waitMs,
  }),
  "check.list": operation({
    ...readsNamed,
    summary: "Returns the check results of a service",
    query: ChecksQuerySchema,
    reply: ServiceChecksSchema,
  }),
  "check.report": operation({
    summary: "Reports the status of an instance for its `ttl` check",
    query: InstancePathSchema,
    body: jsonBody(ReportSchema.prefault({})),
    reply: z.null(),
    rights: "`service:write` for the service",
    needs: ({ query: { name, id } }) => id.map((instance) => ({ right: "service:write", name, instance })),
  }),
  "balance.pick": operation({
    ...readsNamed,
    summary: "Chooses an instance",
    query: BalanceQuerySchema,
    reply: InstanceViewSchema,
  }),
  "balance.pickMany": operation({
    ...readsNamed,
    summary: "Chooses distinct instances",
    query: BalanceManyQuerySchema,
    reply: z.object({ items: listOf(InstanceViewSchema) }),
  }),
  "balance.explain": operation({
    ...readsNamed,
    summary: "Chooses instances, and returns the reasons",
    query: BalanceManyQuerySchema,
    reply: BalanceExplanationSchema,
  }),
  "balance.corrections": operation({
    ...readsNamed,
    summary: "Returns the instances whose health this node corrects in an outage",
    query: z.strictObject({ name, events: booleanText.describe("Adds `events` if the state of the node is stale.") }),
    reply: z.object({
      events: listOf(z.any()).exactOptional().describe("The events with which a watch of the service starts."),
      items: listOf(
        z
          .object({ id: z.string(), definedIndex: z.int(), health: z.enum(HEALTH_STATES) })
          .meta({ id: "CorrectedHealth" }),
      ),
      isCorrecting: z.literal(true).exactOptional().describe("Present while the node can find further corrections."),
    }),
  }),
};
