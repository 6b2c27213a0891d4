import * as z from "zod";
import { count, listOf, WrittenSchema } from "../schema/reply.ts";
import type { BalanceExplanation } from "./balance.ts";
import type { ServiceChecks } from "./checks.ts";
import { CheckFieldsSchema, InstanceFieldsSchema, ServiceTypeSchema } from "./instance-schema.ts";
import {
  type InstanceView,
  MACHINE_CHECK_RESULTS,
  NUMBER_FIELDS,
  type ServiceView,
  type SettingsView,
} from "./records.ts";
import { ServiceSpecSchema } from "./service-schema.ts";

const checkState = z.enum(["passing", "warning", "critical", "unknown"]);
const instanceState = z.enum([...checkState.options, "draining", "maintenance", "absent"]).meta({
  id: "InstanceState",
  description:
    "Checks make an instance `passing`, `warning`, or `critical`, and it is `unknown` until their first result. An operator sets `draining` and `maintenance`. An instance that is `installed` and has no lease is `absent`, whatever its mode.",
});
const inUse = z.boolean().describe("The instance gets requests, and not only as a last resort.");
const flag = z.literal(true).optional();

/**
 * Returns the fields of a definition as replies show them: a numeric field is always a number, and is present if it has a default.
 * The compiler cannot follow this, so the schemas below need casts. The server's tests validate real replies against them.
 */
function withNumbers(fields: Readonly<Record<string, z.ZodType>>): Record<string, z.ZodType> {
  const shown = { ...fields };
  for (const name of NUMBER_FIELDS) {
    const field = fields[name];
    if (field === undefined) continue;
    const number = field instanceof z.ZodDefault ? count : count.optional();
    shown[name] = field.description === undefined ? number : number.describe(field.description);
  }
  return shown;
}

const CheckViewSchema = z
  .object(withNumbers(CheckFieldsSchema.shape))
  .meta({ id: "Check", description: "A check in a reply: its definition, with numbers as numbers." });

export const InstanceViewSchema = z
  .object({
    ...withNumbers(InstanceFieldsSchema.in.shape),
    id: z.string().describe("Identifies the instance within its service."),
    checks: listOf(CheckViewSchema).optional(),
    installed: flag.describe("The instance stays listed when its lease ends."),
    inUse,
    state: instanceState,
    lastResort: flag.describe("The instance does not pass, and is used only if no other instance is available."),
    since: z
      .string()
      .optional()
      .describe(
        "Time of the last status change, ISO 8601 in UTC. For an absent instance, since when it is absent. Missing before the first result.",
      ),
  })
  .meta({
    id: "Instance",
    description: "An instance in a reply: its definition, with numbers as numbers, and its state.",
  }) as z.ZodType as z.ZodType<InstanceView>;

const { instances: _instances, ...settingsFields } = ServiceSpecSchema.in.shape;
const settings = z.object(withNumbers(settingsFields));

export const SettingsViewSchema = settings.meta({ id: "ServiceSettings" }) as z.ZodType as z.ZodType<SettingsView>;

export const ServiceViewSchema = settings
  .extend({ instances: listOf(InstanceViewSchema) })
  .meta({ id: "Service" }) as z.ZodType as z.ZodType<ServiceView>;

/**
 * The reply to a change of mode, such as a drain. If the request had `waitMs`, `propagation` counts the nodes and callers that have
 * acknowledged the change, and names those that have not.
 */
export const ModeWrittenSchema = WrittenSchema.extend({
  propagation: z
    .object({
      acknowledged: count.describe(
        "Number of nodes and callers that have acknowledged. None of them chooses a drained instance any more.",
      ),
      pending: listOf(z.string()).describe(
        "The others: nodes by name, and up to 1,000 callers of each member as `name at address`.",
      ),
      omitted: count.exactOptional().describe("Number of further pending callers."),
    })
    .exactOptional(),
}).meta({ id: "ModeResult" });

const name = z.string();
const observers = listOf(
  z
    .object({
      node: name.describe("Id of the observer."),
      state: checkState,
      output: z
        .string()
        .describe("Result of its last check in one line. It contains nothing from the target except a status code."),
      checks: count.describe("Number of checks since the instance was defined as it is now."),
      latencyMs: z.number().nullable().describe("Moving average of its successful checks; null without one."),
      silentMs: count
        .optional()
        .describe(
          "Time since its last report, which it sends every two seconds and at a change; absent for the leader.",
        ),
    })
    .meta({ id: "CheckObserver" }),
);

export const ServiceChecksSchema: z.ZodType<ServiceChecks> = z.object({
  name,
  type: ServiceTypeSchema.optional(),
  instances: listOf(
    z.object({
      id: name,
      state: instanceState,
      since: z.string().exactOptional().describe("Time of the last status change by checks."),
      inUse,
      lastResort: z.literal(true).exactOptional().describe("Callers get the instance if no instance passes."),
      machineChecks: z
        .enum(MACHINE_CHECK_RESULTS)
        .exactOptional()
        .describe("A check of its machine has failed, or has no result."),
      away: z.literal(true).exactOptional().describe("The instance is critical because its agent does not answer."),
      owner: name.exactOptional().describe("The token that first registered the instance."),
      author: name.exactOptional().describe("The token that last registered it or changed its mode."),
      observers: observers.describe(
        "The members that check the instance and have reported. The majority of those that can run the check decides.",
      ),
      checks: listOf(z.object({ id: name, type: ServiceTypeSchema, state: checkState, observers }))
        .exactOptional()
        .describe("Present if the instance was registered with `checks`. Its own `observers` are then empty."),
    }),
  ),
});

export const BalanceExplanationSchema: z.ZodType<BalanceExplanation> = z.object({
  policy: z.string(),
  chosen: listOf(InstanceViewSchema).describe("The chosen instances, in order."),
  candidates: listOf(
    z.object({
      id: name,
      host: name.nullable().describe("With `port`, its address, or else the checked address."),
      port: count.nullable(),
      weight: z.number(),
      effectiveWeight: z.number().describe("Its weight in this choice."),
      excluded: z
        .string()
        .nullable()
        .describe(
          "Why the instance cannot be chosen: `critical`, `unknown`, `draining`, `maintenance`, `absent`, `loopback only`, `duplicate`, or `weight 0`.",
        ),
      chosen: count.nullable().describe("Its position among the chosen instances, from 1."),
      summary: z.string().describe("The same facts as text."),
    }),
  ),
  totalWeight: z.number().describe("Sum of the effective weights."),
  draws: listOf(z.string()).describe("One sentence for each choice, or one if there was none."),
});
