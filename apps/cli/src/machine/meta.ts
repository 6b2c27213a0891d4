import { isDisterError } from "@dister/types";
import { MachineMetaSchema, parseOrThrow } from "@dister/types/internal/schemas";
import { setupError } from "./setup-error.ts";

/** Refuses metadata with which the node would not start. */
export function assertMeta(meta: unknown = {}): void {
  try {
    parseOrThrow(MachineMetaSchema, meta, "--meta");
  } catch (error) {
    throw isDisterError(error) ? setupError(`${error.message}; nothing was changed`) : error;
  }
}
