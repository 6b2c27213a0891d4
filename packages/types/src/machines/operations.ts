import * as z from "zod";
import { LIMITS } from "../base/limits.ts";
import { machineNeeds, only } from "../base/permission.ts";
import { jsonBody, operation } from "../schema/operation.ts";
import { PageQuerySchema } from "../schema/query.ts";
import { count, countedListOf, listOf } from "../schema/reply.ts";
import { text } from "../services/field-schemas.ts";
import { ModeWrittenSchema } from "../services/replies.ts";
import { WaitQuerySchema } from "../services/schemas.ts";
import { MACHINE_MODES } from "./records.ts";
import { isZoneName, ZONE_NAME_RULE } from "./zone-name.ts";

const name = text(LIMITS.nameCharsMax).min(1);
const mode = z.enum(MACHINE_MODES, { error: "active or draining" });
const reason = text(LIMITS.reportOutputCharsMax)
  .regex(/^\P{Cc}*$/u, { error: "one line" })
  .optional();
const zone = z.string().refine(isZoneName, { error: ZONE_NAME_RULE });

const role = z.enum(["server", "monitor", "client", "external"]);
const state = z.enum(["alive", "away", "unknown"]);

const MachineViewSchema = z
  .object({
    name: z.string(),
    address: z
      .string()
      .describe(
        "Empty for a node that has a token but no record: it has not connected, or has been away for three days.",
      ),
    role: role.describe("`external`: from Consul's `catalog/register`."),
    state: state.describe("`away`: a member does not answer, or an agent has no lease. `unknown`: an external node."),
    mode,
    reason: z.string().exactOptional().describe("Why it is drained."),
    zone: z.string().exactOptional().describe("The `zone` in its metadata."),
    zoneDrained: z.literal(true).exactOptional().describe("Its whole zone is drained."),
    owner: z.string().exactOptional().describe("Name of the token that owns the record."),
    services: listOf(
      z.object({
        name: z.string(),
        instances: count.describe("Number of the service's instances on this machine."),
        inUse: count.describe("How many of these instances callers can get."),
        inUseElsewhere: count.describe(
          "Number of instances in use on other machines. If it is 0, a drain takes the last instance out of use.",
        ),
      }),
    ).describe("Only the services that the caller can read."),
  })
  .meta({ id: "Machine" });

const ZoneViewSchema = z
  .object({
    name: z.string().describe("Empty for the machines and instances that have no zone."),
    mode,
    reason: z.string().exactOptional().describe("Why it is drained."),
    machines: count,
    voters: count,
    services: listOf(
      z.object({
        name: z.string(),
        instances: count.describe("Number of the service's instances in this zone."),
        inUse: count.describe("How many of these instances callers can get."),
      }),
    ).describe("Only the services that the caller can read."),
  })
  .meta({ id: "Zone" });

export const MACHINE_OPERATIONS = {
  "machine.list": operation({
    summary: "Returns a page of machines with their services",
    query: PageQuerySchema.extend({
      name: name.optional().describe("Only this machine."),
      contains: z
        .string()
        .optional()
        .describe("Only machines whose name or address contains this text, ignoring case."),
      role: role.optional().describe("Only machines with this role."),
      state: state.optional().describe("Only machines in this state."),
      mode: mode.optional().describe("Only machines in this mode."),
      zone: zone.optional().describe("Only machines in this zone."),
    }),
    reply: countedListOf(MachineViewSchema),
    rights: "`observe`; with `name`, `agent` for that machine is enough",
    needs: ({ query }) => (query.name === undefined ? only("observe")() : machineNeeds(query.name, "observe")),
  }),
  "machine.leave": operation({
    summary: "Removes the node whose token the caller has",
    body: jsonBody(
      z
        .strictObject({ dryRun: z.boolean().default(false).describe("Only checks whether the node can leave.") })
        .prefault({}),
    ),
    reply: z.null(),
    rights: "the token that a node got from `dister join`",
    needs: () => [],
  }),
  "machine.setMode": operation({
    summary: "Takes a machine with all its instances out of use, or puts it back",
    query: WaitQuerySchema.extend({ name }),
    body: jsonBody(z.strictObject({ mode, reason })),
    reply: ModeWrittenSchema,
    rights: "`operate`, or `agent` for the machine",
    needs: ({ query }) => machineNeeds(query.name),
    waitMs: ({ waitMs }) => waitMs,
  }),
  "zone.list": operation({
    summary: "Returns a page of zones with the instances of each service. It is empty if nothing has a zone",
    query: PageQuerySchema,
    reply: countedListOf(ZoneViewSchema),
    rights: "`observe`",
    needs: only("observe"),
  }),
  "zone.setMode": operation({
    summary: "Takes a zone with all its machines and instances out of use, or puts it back",
    query: WaitQuerySchema.extend({ name: zone }),
    body: jsonBody(
      z.strictObject({
        mode,
        reason,
        force: z.boolean().default(false).describe("Drains the zone even if that leaves a service without instances."),
      }),
    ),
    reply: ModeWrittenSchema,
    rights: "`operate`",
    needs: only("operate"),
    waitMs: ({ waitMs }) => waitMs,
  }),
};
