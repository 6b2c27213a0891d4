import * as z from "zod";
import { isOwnMachine } from "../addresses/own-machine.ts";
import { LIMITS } from "../base/limits.ts";
import { serviceRevision } from "../schema/revision.ts";
import { type CheckConfig, isCheckUrl, pointToChecks } from "./check-schema.ts";
import { CHECK_TYPES, checkTypesWith, hasCheckField } from "./check-types.ts";
import { boolean, forgetTime, integer, text } from "./field-schemas.ts";
import { CHECK_TIMING, type Check, checksOf } from "./instance-checks.ts";
import { instanceIds, SERVICE_NAME } from "./instance-id.ts";
import { type InstanceSpec, InstanceSpecSchema } from "./instance-schema.ts";
import { hasSettings } from "./service-settings.ts";

type Reject = (path: (string | number)[], expected: string) => void;

function validateChecks(instance: InstanceSpec, reject: Reject): void {
  if (instance.draining && instance.lease === undefined) reject(["draining"], "no value without a lease");
  if (instance.local !== undefined) validateLocal(instance, reject);
  checksOf(instance).forEach((check, at, all) => {
    const path = ["checks", at];
    for (const field of CHECK_TYPES[check.type].needs) {
      if (!check[field]) reject([...path, field], `a value, required by type ${check.type}`);
    }
    validateFields(instance.checks[at]!, (field, expected) => reject([...path, field], expected));
    if (check.url !== undefined && !isCheckUrl(check.url))
      reject([...path, "url"], "a URL, or a path together with a valid host and port");
    if (check.type === "http") validateHttpCheck(check, (field, expected) => reject([...path, field], expected));
    if (all.findIndex(({ id }) => id === check.id) < at) reject([...path, "id"], "a unique id");
  });
}

/** The values that stand for no value. The routes of 2018 use empty texts, and add the default timing to every check. */
function isNoValue(field: string, value: unknown): boolean {
  if (value === undefined || value === "") return true;
  // One report decides a `ttl` check anyway.
  if (field === "fall" && value === 1) return true;
  return value === (field === "tls" ? false : Reflect.get(CHECK_TIMING, field));
}

const HTTP_ADVICE: Readonly<Record<string, string>> = {
  user: "; an http check sends a login in headers, as Authorization",
};

/** Rejects the fields that would have no effect, because the check would then test less than its author believes. */
function validateFields(check: CheckConfig, reject: (field: string, expected: string) => void): void {
  const { type, url } = check;
  for (const [field, value] of Object.entries(check)) {
    if (hasCheckField(type, field) || isNoValue(field, value)) continue;
    const advice = (type === "http" && HTTP_ADVICE[field]) || "";
    reject(
      field,
      `no value for type ${type}. Remove ${field}, or use the type ${checkTypesWith(field).join(", ")}${advice}`,
    );
  }
  if (type === "http" && check.tls && (check.tls === true || !/^https:/i.test(url ?? "")))
    reject("tls", "no value, or the name in the certificate; an http check uses TLS with an https address");
  if (url === undefined || url.startsWith("/")) return;
  for (const field of ["host", "port"] as const)
    if (check[field] !== undefined) reject(field, "no value unless url is a path");
}

/** Validates a local instance: it must listen on loopback, and use only `ttl` checks, because other machines cannot reach it. */
function validateLocal(instance: InstanceSpec, reject: Reject): void {
  if (instance.host === undefined || !isOwnMachine(instance.host))
    reject(["host"], "a loopback address, required by local");
  if (instance.checks.some((check) => check.type !== "ttl")) {
    reject(["local"], "no value unless all checks have the type ttl");
  }
}

/** Rejects fields with which the check could never pass. */
function validateHttpCheck(check: Check, reject: (field: string, expected: string) => void): void {
  for (const field of ["contains", "equals"] as const) {
    if (check.method === "HEAD" && check[field]) reject(field, "no value with the method HEAD, which has no body");
  }
}

/** What a registration defines for a service as a whole. */
export const SETTINGS_FIELDS = {
  name: text(LIMITS.nameCharsMax)
    .regex(SERVICE_NAME, { error: "letters, digits and _ . : @ % -" })
    .describe("Letters and digits of any script, and `_ . : @ % -`."),
  lastResort: boolean
    .optional()
    .describe("Whether callers get an unreachable or silent instance while no instance passes; default: true."),
  slowStartMs: integer("milliseconds", 0, 3_600_000)
    .optional()
    .describe("Milliseconds in which the weight of a recovered instance grows to its full value; default: at once."),
  forgetMs: forgetTime.describe("Milliseconds after which a critical instance is removed; default: never."),
};

const instances = z
  .array(InstanceSpecSchema)
  .max(LIMITS.serviceInstancesMax)
  .default([])
  .describe("The instances. The list can be empty only with `lastResort`, `slowStartMs`, or `forgetMs`.");

/** A registered service. Every instance has an id. */
export const ServiceSpecSchema = z
  .strictObject({ ...SETTINGS_FIELDS, revision: serviceRevision.optional(), instances }, { error: pointToChecks })
  .superRefine((service, context) => {
    if (service.instances.length === 0 && !hasSettings(service)) {
      context.addIssue({
        code: "custom",
        path: ["instances"],
        message: "an instance, or a setting such as lastResort",
      });
    }
    const ids = new Set<string>();
    service.instances.forEach((instance, position) => {
      // Only the first problem is reported, and an invalid instance has not got its defaults.
      if (context.issues.length > 0) return;
      validateChecks(instance, (path, message) =>
        context.addIssue({ code: "custom", path: ["instances", position, ...path], message }),
      );
      if (instance.id === undefined) return;
      if (ids.has(instance.id)) {
        context.addIssue({ code: "custom", path: ["instances", position, "id"], message: "a unique id" });
      }
      ids.add(instance.id);
    });
  })
  .transform(({ instances, ...service }) => {
    const ids = instanceIds(instances);
    return { ...service, instances: instances.map((one, position) => ({ ...one, id: ids[position]! })) };
  })
  .meta({ id: "ServiceDefinition" });
/** The definition of a service, with its instances. */
export type ServiceSpec = z.infer<typeof ServiceSpecSchema>;
/** A registered instance, with its id. */
export type InstanceConfig = ServiceSpec["instances"][number];
