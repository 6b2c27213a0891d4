import { DisterError, isDisterError } from "@dister/types";

/**
 * Returns a handler of errors that repeats a request without a field, if a node of 0.6.0 has refused that field. Such a node has
 * written nothing.
 */
export function withoutField<T>(name: string, repeat: () => Promise<T>): (error: unknown) => Promise<T> {
  return (error) => {
    const field = isDisterError(error, "DISTER_ERR_INVALID") ? String(error.details["field"]) : "";
    // For example, `0.instances.0.revision (service "web")`.
    const [path] = field.split(" ", 1);
    return path!.split(".").at(-1) === name ? repeat() : Promise.reject(error);
  };
}

/** Returns a handler of errors for an operation that 0.6.0 does not have. It tells what to do if the node does not know it. */
export function needingUpgrade(what: string): (error: unknown) => never {
  return (error) => {
    if (!isDisterError(error, "DISTER_ERR_ROUTE")) throw error;
    const message = `the node or its server is too old for ${what}; upgrade all nodes, then run \`dister upgrade finish\``;
    throw new DisterError(error.code, error.details, { message, cause: error });
  };
}
