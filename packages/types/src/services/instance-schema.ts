import * as z from "zod";
import { isHexId } from "../base/ids.ts";
import { LIMITS } from "../base/limits.ts";
import { internal } from "../schema/reply.ts";
import { revision } from "../schema/revision.ts";
import { type CheckConfig, CheckSchema, pointToChecks } from "./check-schema.ts";
import { ConsulInstanceSchema } from "./consul-schema.ts";
import { boolean, forgetTime, hostName, idText, meta, port, text, weight } from "./field-schemas.ts";

/** A file can add checks to the instance of another file, so each check can have a file of its own. */
const FileSourceSchema = z
  .strictObject({
    names: z
      .array(text(255))
      .min(1)
      .max(LIMITS.instanceChecksMax + 1)
      .describe("Names of the files."),
    digest: text(64).describe("Tells the agent whether the files have changed."),
    checks: z
      .array(idText)
      .max(LIMITS.instanceChecksMax)
      .optional()
      .describe("The ids of the checks that come from files."),
  })
  .meta({ id: "FileSource" });
/** The service files that define an instance. The instance stores this, so that the agent needs no record of its own. */
export type FileSource = z.infer<typeof FileSourceSchema>;

/** The fields that a registration defines. */
export const INSTANCE_FIELDS = {
  id: idText
    .optional()
    .describe(
      "Identifies the instance within its service; default: its address, as `host:port` (`host:port#2` for a duplicate), or else `instance-N`. It contains no spaces.",
    ),
  host: hostName
    .optional()
    .describe("Host name or address, of ASCII letters, digits, and `_ . : % -`; IPv6 without brackets."),
  port: port.optional().describe("TCP port."),
  tags: z
    .array(text(LIMITS.tagCharsMax))
    .max(LIMITS.instanceTagsMax)
    .optional()
    .describe("Tags for filters, for the policy `first`, and for Prometheus."),
  meta: meta.optional().describe("Your own metadata. Up to 100 names of letters, digits, and `_ . : / -`."),
  weight: weight
    .default(100)
    .describe("Weight for balancing; 0 is never chosen. A unit of a weight from Consul's API or files counts as 100."),
  checks: z
    .array(CheckSchema)
    .max(LIMITS.instanceChecksMax)
    .optional()
    .describe(
      "Health checks. Default: one TCP check of `host` and `port`. An empty list means none, and the status then stays as in `start`.",
    ),
  start: z
    .enum(["critical", "passing"], { error: "critical or passing" })
    .optional()
    .describe("Status before the first check result; default: critical, and passing without checks."),
  forgetMs: forgetTime.describe("Milliseconds as critical after which it is removed; default: as its service."),
  lease: z
    .int({ error: "the id of a lease, as a number" })
    .min(1, { error: "the id of a lease" })
    .optional()
    .describe("Lease that removes the instance when it ends."),
  installed: boolean
    .optional()
    .describe("The instance stays listed when its lease ends. Without a lease, its state is `absent`."),
  draining: boolean
    .optional()
    .describe("The holder of `lease` drains the instance. Ends with a registration under another lease."),
  local: z
    .union([z.ipv4(), z.ipv6()], { error: "the IP address of its machine in the cluster" })
    .optional()
    .describe(
      "For a `host` at loopback: the address of its machine. Only callers on that machine get the instance. All checks must have the type `ttl`. The default `id` contains this address instead of `host`.",
    ),
  member: z
    .string()
    .refine(isHexId, { error: "the id of a member, 16 hexadecimal digits" })
    .optional()
    .describe(
      "Member on the machine of a loopback address, which runs its checks; default: the node that receives the registration.",
    ),
  agent: z
    .string()
    .refine(isHexId, { error: "the id of an agent, 16 hexadecimal digits" })
    .optional()
    .describe("Agent that runs the checks. Set by that agent."),
  machine: text(255)
    .min(1)
    .optional()
    .describe("Name of its machine, which is its node in Consul's catalog. Set by Consul's API and for service files."),
  revision: revision.optional(),
  consul: internal(ConsulInstanceSchema.optional(), "What only Consul's API and DNS use."),
  file: internal(FileSourceSchema.optional(), "The service files that define the instance. Set by its agent."),
};

/** The fields that replies add. A registration ignores them, so that a reply can be written back. */
const STATE_FIELDS = {
  inUse: z.boolean().optional().describe("Set by checks and modes; ignored in a registration."),
  state: z.string().optional().describe("State in replies; ignored in a registration."),
  lastResort: z
    .literal(true, { error: "no value here: set lastResort on the service" })
    .optional()
    .describe(
      "The instance does not pass, and is used only if no other instance is available; ignored in a registration.",
    ),
  since: z.string().optional().describe("Time of the last status change; ignored in a registration."),
  zone: z.string().optional().describe("Zone in replies; ignored in a registration. To set it, use `meta.zone`."),
};

export const InstanceFieldsSchema = z.strictObject({ ...INSTANCE_FIELDS, ...STATE_FIELDS }, { error: pointToChecks });

/** An instance of a service as stored. */
export const InstanceSpecSchema = InstanceFieldsSchema.transform(
  ({ inUse: _inUse, state: _state, lastResort: _lastResort, since: _since, zone: _zone, ...instance }, context) => {
    const missing = instance.checks ? undefined : (["host", "port"] as const).find((field) => !instance[field]);
    if (missing !== undefined) {
      const message = 'a value for the default TCP check, or other checks. "checks": [] means no check';
      context.addIssue({ code: "custom", path: [missing], message });
    }
    const checks: CheckConfig[] = instance.checks ?? [{ type: "tcp" }];
    return { ...instance, checks };
  },
).meta({ id: "InstanceDefinition" });
export type InstanceSpec = z.infer<typeof InstanceSpecSchema>;
