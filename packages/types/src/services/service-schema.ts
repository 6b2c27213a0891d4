import * as z from "zod";
import { LIMITS } from "../base/limits.ts";
import { CHECK_TYPE_NAMES, CHECK_TYPES, type ServiceType } from "./check-types.ts";
import { type Check, checksOf } from "./instance-checks.ts";
import { instanceIds, SERVICE_NAME } from "./instance-id.ts";
import {
  forgetTime,
  numeric,
  type ServiceNode,
  ServiceNodeSchema,
  TARGET_FIELDS,
  text,
  typeName,
} from "./instance-schema.ts";
import { isOwnMachine } from "./own-machine.ts";
import { hasSettings } from "./service-settings.ts";

type Reject = (path: (string | number)[], expected: string) => void;

function validateChecks(type: ServiceType | undefined, node: ServiceNode, reject: Reject): void {
  const unused = node.checks && Object.keys(TARGET_FIELDS).find((field) => field in node);
  if (unused !== undefined) reject([unused], "no value next to checks: move it into a check");
  if (node.checks === undefined && type !== "ttl" && node.ttl !== undefined)
    reject(["ttl"], "no value unless the type is ttl");
  if (node.draining && node.lease === undefined) reject(["draining"], "no value without a lease");
  if (node.local !== undefined) validateLocal(type, node, reject);
  checksOf({ type }, node).forEach((check, at, all) => {
    const path = node.checks === undefined ? [] : ["checks", at];
    for (const field of CHECK_TYPES[check.type].needs) {
      if (!check[field]) reject([...path, field], `a value, required by type ${check.type}`);
    }
    if (check.url?.startsWith("/")) reject([...path, "url"], "a URL, or a path together with a valid host and port");
    if (check.tls !== undefined && !CHECK_TYPES[check.type].tls) {
      const types = CHECK_TYPE_NAMES.filter((name) => CHECK_TYPES[name].tls).join(", ");
      reject([...path, "tls"], `for a service of type ${types}; a web check uses TLS with an https address`);
    }
    if (check.type === "web") validateWebCheck(check, (field, expected) => reject([...path, field], expected));
    if (all.findIndex(({ id }) => id === check.id) < at) reject([...path, "id"], "a unique id");
  });
}

/** Validates a local instance: it must listen on loopback, and use only `ttl` checks, because other machines cannot reach it. */
function validateLocal(type: ServiceType | undefined, node: ServiceNode, reject: Reject): void {
  if (node.host === undefined || !isOwnMachine(node.host)) reject(["host"], "a loopback address, required by local");
  if (checksOf({ type }, node).some((check) => check.type !== "ttl")) {
    reject(["local"], "no value unless all checks have the type ttl");
  }
}

/** Rejects fields with which the check could never pass. */
function validateWebCheck(check: Check, reject: (field: string, expected: string) => void): void {
  if (check.user) reject("user", "no value for type web: send a login in headers, as Authorization");
  for (const field of ["contains", "equals"] as const) {
    if (check.method === "HEAD" && check[field]) reject(field, "no value with the method HEAD, which has no body");
  }
}

/** A registered service: `{name, type, node: [{…}]}`, where `node` lists its instances. Every instance has an id. */
export const ServiceConfigSchema = z
  .strictObject({
    name: text(LIMITS.nameCharsMax)
      .regex(SERVICE_NAME, { error: "letters, digits and _ . : @ % -" })
      .describe("Letters and digits of any script, and `_ . : @ % -`."),
    type: typeName
      .optional()
      .describe(
        `Type of the check of the instances without \`checks\`; required if there are any. One of ${CHECK_TYPE_NAMES.join(", ")}.`,
      ),
    lastResort: z
      .boolean({ error: "true or false" })
      .optional()
      .describe("Whether callers get an unreachable or silent instance while no instance passes; default: true."),
    slowstart: numeric("milliseconds", 0, 3_600_000)
      .optional()
      .describe("Milliseconds in which the weight of a recovered instance grows to its full value; default: at once."),
    forget: forgetTime.describe("Milliseconds after which a critical instance is removed; default: never."),
    node: z
      .array(ServiceNodeSchema)
      .max(LIMITS.serviceNodesMax)
      .describe("The instances. The list can be empty only with `lastResort`, `slowstart`, or `forget`."),
  })
  .superRefine((service, context) => {
    if (service.type === undefined && service.node.some(({ checks }) => checks === undefined)) {
      context.addIssue({ code: "custom", path: ["type"], message: "a type, unless all instances have checks" });
    }
    if (service.node.length === 0 && !hasSettings(service)) {
      context.addIssue({ code: "custom", path: ["node"], message: "an instance, or a setting such as lastResort" });
    }
    const ids = new Set<string>();
    service.node.forEach((node, position) => {
      validateChecks(service.type, node, (path, message) =>
        context.addIssue({ code: "custom", path: ["node", position, ...path], message }),
      );
      if (node.id === undefined) return;
      if (ids.has(node.id)) {
        context.addIssue({ code: "custom", path: ["node", position, "id"], message: "a unique id" });
      }
      ids.add(node.id);
    });
  })
  .transform(({ node, ...service }) => {
    const ids = instanceIds(node);
    return { ...service, node: node.map((one, position) => ({ ...one, id: ids[position]! })) };
  })
  .meta({ id: "ServiceDefinition" });
/**
 * The definition of a service, with its instances in `node`.
 * @see `POST /service` in docs/reference/http-api.md
 */
export type ServiceConfig = z.infer<typeof ServiceConfigSchema>;
/** A registered instance, with its id. */
export type InstanceConfig = ServiceConfig["node"][number];
