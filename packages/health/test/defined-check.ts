import { type Check, type CheckType, checksOf } from "@dister/types/internal";
import { InstanceSpecSchema } from "@dister/types/internal/schemas";

/** Returns a check as a node runs it, with its defaults. Like a check that 0.6.0 has stored, it may have fields of other types. */
export function definedCheck(type: CheckType, fields: object): Check {
  return checksOf(InstanceSpecSchema.parse({ checks: [{ type, ...fields }] }))[0]!;
}
