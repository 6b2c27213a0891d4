import * as z from "zod";
import { isHexId } from "../base/ids.ts";
import { LIMITS } from "../base/limits.ts";
import { chars } from "../schema/chars.ts";
import { CHECK_TYPE_NAMES } from "./check-types.ts";
import { URL_CHARS_MAX, withLoginAsHeader } from "./http-check.ts";
import { HTTP_CHECK_FIELDS } from "./http-check-schema.ts";
import { HOST_NAME, instanceAddress } from "./instance-id.ts";

/** A number that is documented as an integer. The schemas that use it refuse a fraction themselves, with their own message. */
const integer = z.number().meta({ type: "integer" });

/**
 * Returns a schema that accepts a number, or a text that contains a number. The value is stored as text, but API replies show it
 * as a number.
 */
export const numeric = (what: string, min: number, max: number) =>
  z
    .union([z.string(), integer], { error: `${what} from ${min} to ${max}` })
    .meta({ minimum: min, maximum: max })
    .transform((value) => String(value).trim())
    .refine((text) => /^\d{1,15}$/.test(text) && Number(text) >= min && Number(text) <= max, {
      error: `${what} from ${min} to ${max}`,
    });

/** Text that is valid everywhere in the system: well-formed, without NUL. */
export const text = (max: number) =>
  chars(max).refine((value) => value.isWellFormed() && !value.includes("\u0000"), {
    error: "well-formed text without NUL",
  });

/**
 * A schema for text that a check sends to its target. It refuses control characters, because a line break could inject another
 * command.
 */
const sentText = (max: number) => text(max).regex(/^\P{Cc}*$/u, { error: "text without control characters" });

/** Rejects `host:port` and addresses in brackets, which would be resolved as names. */
const isHostAlone = (value: string): boolean => !/[[\]]/.test(value) && value.split(":").length !== 2;

const hostName = text(255)
  .refine(isHostAlone, { error: "a host name or address without port; IPv6 without brackets" })
  .refine((value) => HOST_NAME.test(value), { error: "a host name or address" });

/** Service types; each has its own check. */
export const ServiceTypeSchema = z.enum(CHECK_TYPE_NAMES);

/** Whether a check can request a URL. */
export function isCheckUrl(value: string): boolean {
  const url = value.length <= URL_CHARS_MAX ? URL.parse(value) : null;
  if (url === null || url.hostname.length > 255 || url.port === "0") return false;
  // An instance without a host gets the host of its URL.
  if (!HOST_NAME.test(instanceAddress({ url: value }).host!)) return false;
  return (url.protocol === "http:" || url.protocol === "https:") && url.username === "" && url.password === "";
}

const webUrl = z
  .string()
  .max(URL_CHARS_MAX)
  .regex(/^\P{Cc}*$/u, { error: "a URL without control characters" })
  .refine((value) => /^\/(?!\/)/.test(value) || isCheckUrl(value), {
    error: "a path, or an http or https URL with a host of at most 255 characters",
  });

type AddressFields = Readonly<Partial<Record<"host" | "port" | "url", string | undefined>>>;

/** Completes the address of an instance from its `url`. */
function withAddress<T extends AddressFields>(instance: T): T {
  const { host, port, url } = instance;
  if (url === undefined || (host !== undefined && port !== undefined)) return instance;
  const checked = instanceAddress({ url });
  // If the URL points to another host, do not take the instance's port from it.
  if (checked.host === null || (host ?? checked.host) !== checked.host) return instance;
  return { ...instance, host: checked.host, port: port ?? checked.port };
}

/** Error for invalid names in `meta`. */
const META_NAME = { error: "a name of letters, digits, and _ . : / -, not starting with . : /" };

/** The fields for which the original Go project sends an empty string to mean no value. */
const MAY_BE_EMPTY = ["host", "port", "url", "script"] as const;
/**
 * The most fields in an instance or a check, which is more than either defines. Copying 100,000 unknown fields would take 300 ms.
 */
const FIELDS_MAX = 100;

function withoutEmpty(instance: unknown, context: z.RefinementCtx): unknown {
  if (typeof instance !== "object" || instance === null || Array.isArray(instance)) return instance;
  if (Object.keys(instance).length > FIELDS_MAX) {
    context.addIssue("only known fields");
    return instance;
  }
  const { meta } = instance as { meta?: unknown };
  const names = typeof meta === "object" && meta !== null ? Object.keys(meta) : [];
  // Check these cases here, because the schema would silently drop a field named `__proto__`, and would validate any number of
  // names.
  if (names.includes("__proto__")) {
    context.addIssue({ code: "custom", path: ["meta", "__proto__"], message: META_NAME.error });
  } else if (names.length > LIMITS.instanceMetaMax) {
    context.addIssue({ code: "custom", path: ["meta"], message: `at most ${LIMITS.instanceMetaMax} names` });
  }
  const entries = Object.entries(instance).filter(
    ([field, value]) =>
      !(value === "" && MAY_BE_EMPTY.some((one) => one === field)) && !(field === "tls" && value === false),
  );
  return withLoginAsHeader(Object.fromEntries(entries));
}

