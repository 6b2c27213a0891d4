import * as z from "zod";
import { each, only } from "../base/permission.ts";
import { operation } from "../schema/operation.ts";
import { booleanText, PageQuerySchema } from "../schema/query.ts";
import { count, listOf, pagedListOf } from "../schema/reply.ts";
import { OwnerUsageSchema } from "./quota-schemas.ts";
import { TokenNameSchema } from "./schemas.ts";

const holdings = z.object({ count, first: listOf(z.string()).describe("The first 20 names.") });

/** The operations that list how much of the state each owner uses, and remove an owner's records. */
export const OWNER_OPERATIONS = {
  "owner.list": operation({
    summary: "Returns the resources that each owner uses, starting with the owner closest to its limits",
    query: PageQuerySchema,
    reply: pagedListOf(OwnerUsageSchema),
    rights: "`observe`",
    needs: only("observe"),
  }),
  "owner.remove": operation({
    summary: "Removes all that an owner holds",
    query: z.strictObject({
      name: TokenNameSchema,
      dryRun: booleanText.describe("Only returns what the owner holds."),
    }),
    reply: z.object({
      keys: holdings,
      instances: holdings,
      locks: holdings,
      leases: count,
      kept: holdings
        .exactOptional()
        .describe("The keys and instances that another name has written last. They stay, and belong to that name."),
    }),
    rights: "`admin`",
    needs: ({ query }) => each("admin", [query.name]),
  }),
};
