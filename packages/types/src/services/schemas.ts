import * as z from "zod";
import { LIMITS } from "../base/limits.ts";
import { chars } from "../schema/chars.ts";
import {
  booleanText,
  ConsistencySchema,
  integerText,
  maxStaleMs,
  PAGE,
  several,
  WAITING_READ,
} from "../schema/query.ts";
import { BALANCE_POLICIES } from "./balance.ts";
import { INSTANCE_MODES } from "./records.ts";
import { ServiceSpecSchema } from "./service-schema.ts";
import { splitMeta, splitTags } from "./tags.ts";

/** Counts the instances in a list of unvalidated services. An instance with several checks counts once for each check. */
function instanceCount(services: readonly unknown[]): number {
  const lists = services.map((service) => (service as { instances?: unknown } | null)?.instances);
  const all: ({ checks?: unknown } | null)[] = lists.filter(Array.isArray).flat();
  return all.reduce((count, one) => count + ((Array.isArray(one?.checks) && one.checks.length) || 1), 0);
}

/** A list of services. */
export const ServiceListSchema = z.array(ServiceSpecSchema).min(1).max(LIMITS.servicesPerWriteMax);

/** The services in a request. The instances are counted first, because validating many thousands of them takes seconds. */
const DefinitionsSchema = z
  .array(z.unknown())
  .min(1)
  .max(LIMITS.servicesPerWriteMax)
  .refine((services) => instanceCount(services) <= LIMITS.instancesPerWriteMax, {
    error: `at most ${LIMITS.instancesPerWriteMax} instances in all services together, and as many checks`,
  })
  .pipe(ServiceListSchema);

/**
 * Complete services. A repeated name is an error, because it would silently replace the first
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
  const { id, host } = instance as { id?: unknown; host?: unknown };
  return (id ?? host) !== undefined;
}

/** A list of services, in which every instance must have an id or a host. */
export const InstancesSchema = z
  .array(z.unknown())
  .superRefine((services, context) => {
    services.forEach((service, position) => {
      const { instances } = (service ?? {}) as { instances?: unknown };
      if (!Array.isArray(instances)) return;
      const at = instances.findIndex((instance) => !isNamed(instance));
      if (at < 0) return;
      const message = "an id or a host";
      context.addIssue({ code: "custom", path: [position, "instances", at, "id"], message });
    });
  })
  .pipe(DefinitionsSchema);

export const serviceName = chars(LIMITS.nameCharsMax)
  .min(1)
  .refine((name) => name.isWellFormed(), { error: "well-formed text" });
export const instanceId = chars(LIMITS.instanceIdCharsMax)
  .min(1)
  .refine((id) => id.isWellFormed(), { error: "well-formed text" });

export const InstanceNamesSchema = z
  .array(
    z.strictObject({ name: serviceName.describe("Name of the service."), id: instanceId }).meta({ id: "InstanceName" }),
  )
  .min(1)
  .max(LIMITS.serviceInstancesMax);

/** The parameters that name an instance, or several instances of one service. */
export const InstancePathSchema = z.strictObject({
  name: serviceName.describe("Name of the service."),
  id: several(instanceId.describe("Id of the instance."), LIMITS.servicesPerWriteMax),
});

export const ModeSchema = z
  .strictObject({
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
  });

const propagationMs = integerText(0, LIMITS.propagationWaitMsMax);

export const WaitQuerySchema = z.strictObject({
  waitMs: propagationMs
    .default(0)
    .describe("Milliseconds to wait until all nodes and callers have acknowledged the change. Default: 0."),
  minWaitMs: propagationMs
    .default(1_000)
    .describe(
      "Minimum part of `waitMs`, in milliseconds, when an instance is taken out of use; for callers that use DNS. Default: 1,000.",
    ),
});

const name = z.string({ error: "the name of a service" }).min(1).describe("Name of the service.");

export const ChecksQuerySchema = z.strictObject({ name });

