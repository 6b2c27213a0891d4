import * as z from "zod";
import { count } from "../schema/reply.ts";
import { byResource, type OwnerUsage, RESOURCES } from "./quotas.ts";

export const QuotaSchema = z
  .strictObject(byResource((resource) => count.max(RESOURCES[resource].total).exactOptional()))
  .describe("Overrides some of the default resource limits (the quota) of the owner.")
  .meta({ id: "Quota" });

const AmountsSchema = z
  .object(byResource((resource) => count.describe(`Number of ${RESOURCES[resource].what}.`)))
  .meta({ id: "Amounts" });

export const OwnerUsageSchema = z
  .object({
    owner: z.string().nullable().describe("Name of a token; null for what was written without tokens."),
    used: AmountsSchema,
    quota: AmountsSchema,
  })
  .meta({ id: "OwnerUsage" }) satisfies z.ZodType<OwnerUsage>;
