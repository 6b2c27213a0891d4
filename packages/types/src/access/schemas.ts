import * as z from "zod";
import { isHexId } from "../base/ids.ts";
import { LIMITS } from "../base/limits.ts";
import { APPLICATION_RIGHTS, PREFIX_RIGHTS, RIGHTS } from "../base/permission.ts";
import { chars } from "../schema/chars.ts";
import { withPathName } from "../schema/operation.ts";
import { parseOrThrow } from "../schema/problem.ts";
import { several } from "../schema/query.ts";
import { revision } from "../schema/revision.ts";
import { QuotaSchema } from "./quota-schemas.ts";
import { ANONYMOUS, type Rule } from "./records.ts";

const PREFIX_RULE = `(?:${PREFIX_RIGHTS.join("|")}) \\S.*`;
/** An application has the name of a service, without a colon. Names that start with `consul.` stand for Consul's nodes. */
const APPLICATION_RULE = `(?:${APPLICATION_RIGHTS.join("|")}) (?!consul\\.)[\\w.@%-]+`;
const RULE = new RegExp(`^(?:${RIGHTS.join("|")}|${PREFIX_RULE}|${APPLICATION_RULE})$`);
const TEN_YEARS_MS = 3_650 * 86_400_000;

export const RuleSchema = chars(LIMITS.keyBytesMax)
  .regex(RULE, {
    error: `one of ${RIGHTS.join(", ")}; the first five optionally with a space and a name, which is a prefix if it ends in * / . : - or _; or run or deploy with a space and the name of an application, which has no colon`,
  })
  .refine((rule) => rule.isWellFormed() && !rule.endsWith("**"), {
    error: "a name of well-formed text, with at most one * at its end",
  })
  .transform((rule) => rule as Rule);

/** Matches a name that contains a further rule. A word without a colon can also be the start of a key, such as `admin`. */
const FURTHER_RULE = new RegExp(
  `(?:^(?=\\w+:)|[\\s,;])(?:(?:${RIGHTS.join("|")})(?:$|[\\s,;])|(?:${APPLICATION_RIGHTS.join("|")}) \\S)`,
);

/** A rule that a caller writes. A stored rule can be several rules that were joined by mistake. */
const NewRuleSchema = RuleSchema.refine(
  (rule) => {
    const name = rule.replace(/^\S+ ?/, "");
    // Only the name of a key can contain a space or a comma.
    return !FURTHER_RULE.test(name) && (rule.startsWith("kv:") || !/[\s,;]/.test(name));
  },
  { error: "one rule with at most one name. Give each rule as its own line, argument, or item of the list" },
);

export const TokenNameSchema = chars(LIMITS.nameCharsMax).regex(/^[\w.:@-]+$/, {
  error: "letters, digits and _ . : @ -",
});
const name = TokenNameSchema;
const list = <T extends z.ZodType>(one: T) => z.array(one).max(LIMITS.rulesMax);

export const NewTokenSchema = z
  .strictObject({
    name: name
      .refine((text) => text !== ANONYMOUS, { error: "another name" })
      .describe("Who uses the token. Tokens with the same name are one owner, with the same leases and quota."),
    rules: list(NewRuleSchema).default([]),
    roles: list(name).default([]),
    quota: QuotaSchema.exactOptional(),
    ttlMs: z.int().min(1_000).max(TEN_YEARS_MS).optional().describe("Milliseconds until it expires; default: never."),
  })
  // A token with only a quota raises that of its name.
  .refine(({ rules, roles, quota = {} }) => rules.length + roles.length + Object.keys(quota).length > 0, {
    path: ["rules"],
    error: "a rule, or a role",
  });

/** An error does not quote the input, because a user may have sent the secret instead of the id. */
export const TokenIdsSchema = z
  .strictObject({ id: several(z.string().describe("Id of the token."), LIMITS.rulesMax) })
  .refine(({ id }) => id.every(isHexId), { error: "ids of tokens, 16 hexadecimal digits each" });

export const RoleSchema = z.strictObject({
  name: name.optional().describe("The same as in the path."),
  rules: list(NewRuleSchema),
  quota: QuotaSchema.exactOptional(),
  revision: revision.exactOptional(),
});

const NamedRoleSchema = RoleSchema.extend({ name }).refine(
  (role) => role.name !== ANONYMOUS || !role.rules.includes("admin"),
  {
    path: ["rules"],
    error: `rules without admin for the role ${ANONYMOUS}`,
  },
);

export function parseRole(body: unknown, { name }: { readonly name: string }): z.output<typeof NamedRoleSchema> {
  return parseOrThrow(NamedRoleSchema, withPathName(body, "name", name), "body");
}

export const RoleNamesSchema = z.strictObject({ name: several(name, LIMITS.rulesMax) });
