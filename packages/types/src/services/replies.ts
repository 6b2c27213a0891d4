import * as z from "zod";
import { count, listOf, WrittenSchema } from "../schema/reply.ts";
import { serviceRevision } from "../schema/revision.ts";
import type { BalanceExplanation } from "./balance.ts";
import { CHECK_FIELDS, CheckTypeSchema } from "./check-schema.ts";
import type { ServiceChecks } from "./checks.ts";
import { INSTANCE_FIELDS } from "./instance-schema.ts";
import {
  type InstanceView,
  MACHINE_CHECK_RESULTS,
  PORT_FAILURES,
  type ServiceSettings,
  type ServiceView,
} from "./records.ts";
import { SETTINGS_FIELDS } from "./service-schema.ts";

const checkState = z.enum(["passing", "warning", "critical", "unknown"]);
const instanceState = z.enum([...checkState.options, "draining", "maintenance", "absent"]).meta({
  id: "InstanceState",
  description:
    "Checks make an instance `passing`, `warning`, or `critical`, and it is `unknown` until their first result. An operator sets `draining` and `maintenance`. An instance that is `installed` and has no lease is `absent`, whatever its mode.",
});
const inUse = z.boolean().describe("The instance gets requests, and not only as a last resort.");

const CheckViewSchema = z
  .object(CHECK_FIELDS)
  .meta({ id: "Check", description: "A check as it was defined, without secrets." });

export const InstanceViewSchema: z.ZodType<InstanceView> = z
  .object({
    ...INSTANCE_FIELDS,
    id: z.string().describe("Identifies the instance within its service."),
    weight: count.describe("Weight for balancing; 0 is never chosen."),
    checks: listOf(CheckViewSchema).describe("Its health checks."),
    inUse,
    state: instanceState,
    lastResort: z
      .literal(true)
      .exactOptional()
      .describe("The instance does not pass, and is used only if no other instance is available."),
    since: z
      .string()
      .exactOptional()
      .describe(
        "Time of the last status change, ISO 8601 in UTC. For an absent instance, since when it is absent. Missing before the first result.",
      ),
    zone: z.string().exactOptional().describe("The `zone` in its own `meta`, or else the zone of its machine."),
  })
  .meta({ id: "Instance", description: "An instance in a reply: its definition and its state." });

export const SettingsViewSchema: z.ZodType<ServiceSettings> = z.object(SETTINGS_FIELDS).meta({ id: "ServiceSettings" });

export const ServiceViewSchema: z.ZodType<ServiceView> = z
  .object({ ...SETTINGS_FIELDS, revision: serviceRevision.optional(), instances: listOf(InstanceViewSchema) })
  .meta({ id: "Service" });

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
          "Time since its last report or heartbeat, which is normally at most two seconds; absent for the leader.",
        ),
    })
    .meta({ id: "CheckObserver" }),
).describe("The nodes that run the check and have reported. The majority of those that can run it decides.");

export const ServiceChecksSchema: z.ZodType<ServiceChecks> = z.object({
  name,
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
      portFailure: z
        .enum(PORT_FAILURES)
        .exactOptional()
        .describe(
          "The instance is critical because its agent fell silent, and the leader could not connect to its port.",
        ),
      owner: name.exactOptional().describe("The token that first registered the instance."),
      author: name.exactOptional().describe("The token that last registered it or changed its mode."),
      checks: listOf(z.object({ id: name, type: CheckTypeSchema, state: checkState, observers })),
    }),
  ),
});

export const BalanceExplanationSchema: z.ZodType<BalanceExplanation> = z.object({
  policy: z.string(),
  chosen: listOf(InstanceViewSchema).describe("The chosen instances, in order."),
  candidates: listOf(
    z.object({
      id: name,
      host: name.nullable().describe("With `port`, its address."),
      port: count.nullable(),
      weight: z.number(),
      effectiveWeight: z.number().describe("Its weight in this choice."),
      excluded: z
        .string()
        .nullable()
        .describe(
          "Why the instance cannot be chosen: `critical`, `unknown`, `draining`, `maintenance`, `absent`, `loopback only`, `duplicate`, `weight 0`, or `other zone`.",
        ),
      chosen: count.nullable().describe("Its position among the chosen instances, from 1."),
      summary: z.string().describe("The same facts as text."),
    }),
  ),
  totalWeight: z.number().describe("Sum of the effective weights."),
  draws: listOf(z.string()).describe("One sentence for each choice, or one if there was none."),
  zone: z
    .object({
      name: z.string(),
      stays: z.boolean().describe("Only this zone was chosen from."),
      weight: z.number().describe("The weight of its eligible instances, before slow start."),
      averageWeight: z.number().describe("The average of the zones that have any weight."),
      summary: z.string().describe("The same facts as a sentence."),
    })
    .exactOptional()
    .describe("The preferred zone, if there is one."),
});
