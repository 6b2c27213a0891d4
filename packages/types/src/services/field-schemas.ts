// The schemas that the fields of services, instances, and checks share.

import * as z from "zod";
import { HOST_NAME } from "../addresses/host-and-port.ts";
import { LIMITS } from "../base/limits.ts";
import { chars } from "../schema/chars.ts";

/** Returns a schema for an integer in a range. @param what - its meaning in an error, such as `a port`. */
export function integer(what: string, min: number, max: number): z.ZodInt {
  const range = `${what} from ${min} to ${max}`;
  return z
    .int({ error: ({ input }) => (typeof input === "string" ? `${range}, as a number without quotes` : range) })
    .min(min, { error: range })
    .max(max, { error: range });
}

export const boolean = z.boolean({ error: "true or false" });

/** Text that is valid everywhere in the system: well-formed, without NUL. */
export const text = (max: number) =>
  chars(max).refine((value) => value.isWellFormed() && !value.includes("\u0000"), {
    error: "well-formed text without NUL",
  });

/** Rejects `host:port` and addresses in brackets, which would be resolved as names. */
const isHostAlone = (value: string): boolean => !/[[\]]/.test(value) && value.split(":").length !== 2;

export const hostName = text(255)
  .refine(isHostAlone, { error: "a host name or address without port; IPv6 without brackets" })
  .refine((value) => HOST_NAME.test(value), { error: "a host name or address, and an international name in Punycode" });

export const port = integer("a port", 1, 65_535);
export const weight = integer("a weight", 0, 1_000_000);
export const forgetTime = integer("milliseconds", 60_000, 31_536_000_000).optional();

export const idText = chars(LIMITS.instanceIdCharsMax)
  .regex(/^[^\s\p{Cc}]+$/u, { error: "text without spaces and control characters" })
  .refine((value) => value.isWellFormed(), { error: "well-formed text" });

const NAME_RULE = { error: "a name of letters, digits, and _ . : / -, not starting with . : /" };

/** Returns a schema for values by name, such as the `meta` of an instance. */
export function valuesByName<Value extends z.ZodType>(value: Value) {
  const record = z.record(z.string().regex(/^[\w-][\w.:/-]{0,127}$/, NAME_RULE), value);
  // The record itself would silently drop the name `__proto__`, and would validate any number of names.
  return z.preprocess<unknown, typeof record, z.input<typeof record>>((given, context) => {
    const names = typeof given === "object" && given !== null ? Object.keys(given) : [];
    if (names.includes("__proto__"))
      context.addIssue({ code: "custom", path: ["__proto__"], message: NAME_RULE.error });
    else if (names.length > LIMITS.instanceMetaMax) context.addIssue(`at most ${LIMITS.instanceMetaMax} names`);
    return given;
  }, record);
}

export const meta = valuesByName(text(1_024));
