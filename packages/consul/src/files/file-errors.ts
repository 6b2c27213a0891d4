import { DisterError, isDisterError } from "@dister/types";

/** Runs `read`, and adds the path in the file to an error that does not name it. */
export function at<T>(path: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (path === "" || !isDisterError(error) || String(error.details["field"]).startsWith(`${path}.`)) throw error;
    throw new DisterError(error.code, {}, { message: `${path}: ${error.message}` });
  }
}

export function invalid(field: string, got: string, allowed: string): DisterError {
  return new DisterError("DISTER_ERR_INVALID", { field, got: JSON.stringify(got), allowed });
}
