import * as z from "zod";
import { LIMITS } from "../base/limits.ts";
import { chars } from "../schema/chars.ts";
import { ConsistencySchema, integerText, maxStale, pageLimit, WAITING_READ } from "../schema/query.ts";
import { BALANCE_POLICIES } from "./balance.ts";
import { INSTANCE_MODES } from "./records.ts";
import { ServiceConfigSchema } from "./service-schema.ts";
import { splitMeta, splitTags } from "./tags.ts";

/** Counts the instances in a list of unvalidated services. An instance with several checks counts once for each check. */
function nodeCount(services: readonly unknown[]): number {
  const nodes = services.map((service) => (service as { node?: unknown } | null)?.node);
  const all: ({ checks?: unknown } | null)[] = nodes.filter(Array.isArray).flat();
  return all.reduce((count, one) => count + ((Array.isArray(one?.checks) && one.checks.length) || 1), 0);
}

/** A list of services. */
export const ServiceListSchema = z.array(ServiceConfigSchema).min(1).max(LIMITS.servicesPerWriteMax);

/** The services in a request. The instances are counted first, because validating many thousands of them takes seconds. */
const DefinitionsSchema = z
  .array(z.unknown())
  .min(1)
  .max(LIMITS.servicesPerWriteMax)
  .refine((services) => nodeCount(services) <= LIMITS.serviceNodesPerWriteMax, {
    error: `at most ${LIMITS.serviceNodesPerWriteMax} nodes in all services together, and as many checks`,
  })
  .pipe(ServiceListSchema);

/**
 * Body of `POST /service`: complete services. A repeated name is an error, because it would silently replace the first
 * definition.
 */
export const ServicesSchema = DefinitionsSchema.superRefine((services, context) => {
  const names = new Set<string>();
  services.forEach(({ name }, position) => {
    const message = "a unique name, with all instances of the service in one definition";
    if (names.has(name)) context.addIssue({ code: "custom", path: [position, "name"], message });
    names.add(name);
  });
});

/** Whether an instance has an identity other than its position in the list. */
function isNamed(instance: unknown): boolean {
  // Accept values that are not objects here, because the schema reports them later.
  if (typeof instance !== "object" || instance === null || Array.isArray(instance)) return true;
  const { id, host, url } = instance as { id?: unknown; host?: unknown; url?: unknown };
  return [id, host, url].some((one) => one !== undefined && one !== "");
}

/** Body of `POST /service/instance`: a list of services, in which every instance must have an id, a host, or a URL. */
export const InstancesSchema = z
  .array(z.unknown())
  .superRefine((services, context) => {
    services.forEach((service, position) => {
      const { node } = (service ?? {}) as { node?: unknown };
      if (!Array.isArray(node)) return;
      const at = node.findIndex((instance) => !isNamed(instance));
      if (at < 0) return;
      const message = "an id, or a host or url";
      context.addIssue({ code: "custom", path: [position, "node", at, "id"], message });
    });
  })
  .pipe(DefinitionsSchema);

const serviceName = chars(LIMITS.nameCharsMax)
  .min(1)
  .refine((name) => name.isWellFormed(), { error: "well-formed text" });
const instanceId = chars(LIMITS.instanceIdCharsMax)
  .min(1)
  .refine((id) => id.isWellFormed(), { error: "well-formed text" });

/** Body of `DELETE /service/instance`. */
export const InstanceNamesSchema = z
  .array(
    z.strictObject({ name: serviceName.describe("Name of the service."), id: instanceId }).meta({ id: "InstanceName" }),
  )
  .min(1)
  .max(LIMITS.serviceNodesMax);

/** Body of `POST /service/mode`. */
export const ModeChangesSchema = z
  .array(
    z
      .strictObject({
        name: serviceName.describe("Name of the service."),
        id: instanceId,
        mode: z
          .enum(INSTANCE_MODES, { error: INSTANCE_MODES.join(", ") })
          .describe("draining, maintenance: never chosen; active: depends on the checks."),
        lease: z
          .int()
          .min(1)
          .optional()
          .describe("The drain belongs to this lease. Nothing changes unless the instance has it."),
      })
      .refine(({ mode, lease }) => mode !== "maintenance" || lease === undefined, {
        path: ["mode"],
        error: "active or draining with a lease",
      })
      .meta({ id: "ModeChange" }),
  )
  .min(1)
  .max(LIMITS.serviceNodesMax);

const propagationMs = integerText(0, LIMITS.propagationWaitMsMax);

/** Query of `POST /service/mode`. */
export const WaitQuerySchema = z.strictObject({
  wait: propagationMs
    .default(0)
    .describe("Milliseconds to wait until all nodes and callers have acknowledged the change. Default: 0."),
  minWait: propagationMs
    .default(1_000)
    .describe(
      "Minimum part of `wait`, in milliseconds, when an instance is taken out of use; for callers that use DNS. Default: 1,000.",
    ),
});

/** Query of `GET /service/checks`. */
export const ChecksQuerySchema = z.strictObject({ name: z.string({ error: "the name of a service" }).min(1) });

