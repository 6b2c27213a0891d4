import * as z from "zod";
import { HOST_NAME, parseUrl, urlAddress } from "../addresses/host-and-port.ts";
import { LIMITS } from "../base/limits.ts";
import { CHECK_TYPE_NAMES } from "./check-types.ts";
import { boolean, hostName, idText, integer, port, text } from "./field-schemas.ts";
import { URL_CHARS_MAX, withLoginAsHeader } from "./http-check.ts";
import { HTTP_CHECK_FIELDS } from "./http-check-schema.ts";

/**
 * A schema for text that a check sends to its target. It refuses control characters, because a line break could inject another
 * command.
 */
const sentText = (max: number) => text(max).regex(/^\P{Cc}*$/u, { error: "text without control characters" });

export const CheckTypeSchema = z.enum(CHECK_TYPE_NAMES);

/** Whether a check can request a URL. */
export function isCheckUrl(value: string): boolean {
  const url = value.length <= URL_CHARS_MAX ? parseUrl(value) : null;
  if (url === null || url.hostname.length > 255 || url.port === "0") return false;
  if (!HOST_NAME.test(urlAddress(value)!.host)) return false;
  return (url.protocol === "http:" || url.protocol === "https:") && url.username === "" && url.password === "";
}

const webUrl = z
  .string()
  .max(URL_CHARS_MAX)
  .regex(/^\P{Cc}*$/u, { error: "a URL without control characters" })
  .refine((value) => /^\/(?!\/)/.test(value) || isCheckUrl(value), {
    error:
      "a path, or an http or https URL with a host of at most 255 characters, and an international name in Punycode",
  });

export const CHECK_FIELDS = {
  id: idText.optional().describe("Identifies the check within its instance; default: its position, from 1."),
  type: CheckTypeSchema,
  name: text(255).optional().describe("Display name of the check."),
  notes: text(1_024).optional().describe("Description of the check, for display."),
  host: hostName
    .optional()
    .describe(
      "Host that the check connects to; default: that of the instance. The types `tcp`, `mysql`, `pgsql`, `redis`, and `grpc` require a host and a port.",
    ),
  port: port.optional().describe("Port that the check connects to; default: that of the instance."),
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
    .union([z.boolean(), hostName], { error: "true, false, or the name in the certificate" })
    .optional()
    .describe(
      "true: the check uses TLS. A name: also expects this name in the certificate instead of `host`. For `tcp`, `mysql`, `pgsql`, `redis`, and `grpc`. An `http` check with an https `url` can have a name.",
    ),
  verify: boolean
    .optional()
    .describe("false: a check with TLS accepts every certificate, so that anyone on the way can read its secrets."),
  loopback: boolean
    .optional()
    .describe(
      "false: a host name cannot lead the check to a loopback address. Set for a caller without the right `checks`.",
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
  redirects: integer("a count", 0, 10).optional().describe("Redirects that an `http` check follows; default: 0."),
  service: sentText(255).optional().describe("Service name in a `grpc` check; default: the server as a whole."),
  script: text(1_024).optional().describe("Command of a `custom` check, which requires it."),
  result: z
    .literal("exit-code")
    .optional()
    .describe("The exit code of a `custom` check decides instead of its output: 0 is passing, 1 a warning."),
  ttlMs: integer("milliseconds", LIMITS.checkIntervalMsMin, LIMITS.checkIntervalMsMax)
    .optional()
    .describe("Milliseconds for which a report of a `ttl` check is valid. That type requires `ttlMs` and a host."),
  intervalMs: integer("milliseconds", LIMITS.checkIntervalMsMin, LIMITS.checkIntervalMsMax)
    .optional()
    .describe("Milliseconds between two checks; default: 2,000."),
  timeoutMs: integer("milliseconds", 10, 60_000).optional().describe("Timeout in milliseconds; default: 2,000."),
  rise: integer("a count", 1, 100).optional().describe("Consecutive successes until the check passes; default: 1."),
  fall: integer("a count", 1, 100).optional().describe("Consecutive failures until the check is critical; default: 2."),
  jitter: integer("percent of the interval", 0, 50)
    .optional()
    .describe("Maximum random delay of each check, in percent of the interval; default: 10."),
};

const CheckFieldsSchema = z.strictObject(CHECK_FIELDS);

export const CheckSchema = z
  .preprocess<unknown, typeof CheckFieldsSchema, z.input<typeof CheckFieldsSchema>>(
    withLoginAsHeader,
    CheckFieldsSchema,
  )
  .meta({ id: "CheckDefinition" });
/** An element of `checks` as stored. */
export type CheckConfig = z.infer<typeof CheckSchema>;

/** For the option `error` of an object that contains checks: says where the fields of a check belong. */
export function pointToChecks(issue: z.core.$ZodRawIssue): string | undefined {
  if (issue.code !== "unrecognized_keys") return undefined;
  const field = [issue.keys[0]!, `${issue.keys[0]}Ms`].find((name) => Object.hasOwn(CHECK_FIELDS, name));
  if (field === undefined) return undefined;
  return `a known field. ${field} belongs to a check of an instance, as in "checks": [{"type": "http", "url": "/health"}]`;
}
