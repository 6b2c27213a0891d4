// What Consul's API can say about an instance or a node, and dister has no field of its own for. See docs/reference/consul.md.

import * as z from "zod";
import { LIMITS } from "../base/limits.ts";
import { boolean, hostName, integer, meta, text, valuesByName, weight } from "./field-schemas.ts";

const FIXED_CHECKS_MAX = 64;
const HEADER_LIST_MAX = 64;
const address = z.union([z.literal(""), hostName], { error: "a host name or address" });

const FixedCheckSchema = z.strictObject({
  id: text(255).min(1),
  name: text(255).optional(),
  status: z.enum(["passing", "warning", "critical"]),
  notes: text(1_024).optional(),
  output: text(1_024).optional(),
});
/** A check of `catalog/register`. It never runs, and keeps its registered status. */
export type FixedCheck = z.infer<typeof FixedCheckSchema>;

const count = integer("an integer from 0", 0, Number.MAX_SAFE_INTEGER);

const DefinedCheckSchema = z.strictObject({
  id: text(255).min(1).describe("Id of the check in Consul."),
  intervalMs: count.optional().describe("`Interval`, if the check has a longer one."),
  hasDefaultTimeout: boolean.optional().describe("There was no `Timeout`."),
  forgetMs: count.optional().describe("`DeregisterCriticalServiceAfter`."),
  method: text(32).optional().describe("`Method`, if the check has no use for it."),
  skipsVerify: boolean.optional().describe("`TLSSkipVerify`, if the check has no use for it."),
  headerParts: z
    .array(z.array(count).max(HEADER_LIST_MAX))
    .max(HEADER_LIST_MAX)
    .optional()
    .describe("For each value of each header: the number of its parts between commas."),
});
/** What the `Definition` of a check of `catalog/register` says beyond the check itself. Every reader of the service sees it. */
export type DefinedCheck = z.infer<typeof DefinedCheckSchema>;

export const ConsulInstanceSchema = z
  .strictObject({
    name: text(LIMITS.nameCharsMax).optional().describe("Name of the service in Consul, if its name here differs."),
    warningWeight: weight.optional().describe("Weight while a check warns; default: `weight`."),
    usesNodeAddress: boolean.optional().describe("`host` is the address of the machine, and follows that address."),
    enableTagOverride: boolean.optional().describe("Consul's `EnableTagOverride`."),
    taggedAddresses: valuesByName(z.strictObject({ host: address, port: integer("a port", 0, 65_535) }))
      .optional()
      .describe("Further addresses by tag."),
    maintenanceReason: text(1_024).optional().describe("Why the instance was put into maintenance."),
    checks: z
      .array(FixedCheckSchema)
      .max(FIXED_CHECKS_MAX)
      .optional()
      .describe("Checks of `catalog/register`. They never run, and keep their registered status."),
    definitions: z
      .array(DefinedCheckSchema)
      .max(LIMITS.instanceChecksMax)
      .optional()
      .describe(
        "The checks that `catalog/register` has added to `checks` of the instance, with what their `Definition` says beyond them.",
      ),
  })
  .meta({ id: "ConsulFields" });
/** The fields of an instance that only Consul's API and DNS use. */
export type ConsulFields = z.infer<typeof ConsulInstanceSchema>;

/** A node in `catalog/register`. */
export const ConsulNodeSchema = z.strictObject({
  name: text(LIMITS.nameCharsMax),
  address: hostName,
  meta,
  consul: z.strictObject({ id: text(255), taggedAddresses: valuesByName(address) }).optional(),
});
