import { meta } from "../services/field-schemas.ts";
import { isZoneName, ZONE_NAME_RULE } from "./zone-name.ts";

/** The metadata that a node gives its own machine. */
export const MachineMetaSchema = meta.refine(({ zone }) => zone === undefined || isZoneName(zone), {
  path: ["zone"],
  error: ZONE_NAME_RULE,
});
