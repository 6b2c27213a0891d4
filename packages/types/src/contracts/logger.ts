/** Fields of a log line; never secrets or values of keys. */
export type LogFields = Readonly<Record<string, unknown>>;

/**
 * Destination of log lines. One line per relevant event: the message is a fixed text, variable data is in the fields.
 * `console` and the loggers of pino can be passed as they are. A method must not block. If it throws, the exception becomes a
 * warning of the process.
 */
export interface Logger {
  /** Details for the search of a fault, such as each failed attempt to connect. */
  debug(message: string, fields?: LogFields): void;
  /** A normal event, such as a compaction of the log. */
  info(message: string, fields?: LogFields): void;
  /** A problem that may need an operator, such as a refused handshake. */
  warn(message: string, fields?: LogFields): void;
  /** A failure. An exception is in the field `error`, which pino gets as `err`. */
  error(message: string, fields?: LogFields): void;
}

const nothing = (): void => {};

/** A logger that discards everything. */
export const NO_LOGGER: Logger = Object.freeze({
  debug: nothing,
  info: nothing,
  warn: nothing,
  error: nothing,
});
