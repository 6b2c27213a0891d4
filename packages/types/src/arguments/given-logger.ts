import type { LogFields, Logger } from "../contracts/logger.ts";

/** Every logger of pino has this property. */
const PINO = Symbol.for("pino.serializers");

type Pino = Record<keyof Logger, (fields: LogFields, message: string) => void>;

function isPino(logger: Logger): logger is Logger & Pino {
  return PINO in logger;
}

/** The default of the libraries. Many failures, such as a refused handshake, have no call that they could reject. */
const STANDARD_ERROR: Logger = {
  debug: () => {},
  info: () => {},
  // biome-ignore-start lint/suspicious/noConsole: this is the logger.
  warn: (message, fields) => console.warn(`dister: ${message}`, fields),
  error: (message, fields) => console.error(`dister: ${message}`, fields),
  // biome-ignore-end lint/suspicious/noConsole: this is the logger.
};

/**
 * Wraps the logger of a user. pino gets the fields first and an error as `err`, as it expects. An exception of the logger becomes a
 * warning of the process, so that it cannot interrupt the work that is being logged.
 */
export function guardedLogger(given: Logger = STANDARD_ERROR): Logger {
  const at =
    (level: keyof Logger) =>
    (message: string, fields: LogFields = {}): void => {
      try {
        if (!isPino(given)) return given[level](message, fields);
        const { error: err, ...others } = fields;
        given[level]({ ...others, err }, message);
      } catch (error) {
        process.emitWarning(`the logger has failed to log "${message}": ${String(error)}`, "DisterWarning");
      }
    };
  return { debug: at("debug"), info: at("info"), warn: at("warn"), error: at("error") };
}