/**
 * Wraps a schema so that empty fields are dropped first. It preserves the schema's input type, against which clients are
 * compiled.
 */
function ignoringEmpty<Schema extends z.ZodType>(schema: Schema) {
  type Input = Omit<z.input<Schema>, "tls"> & { tls?: boolean | string | undefined };
  return z.preprocess<unknown, Schema, Input>(withoutEmpty, schema);
}

const idText = chars(LIMITS.instanceIdCharsMax)
  .regex(/^[^\s\p{Cc}]+$/u, { error: "text without spaces and control characters" })
  .refine((value) => value.isWellFormed(), { error: "well-formed text" });

export const typeName = z
  .string()
  .transform((value) => value.toLowerCase())
  .pipe(ServiceTypeSchema)
  .describe(ServiceTypeSchema.options.join(", "));

export const forgetTime = numeric("milliseconds", 60_000, 31_536_000_000).optional();

const ADDRESS_FIELDS = {
  host: hostName
    .optional()
    .describe(
      "Host name or address, of letters, digits, and `_ . : % -`; IPv6 without brackets. The types `tcp`, `mysql`, `pgsql`, `redis`, and `grpc` require `host` and `port`. Default: those of `url`, unless `host` is another one.",
    ),
  port: numeric("a port", 1, 65_535).optional().describe("TCP port."),
};

/** What a check sends and expects. */
export const TARGET_FIELDS = {
  user: sentText(255)
    .optional()
    .describe(
      "User for checks with a login: `mysql`, `pgsql` (required), and `redis`. An `http` check takes a login in `headers`.",
    ),
  pass: sentText(1_024)
    .optional()
    .describe("Password for checks with a login; never returned. `******` keeps the stored one."),
  database: sentText(255)
    .optional()
    .describe("Database for checks with a login; default: none for `mysql`, and the name of the user for `pgsql`."),
  tls: z
    .union([z.literal(true), hostName], { error: "true, or the name in the certificate" })
    .transform(String)
    .optional()
    .describe(
      "true: the check uses TLS. A name: also expects this name in the certificate instead of `host`. For `tcp`, `mysql`, `pgsql`, `redis`, and `grpc`.",
    ),
  verify: z
    .literal("off")
    .optional()
    .describe("off: a check with TLS accepts every certificate, so that anyone on the way can read its secrets."),
  loopback: z
    .literal("off")
    .optional()
    .describe(
      "off: a host name cannot lead the check to a loopback address. Set for a caller without the right `checks`.",
    ),
  url: webUrl
    .optional()
    .describe(
      "Required for an `http` check: an http or https URL, or a path at `host` and `port`. Its query is never returned; `?******` keeps the stored one. User and password become one of the `headers`.",
    ),
  ...HTTP_CHECK_FIELDS,
  body: text(LIMITS.checkBodyCharsMax)
    .optional()
    .describe("Request body of an `http` check; never returned. `******` keeps the stored one."),
  redirects: numeric("a count", 0, 10).optional().describe("Redirects that an `http` check follows; default: 0."),
  service: sentText(255).optional().describe("Service name in a `grpc` check; default: the server as a whole."),
  script: text(1_024).optional().describe("Command of a `custom` check, which requires it."),
  result: z
    .literal("exit-code")
    .optional()
    .describe("The exit code of a `custom` check decides instead of its output: 0 is passing, 1 a warning."),
  ttlMs: numeric("milliseconds", LIMITS.checkIntervalMsMin, LIMITS.checkIntervalMsMax)
    .optional()
    .describe("Milliseconds for which a report of a `ttl` instance is valid. That type requires `ttlMs` and `host`."),
};

const TIMING_FIELDS = {
  intervalMs: numeric("milliseconds", LIMITS.checkIntervalMsMin, LIMITS.checkIntervalMsMax).describe(
    "Milliseconds between two checks. Default for an instance: 2,000.",
  ),
  timeoutMs: numeric("milliseconds", 10, 60_000).describe(
    "Timeout of a check in milliseconds. Default for an instance: 2,000.",
  ),
  rise: numeric("a count", 1, 100).describe(
    "Consecutive successes until an instance is alive. Default for an instance: 1.",
  ),
  fall: numeric("a count", 1, 100).describe(
    "Consecutive failures until an instance is dead. Default for an instance: 2.",
  ),
  jitter: numeric("percent of the interval", 0, 50).describe(
    "Maximum random delay of each check, in percent of the interval; default: 10.",
  ),
};

