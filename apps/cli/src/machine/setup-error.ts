import { DisterError } from "@dister/types";

export function setupError(message: string): DisterError {
  return new DisterError("DISTER_ERR_CONFIG", {}, { message });
}
