import { type Check, type CheckType, checksOf } from "@dister/types/internal";
import { ServiceSpecSchema } from "@dister/types/internal/schemas";

/** Returns a check as a node gets it from a registration: validated, and with its defaults. */
export function definedCheck(type: CheckType, fields: object): Check {
  const { instances } = ServiceSpecSchema.parse({ name: "s", instances: [{ checks: [{ type, ...fields }] }] });
  return checksOf(instances[0]!)[0]!;
}