export const CheckFieldsSchema = z.strictObject({
  id: idText.optional().describe("Identifies the check within its instance; default: its position, from 1."),
  type: typeName,
  name: text(255).optional().describe("Display name of the check."),
  notes: text(1_024).optional().describe("Description of the check, for display."),
  ...ADDRESS_FIELDS,
  ...TARGET_FIELDS,
  ...z.object(TIMING_FIELDS).partial().shape,
});

const CheckSchema = ignoringEmpty(CheckFieldsSchema).meta({
  id: "CheckDefinition",
  description: "Address and timing default to those of the instance.",
});
/** An element of `checks` as stored. */
export type CheckConfig = z.infer<typeof CheckSchema>;

export const InstanceFieldsSchema = z
  .strictObject({
    id: idText
      .optional()
      .describe(
        "Identifies the instance within its service; default: its address, as `host:port` (`host:port#2` for a duplicate), or else `instance-N`. It contains no spaces.",
      ),
    tags: z
      .array(text(LIMITS.tagCharsMax))
      .max(LIMITS.instanceTagsMax)
      .optional()
      .describe("Tags for filters, for the policy `first`, and for Prometheus."),
    meta: z
      .record(z.string().regex(/^[\w-][\w.:/-]{0,127}$/, META_NAME), text(1_024))
      .optional()
      .describe("Custom metadata by name. Up to 100 names of letters, digits, and `_ . : / -`."),
    ...ADDRESS_FIELDS,
    ...TARGET_FIELDS,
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
      .describe("Member that checks a loopback address; default: the node that receives the registration."),
    agent: z
      .string()
      .refine(isHexId, { error: "the id of an agent, 16 hexadecimal digits" })
      .optional()
      .describe("Agent that runs the checks. Set by that agent."),
    lease: z
      .union([z.string(), integer], { error: "the id of a lease" })
      .transform((id) => String(Number(id)))
      .refine((id) => Number.isSafeInteger(Number(id)) && Number(id) > 0, { error: "the id of a lease" })
      .optional()
      .describe("Lease that removes the instance when it ends."),
    installed: z
      .literal([true, "true"], { error: "true" })
      .transform(String)
      .optional()
      .describe("The instance stays listed when its lease ends. Without a lease, its state is `absent`."),
    draining: z
      .literal(true)
      .optional()
      .describe("The holder of `lease` drains the instance. Ends with a registration under another lease."),
    weight: numeric("a weight", 0, 1_000_000)
      .default("100")
      .describe("Weight for balancing; 0 is never chosen. Default: 100."),
    intervalMs: TIMING_FIELDS.intervalMs.default("2000"),
    timeoutMs: TIMING_FIELDS.timeoutMs.default("2000"),
    rise: TIMING_FIELDS.rise.default("1"),
    fall: TIMING_FIELDS.fall.default("2"),
    jitter: TIMING_FIELDS.jitter.optional(),
    forgetMs: forgetTime.describe("Milliseconds as critical after which it is removed; default: as its service."),
    checks: z
      .array(CheckSchema)
      .max(LIMITS.instanceChecksMax)
      .optional()
      .describe(
        "Checks that replace the check of the service's type. With an empty list, the status always stays as in `start`. The instance itself then has no fields of a check, except address and timing.",
      ),
    start: z
      .enum(["critical", "passing"], { error: "critical or passing" })
      .optional()
      .describe("Status before the first check result; default: critical, and passing without checks."),
    inUse: z.boolean().optional().describe("Set by checks and modes; ignored in a registration."),
    state: z
      .unknown()
      .transform(() => undefined)
      .optional()
      .meta({ type: "string", description: "State in replies; ignored in a registration." }),
    lastResort: z
      .literal(true, { error: "no value here: set lastResort on the service" })
      .transform(() => undefined)
      .optional()
      .meta({
        type: "boolean",
        description:
          "The instance does not pass, and is used only if no other instance is available; ignored in a registration.",
      }),
    since: z
      .unknown()
      .transform(() => undefined)
      .optional()
      .meta({ type: "string", description: "Time of the last status change; ignored in a registration." }),
  })
  .transform(({ inUse: _inUse, state: _state, lastResort: _lastResort, since: _since, ...instance }) =>
    withAddress(instance),
  );

/** An instance of a service as stored, with numbers as text. */
export const InstanceSpecSchema = ignoringEmpty(InstanceFieldsSchema).meta({ id: "InstanceDefinition" });
export type InstanceSpec = z.infer<typeof InstanceSpecSchema>;
