import * as z from "zod";
import { LIMITS } from "../base/limits.ts";
import { allBelow, each, leaseNeeds, type Permission } from "../base/permission.ts";
import { jsonBody, operation } from "../schema/operation.ts";
import { integerText, pollMs } from "../schema/query.ts";
import { count, listOf, next, WrittenSchema } from "../schema/reply.ts";
import { registrationNeeds } from "./registration-needs.ts";
import {
  BalanceExplanationSchema,
  InstanceViewSchema,
  ModeWrittenSchema,
  ServiceChecksSchema,
  ServiceViewSchema,
} from "./replies.ts";
import {
  BalanceQuerySchema,
  ChecksQuerySchema,
  InstanceNamesSchema,
  InstancesSchema,
  ModeChangesSchema,
  ServiceListSchema,
  ServiceNamesSchema,
  ServiceQuerySchema,
  ServiceReportsSchema,
  ServicesSchema,
  WaitQuerySchema,
} from "./schemas.ts";
import { parseServices } from "./service-problem.ts";
import type { ServiceConfig } from "./service-schema.ts";

/** The limits for a body with services. They allow 15 fields per instance on average. */
const SERVICES_BODY = { bytesMax: LIMITS.httpBodyBytesMax, valuesMax: 15 * LIMITS.serviceNodesPerWriteMax };

/** A list of services, with errors that name the service and the instance. */
function registration(schema: z.ZodType<ServiceConfig[]>) {
  return {
    body: { schema: ServiceListSchema, limits: SERVICES_BODY, parse: (body: unknown) => parseServices(schema, body) },
    reply: WrittenSchema,
    rights:
      "`service:write` for each service; `checks` for a check that runs a script, writes, or connects to loopback or to another address than that of its instance; `admin` for the lease of another token name",
    needs: ({ body }: { body: ServiceConfig[] }) => registrationNeeds(body),
  };
}

const writesNamed = ({ body }: { body: readonly { name: string }[] }) =>
  body.map(({ name }): Permission => ({ right: "service:write", name }));
const readsNamed = ({ query }: { query: { name: string } }) => each("service:read", [query.name]);

type ServiceQuery = z.output<typeof ServiceQuerySchema>;
const readsMany = {
  query: ServiceQuerySchema,
  rights: "`service:read` for the prefix",
  needs: ({ query }: { query: ServiceQuery }) => allBelow("service:read", query.prefix),
  waitMs: pollMs,
};
const chooses = { query: BalanceQuerySchema, rights: "`service:read` for the service", needs: readsNamed };

/** Services, instances, checks, and balancing. */
export const SERVICE_OPERATIONS = {
  "service.targets": operation({
    ...readsMany,
    summary: "Returns instances as targets for Prometheus, given `format`",
    when: ({ format }) => format !== undefined,
    rights: "`service:read` for the service or the prefix",
    needs: ({ query }) => (query.name ? each("service:read", [query.name]) : allBelow("service:read", query.prefix)),
    reply: listOf(
      z
        .object({ targets: listOf(z.string()), labels: z.record(z.string(), z.string()) })
        .meta({ id: "PrometheusTargets" }),
    ),
    bare: "application/json; charset=utf-8",
  }),
  "service.get": operation({
    ...readsMany,
    summary: "Returns a service, given `name`",
    when: ({ name }) => Boolean(name),
    rights: "`service:read` for the service",
    needs: ({ query }) => each("service:read", [query.name ?? ""]),
    reply: ServiceViewSchema,
  }),
  "service.list": operation({
    ...readsMany,
    summary: "Returns a page of services, given `limit` or `after`",
    when: ({ limit, after }) => (limit ?? after) !== undefined,
    reply: z.object({ items: listOf(ServiceViewSchema), next }),
  }),
  "service.all": operation({
    ...readsMany,
    summary: "Returns services by name",
    reply: z.record(z.string(), ServiceViewSchema),
  }),
  "service.set": operation({ ...registration(ServicesSchema), summary: "Registers or replaces services" }),
  "service.delete": operation({
    summary: "Removes services",
    body: jsonBody(ServiceNamesSchema, SERVICES_BODY),
    reply: WrittenSchema,
    rights: "`service:write` for each service",
    needs: ({ body }) => each("service:write", body),
  }),
  "instance.set": operation({
    ...registration(InstancesSchema),
    summary: "Adds or replaces instances",
    query: z.strictObject({
      ifLease: integerText(1).optional().describe("Replace only instances that have this lease, or their new one."),
    }),
  }),
  "instance.delete": operation({
    summary: "Removes instances",
    body: jsonBody(InstanceNamesSchema, SERVICES_BODY),
    reply: WrittenSchema,
    rights: "`service:write` for each service",
    needs: writesNamed,
  }),
  "instance.setMode": operation({
    summary: "Takes instances out of use, or puts them back",
    query: WaitQuerySchema,
    body: jsonBody(ModeChangesSchema, SERVICES_BODY),
    reply: ModeWrittenSchema,
    rights: "`service:write` for each service; `admin` for the lease of another token name",
    needs: (input) => [...writesNamed(input), ...input.body.flatMap(({ lease }) => leaseNeeds(lease))],
    waitMs: ({ wait }) => wait,
  }),
  "check.list": operation({
    summary: "Returns check results",
    query: ChecksQuerySchema,
    reply: ServiceChecksSchema,
    rights: "`service:read` for the service",
    needs: readsNamed,
  }),
  "check.report": operation({
    summary: "Reports the status of instances",
    body: jsonBody(ServiceReportsSchema, SERVICES_BODY),
    reply: z.object({ taken: count.describe("Number of reports.") }),
    rights: "`service:write` for each service",
    needs: ({ body }) => body.map(({ name, id = null }) => ({ right: "service:write", name, instance: id })),
  }),
  "balance.explain": operation({
    ...chooses,
    summary: "Chooses instances and returns the reasons, given `explain=1`",
    when: ({ explain }) => explain === "1",
    reply: BalanceExplanationSchema,
  }),
  "balance.pickMany": operation({
    ...chooses,
    summary: "Chooses distinct instances, given `count`",
    when: (query) => query["count"] !== undefined,
    reply: listOf(InstanceViewSchema),
  }),
  "balance.pick": operation({ ...chooses, summary: "Chooses an instance", reply: InstanceViewSchema }),
};
