import * as z from "zod";
import { each, only } from "../base/permission.ts";
import { jsonBody, operation, SMALL_BODY } from "../schema/operation.ts";
import { booleanText, PageQuerySchema } from "../schema/query.ts";
import { count, listOf, pagedListOf, WrittenSchema } from "../schema/reply.ts";
import { revision } from "../schema/revision.ts";
import { OwnerUsageSchema, QuotaSchema } from "./quota-schemas.ts";
import type { AuditView } from "./records.ts";
import { NewTokenSchema, parseRole, RoleNamesSchema, RoleSchema, RuleSchema, TokenIdsSchema } from "./schemas.ts";

const name = z.string();
const rules = listOf(RuleSchema);
const quota = QuotaSchema.exactOptional();
const invitation = z.object({ name: name.optional(), services: listOf(name), reusable: z.boolean() }).exactOptional();
const TokenViewSchema = z
  .object({
    id: name,
    name,
    rules,
    roles: listOf(name),
    expires: name.nullable(),
    quota,
    invitation,
  })
  .meta({ id: "Token" });
const CreatedTokenSchema = TokenViewSchema.extend({
  secret: z.string().describe("The token itself; only in this reply."),
}).meta({ id: "CreatedToken" });
const AuditViewSchema: z.ZodType<AuditView> = z
  .object({
    time: z.string(),
    token: name.nullable(),
    address: z.string(),
    call: z.string(),
    names: listOf(name),
    omitted: count.describe("Number of names that were left out of `names`."),
    count: count.exactOptional().describe("Number of equal calls in a row, if there were several."),
    grants: z
      .object({ rules, roles: listOf(name).exactOptional(), quota })
      .exactOptional()
      .describe("What the new token or the role grants."),
    outcome: z.string().describe("`ok`, or the code of the error."),
  })
  .meta({ id: "AuditRecord" });

// The names are passed only so that they appear in the audit trail: the right `admin` cannot be limited to a prefix.
const administersOne = ({ body }: { body: { name: string } }) => each("admin", [body.name]);

/** Tokens, roles, and the audit trail. */
export const ACCESS_OPERATIONS = {
  "token.bootstrap": operation({
    summary: "Creates the first token and turns access control on",
    reply: CreatedTokenSchema,
    // No token is needed, but the call works only once, and only on the loopback interface of a member.
    rights: "none; the call needs no token",
    needs: "public",
  }),
  "token.forServer": operation({
    summary:
      "Creates a token with all rights for root on the server whose node token the caller has, in place of an earlier one",
    reply: CreatedTokenSchema,
    rights: "the token that a server got from `dister join`",
    needs: () => [],
  }),
  "token.create": operation({
    summary: "Creates a token",
    body: jsonBody(NewTokenSchema),
    reply: CreatedTokenSchema,
    rights: "`admin`",
    needs: administersOne,
  }),
  "token.list": operation({
    summary: "Returns a page of tokens",
    query: PageQuerySchema,
    reply: pagedListOf(TokenViewSchema),
    rights: "`admin`",
    needs: only("admin"),
  }),
  "token.self": operation({
    summary: "Returns the rules of the caller, and what it uses of its quota",
    reply: z.object({
      id: name.nullable(),
      name,
      rules: rules.describe(
        "The rules, including those of the token's roles. Here, a name has no `*`, and is a prefix unless `exactRules` lists the rule.",
      ),
      exactRules: rules.exactOptional().describe("Those of `rules` that are for exactly one name, if there are any."),
      usage: OwnerUsageSchema,
      memberHost: z.string().describe("Address of a member, as the others reach it; 127.0.0.1 if all use loopback."),
    }),
    rights: "any token",
    needs: () => [],
  }),
  "token.revoke": operation({
    summary: "Revokes a token",
    query: TokenIdsSchema,
    reply: WrittenSchema,
    rights: "`admin`",
    needs: ({ query }) => each("admin", query.id),
  }),
  "role.list": operation({
    summary: "Returns a page of roles",
    query: PageQuerySchema.extend({ revisions: booleanText.describe("Adds the `revision` of each role.") }),
    reply: pagedListOf(z.object({ name, rules, quota, revision: revision.exactOptional() }).meta({ id: "Role" })),
    rights: "`admin`",
    needs: only("admin"),
  }),
  "role.set": operation({
    summary: "Creates or replaces a role",
    query: z.strictObject({ name }),
    body: { schema: RoleSchema, limits: SMALL_BODY, parse: parseRole },
    reply: WrittenSchema,
    rights: "`admin`",
    needs: administersOne,
  }),
  "role.delete": operation({
    summary: "Removes a role",
    query: RoleNamesSchema,
    reply: WrittenSchema,
    rights: "`admin`",
    needs: ({ query }) => each("admin", query.name),
  }),
  "audit.list": operation({
    summary: "Returns the newest audit records of this node",
    query: PageQuerySchema,
    reply: pagedListOf(AuditViewSchema),
    rights: "`admin`",
    needs: only("admin"),
  }),
};
