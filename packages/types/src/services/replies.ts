// A service from a reply can be registered again, so replies are documented with the schemas of a registration. The casts are
// needed because those schemas output the stored form.

import * as z from "zod";
import { count, listOf, WrittenSchema } from "../schema/reply.ts";
import type { BalanceExplanation } from "./balance.ts";
import type { ServiceChecks } from "./checks.ts";
import { ServiceNodeSchema, ServiceTypeSchema } from "./instance-schema.ts";
import type { InstanceView, ServiceView, SettingsView } from "./records.ts";
import { ServiceConfigSchema } from "./service-schema.ts";

export const ServiceViewSchema = ServiceConfigSchema as z.ZodType as z.ZodType<ServiceView>;
export const SettingsViewSchema = z
  .looseObject({ name: z.string() })
  .describe("The fields of a service, without `node` and `protection`.") as z.ZodType as z.ZodType<SettingsView>;
export const InstanceViewSchema = ServiceNodeSchema as z.ZodType as z.ZodType<InstanceView>;

/**
 * The reply to a change of mode, such as a drain. If the request had `wait`, `propagation` counts the nodes and callers that have
 * acknowledged the change, and names those that have not.
 */
export const ModeWrittenSchema = WrittenSchema.extend({
  propagation: z
    .object({ acknowledged: count, pending: listOf(z.string()), omitted: count.exactOptional() })
    .exactOptional(),
});

const name = z.string();
const checkState = z.enum(["passing", "warning", "critical", "unknown"]);
const observers = listOf(
  z.object({
    node: name,
    state: checkState,
    output: z.string(),
    checks: count,
    latencyMs: z.number().nullable(),
    silentMs: count.optional(),
  }),
);

export const ServiceChecksSchema: z.ZodType<ServiceChecks> = z.object({
  name,
  type: ServiceTypeSchema.optional(),
  protected: z.boolean(),
  instances: listOf(
    z.object({
      id: name,
      state: z.enum([...checkState.options, "draining", "maintenance", "absent"]),
      since: z.string().exactOptional().describe("Time of the last status change by checks."),
      status: z.literal([0, 1]),
      retained: z.boolean(),
      away: z.literal(true).exactOptional().describe("The instance is critical because its agent does not answer."),
      owner: name.exactOptional().describe("The token that first registered the instance."),
      author: name.exactOptional().describe("The token that last registered it or changed its mode."),
      observers,
      checks: listOf(z.object({ id: name, type: ServiceTypeSchema, state: checkState, observers })).exactOptional(),
    }),
  ),
});

export const BalanceExplanationSchema: z.ZodType<BalanceExplanation> = z.object({
  policy: z.string(),
  chosen: listOf(InstanceViewSchema),
  candidates: listOf(
    z.object({
      id: name,
      host: name.nullable(),
      port: count.nullable(),
      weight: z.number(),
      effectiveWeight: z.number(),
      excluded: z.string().nullable().describe("Why the instance cannot be chosen."),
      chosen: count.nullable().describe("Its position among the chosen instances, from 1."),
      summary: z.string(),
    }),
  ),
  totalWeight: z.number(),
  draws: listOf(z.string()),
});