/** Body of `POST /service/report`: status reports of applications that are instances of `ttl` services. */
export const ServiceReportsSchema = z
  .array(
    z
      .strictObject({
        name: serviceName.describe("Name of the service."),
        id: instanceId.optional().describe("Id of the instance; alternatively host and port."),
        check: instanceId.optional().describe("Id of the check; required if the instance has several of type `ttl`."),
        host: z
          .string()
          .min(1)
          .max(255)
          .optional()
          .describe("Registered host of the instance, or its `local` if it has one."),
        port: z
          .union([z.string().max(5), z.int()], { error: "the registered port of the instance" })
          .transform((port) => String(port).trim())
          .optional(),
        status: z
          .union([z.literal(0), z.literal(1), z.literal("0"), z.literal("1"), z.literal("warning")], {
            error: "0, 1, or warning",
          })
          .transform((status) => (status === "warning" ? status : (Number(status) as 0 | 1)))
          .default(1)
          .describe("1 alive, 0 dead; warning: alive with a problem."),
        output: z
          .string()
          .max(LIMITS.reportOutputCharsMax)
          .regex(/^\P{Cc}*$/u, { error: "text without control characters" })
          .optional()
          .describe("Reason for the status, shown with the check results."),
      })
      .meta({ id: "CheckReport" }),
  )
  .min(1)
  .max(LIMITS.servicesPerWriteMax);
export type ServiceReport = z.output<typeof ServiceReportsSchema>[number];

/** Body of `DELETE /service`. */
export const ServiceNamesSchema = z.array(serviceName).min(1).max(LIMITS.servicesPerWriteMax);

/**
 * Query of `GET /service`. The default is a local read, except for Prometheus, which must never get an incomplete list.
 */
export const ServiceQuerySchema = z
  .strictObject({
    name: z.string().optional().describe("The service to read."),
    prefix: z.string().optional().describe("Only services whose names have this prefix."),
    limit: pageLimit.describe("Services in one page; default: 1,000. A page also ends at about 1,000 instances."),
    after: z.string().optional().describe("Only services after this name: the last one of the previous page."),
    consistency: ConsistencySchema.optional(),
    passing: z.literal("1").optional().describe("1: only instances with status 1."),
    tag: z.string().min(1).optional().describe("Only instances with this tag."),
    ...WAITING_READ,
    maxStale,
    format: z
      .enum(["prometheus-sd"], { error: "prometheus-sd, or no format" })
      .optional()
      .describe("prometheus-sd: for HTTP service discovery of Prometheus."),
  })
  .superRefine(({ name, limit, after, format }, context) => {
    const paged = limit !== undefined ? "limit" : after !== undefined ? "after" : undefined;
    if (paged === undefined || (!name && format === undefined)) return;
    context.addIssue({
      code: "custom",
      path: [paged],
      message: "no value with name or format",
    });
  })
  .superRefine(({ format, consistency }, context) => {
    if (format === undefined || consistency !== "local") return;
    const message = `linearizable with format=${format}: an outdated list would remove targets from Prometheus`;
    context.addIssue({ code: "custom", path: ["consistency"], message });
  })
  .transform(({ consistency, format, ...rest }) => {
    const usual = format === undefined ? "local" : "linearizable";
    return { ...rest, format, consistency: consistency ?? usual } as const;
  });

const LIST_CHARS_MAX = 1_024;

const commaSeparated = (items: string) =>
  z.string().refine((text) => text !== "" && text.length <= LIST_CHARS_MAX, {
    error: `comma-separated ${items}, 1 to ${LIST_CHARS_MAX} characters`,
    abort: true,
  });

/** Query of `GET /balance`. */
export const BalanceQuerySchema = z
  .strictObject({
    name: z.string({ error: "the name of a service" }).min(1).describe("Name of the service."),
    policy: z.enum(BALANCE_POLICIES).default("priority"),
    key: z
      .string()
      .refine((key) => key !== "" && key.length <= LIMITS.keyBytesMax, {
        error: `text of 1 to ${LIMITS.keyBytesMax} characters`,
      })
      .optional()
      .describe(
        "With policy hash: equal keys get the same instance. That policy requires 1 to 1,024 characters, and the others refuse a key.",
      ),
    count: z
      .string()
      .refine((text) => /^\d{1,9}$/.test(text) && Number(text) >= 1 && Number(text) <= LIMITS.balanceCountMax, {
        error: `an integer from 1 to ${LIMITS.balanceCountMax}`,
      })
      .meta({ type: "integer", minimum: 1, maximum: LIMITS.balanceCountMax })
      .transform(Number)
      .optional()
      .describe(
        "Returns up to this number of distinct instances, as a list. The first is the same as without `count`.",
      ),
    tag: commaSeparated("tags")
      .transform(splitTags)
      .optional()
      .describe("Only instances with all of these comma-separated tags; `%2C` is a comma within a tag."),
    meta: commaSeparated("name=value")
      .refine((text) => splitMeta(text) !== undefined, { error: "comma-separated name=value, each name once" })
      .transform(splitMeta)
      .optional()
      .describe("Only instances with all of these values in `meta`: comma-separated `name=value`."),
    prefer: commaSeparated("tags")
      .transform(splitTags)
      .optional()
      .describe("With policy first: comma-separated tags in order of preference. It excludes no instance."),
    explain: z.enum(["0", "1"]).optional().describe("1: include all candidates and the reasons."),
  })
  .superRefine(({ policy, key, prefer }, context) => {
    if (policy !== "first" && prefer !== undefined) {
      const message = `no value with policy=${policy}: only policy=first has preferences. To filter by tags with any policy, use the parameter tag`;
      context.addIssue({ code: "custom", path: ["prefer"], message });
    }
    if (policy === "hash" && key === undefined) {
      const message = "text, required by policy=hash";
      context.addIssue({ code: "custom", path: ["key"], message });
    }
    if (policy !== "hash" && key !== undefined) {
      const message = `no value with policy=${policy}: only policy=hash uses a key`;
      context.addIssue({ code: "custom", path: ["key"], message });
    }
  });
