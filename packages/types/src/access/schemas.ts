import * as z from "zod";
import { isHexId } from "../base/ids.ts";
import { LIMITS } from "../base/limits.ts";
import { APPLICATION_RIGHTS, PREFIX_RIGHTS, RIGHTS } from "../base/permission.ts";
import { chars } from "../schema/chars.ts";
import { QuotaSchema } from "./quota-schemas.ts";
import { ANONYMOUS, type Rule } from "./records.ts";

const PREFIX_RULE = `(?:${PREFIX_RIGHTS.join("|")}) \\S.*`;
/** An application has the name of a service, without a colon. Names that start with `consul.` stand for Consul's nodes. */
const APPLICATION_RULE = `(?:${APPLICATION_RIGHTS.join("|")}) (?!consul\\.)[\\w.@%-]+`;
const RULE = new RegExp(`^(?:${RIGHTS.join("|")}|${PREFIX_RULE}|${APPLICATION_RULE})$`);
const TEN_YEARS_MS = 3_650 * 86_400_000;

export const RuleSchema = chars(LIMITS.keyBytesMax)
  .regex(RULE, {
    error: `one of ${RIGHTS.join(", ")}; the first five optionally with a space and a prefix; or run or deploy with a space and the name of an application, which has no colon`,
  })
  .refine((rule) => rule.isWellFormed() && !rule.endsWith("*"), { error: "a prefix of well-formed text, without *" })
  .transform((rule) => rule as Rule);

export const TokenNameSchema = chars(LIMITS.nameCharsMax).regex(/^[\w.:@-]+$/, {
  error: "letters, digits and _ . : @ -",
});
const name = TokenNameSchema;
const list = <T extends z.ZodType>(one: T) => z.array(one).max(LIMITS.rulesMax);

/** Body of `POST /token`. */
export const NewTokenSchema = z
  .strictObject({
    name: name
      .refine((text) => text !== ANONYMOUS, { error: "another name" })
      .describe("Who uses the token. Tokens with the same name are one owner, with the same leases and quota."),
    rules: list(RuleSchema).default([]),
    roles: list(name).default([]),
    quota: QuotaSchema.exactOptional(),
    ttl: z.int().min(1_000).max(TEN_YEARS_MS).optional().describe("Milliseconds until it expires; default: never."),
  })
  .refine(({ rules, roles }) => rules.length + roles.length > 0, { path: ["rules"], error: "a rule, or a role" });

/** Body of `DELETE /token`. An error does not quote the input, because a user may have sent the secret instead of the id. */
export const TokenIdsSchema = list(z.string())
  .min(1)
  .refine((ids) => ids.every(isHexId), { error: "ids of tokens, 16 hexadecimal digits each" });

/** Body of `POST /role`. */
export const RoleSchema = z
  .strictObject({ name, rules: list(RuleSchema), quota: QuotaSchema.exactOptional() })
  .refine((role) => role.name !== ANONYMOUS || !role.rules.includes("admin"), {
    path: ["rules"],
    error: `rules without admin for the role ${ANONYMOUS}`,
  });

/** Body of `DELETE /role`. */
export const RoleNamesSchema = list(name).min(1);