/** What an application says about itself, for a check of the type `ttl`. */
export const ReportSchema = z.strictObject({
  check: instanceId.optional().describe("Id of the check; required if the instance has several of type `ttl`."),
  status: z
    .enum(["passing", "warning", "critical"], { error: "passing, warning, or critical" })
    .default("passing")
    .describe("With `warning`, the instance stays in use."),
  output: z
    .string()
    .max(LIMITS.reportOutputCharsMax)
    .regex(/^\P{Cc}*$/u, { error: "text without control characters" })
    .optional()
    .describe("Reason for the status, shown with the check results."),
});

/** Reports on their way to the leader. */
export const ServiceReportsSchema = z
  .array(ReportSchema.extend({ name: serviceName, id: instanceId }))
  .min(1)
  .max(LIMITS.servicesPerWriteMax);
export type ServiceReport = z.output<typeof ServiceReportsSchema>[number];

const LIST_CHARS_MAX = 1_024;

const commaSeparated = (items: string) =>
  z.string().refine((text) => text !== "" && text.length <= LIST_CHARS_MAX, {
    error: `comma-separated ${items}, 1 to ${LIST_CHARS_MAX} characters`,
    abort: true,
  });

const tags = commaSeparated("tags")
  .transform(splitTags)
  .optional()
  .describe("Only instances with all of these comma-separated tags; `%2C` is a comma within a tag.");
const prefix = z.string().optional().describe("Only services whose names have this prefix.");
const FILTERS = { passing: booleanText.describe("Only instances that are in use."), tags };
const SERVICE_READ = { ...FILTERS, consistency: ConsistencySchema.default("local"), ...WAITING_READ, maxStaleMs };

export const ServiceQuerySchema = z.strictObject({ name, ...SERVICE_READ });
export const ServicesQuerySchema = z.strictObject({ prefix, ...PAGE, ...SERVICE_READ });

/** The read is always linearizable, because an outdated list would remove targets from Prometheus. */
export const TargetsQuerySchema = z
  .strictObject({ name: z.string().optional().describe("Only this service."), prefix, ...FILTERS })
  .transform((query) => ({ ...query, consistency: "linearizable" as const }));

export const BalanceQuerySchema = z
  .strictObject({
    name,
    policy: z.enum(BALANCE_POLICIES).default("weighted"),
    key: z
      .string()
      .refine((key) => key !== "" && key.length <= LIMITS.keyBytesMax, {
        error: `text of 1 to ${LIMITS.keyBytesMax} characters`,
      })
      .optional()
      .describe(
        "With policy hash: equal keys get the same instance. That policy requires 1 to 1,024 characters, and the others refuse a key.",
      ),
    tags,
    meta: commaSeparated("name=value")
      .refine((text) => splitMeta(text) !== undefined, { error: "comma-separated name=value, each name once" })
      .transform(splitMeta)
      .optional()
      .describe("Only instances with all of these values in `meta`: comma-separated `name=value`."),
    prefer: commaSeparated("tags")
      .transform(splitTags)
      .optional()
      .describe("With policy first: comma-separated tags in order of preference. It excludes no instance."),
    zone: z
      .string()
      .min(1)
      .max(LIMITS.nameCharsMax)
      .optional()
      .describe(
        "Stays in this zone while it has enough weight; `*`: in none. Default: with `PreferZone`, the node's zone for a caller on its machine. The policies hash and first ignore it.",
      ),
  })
  .superRefine(({ policy, key, prefer }, context) => {
    if (policy !== "first" && prefer !== undefined) {
      const message = `no value with policy=${policy}: only policy=first has preferences. To filter by tags with any policy, use the parameter tags`;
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

export const BalanceManyQuerySchema = BalanceQuerySchema.safeExtend({
  count: integerText(1, LIMITS.balanceCountMax).default(1).describe("The most instances to choose; default: 1."),
});
