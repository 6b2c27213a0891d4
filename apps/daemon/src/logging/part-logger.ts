import type { LogFields, Logger } from "@dister/types";

/** Returns a logger that names a part of the node, such as `store`, in every line. */
export function partLogger(logger: Logger, part: string): Logger {
  const at = (level: keyof Logger) => (message: string, fields?: LogFields) =>
    logger[level](message, { part, ...fields });
  return { debug: at("debug"), info: at("info"), warn: at("warn"), error: at("error") };
}
