import * as z from "zod";
import { NO_REVISION } from "../base/ids.ts";

const ALLOWED = `a revision from a read, or ${NO_REVISION}`;

/** The condition of a write of an instance or a role, as a field of that record. */
export const revision = z
  .string({ error: ALLOWED })
  .regex(/^(?:[\da-f]{20}|none)$/, { error: ALLOWED })
  .describe(
    "From a read with `revisions`. A write that has it fails if the record has been changed or removed since. With `none`, it fails if the record exists.",
  );

const OF_A_SERVICE = "the revision from a read of a service";

/** The condition of a write of a service. Each of its instances can have a condition of its own. */
export const serviceRevision = z
  .string({ error: OF_A_SERVICE })
  .regex(/^[\da-f]{40}$/, { error: OF_A_SERVICE })
  .describe(
    "From a read with `revisions`. A write that has it fails if it would undo a later change of the settings, or remove an instance although the list of instances has changed since.",
  );
