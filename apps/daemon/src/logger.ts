import { DisterError, type LogFields, type Logger } from "@dister/types";
import { destination, type Logger as Pino, pino, stdSerializers, stdTimeFunctions } from "pino";
import { RollingFile } from "./rolling-file.ts";

/** A logger; `close` writes the last lines to disk. */
export interface OpenLogger {
  readonly logger: Logger;
  close(): void;
}

/** Target, level, and fields of the log. */
export interface LoggerOptions {
  /** Folder for log files; empty for standard output. */
  readonly folder: string;
  readonly level: "debug" | "info" | "warn" | "error";
  /** Fields of every line. */
  readonly fields: LogFields;
  /** Size of one file in bytes, and number of retained files; default: 20 MB and 10. */
  readonly bytesMax?: number;
  readonly filesMax?: number;
}

type OutputOptions = Pick<LoggerOptions, "folder" | "bytesMax" | "filesMax">;

/** Buffer for a slow reader of standard output, in bytes. Lines beyond it are lost, so that the node does not block. */
const BUFFER_BYTES_MAX = 1024 * 1024;

export interface Output {
  write(line: string): void;
  close(): void;
}

/**
 * Opens a log of JSON lines on standard output or in files. A write failure is reported once on standard error; the node
 * continues.
 * @throws DisterError `DISTER_ERR_CONFIG` if the folder cannot be written.
 */
export function openLogger(options: LoggerOptions): OpenLogger {
  const output = openOutput("disterd", options);
  const root = pino(
    {
      level: options.level,
      base: options.fields,
      serializers: { error: stdSerializers.err },
      timestamp: stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
    },
    output,
  );
  return { logger: adapt(root), close: () => output.close() };
}

/**
 * Opens files with this name, or standard output without a folder.
 * @throws DisterError `DISTER_ERR_CONFIG` if the folder cannot be written.
 */
export function openOutput(name: string, options: OutputOptions): Output {
  return options.folder === "" ? standardOutput() : logFiles(name, options);
}

function report(text: string): void {
  process.stderr.write(`disterd: ${text}\n`);
}

function standardOutput(): Output {
  const stream = destination({ dest: 1, sync: true, maxLength: BUFFER_BYTES_MAX });
  let isReported = false;
  stream.on("error", (error: Error) => {
    if (!isReported) report(`cannot write the log to standard output, lines are lost: ${error.message}`);
    isReported = true;
  });
  return { write: (line) => void stream.write(line), close: () => {} };
}

function logFiles(name: string, { folder, bytesMax = 20_000_000, filesMax = 10 }: OutputOptions): Output {
  try {
    return new RollingFile({ folder, name, bytesMax, filesMax }, { report, nowMs: () => performance.now() });
  } catch (cause) {
    const allowed = `a writable folder: ${(cause as Error).message}`;
    throw new DisterError("DISTER_ERR_CONFIG", { key: "LogPath", got: folder, allowed }, { cause });
  }
}

function adapt(log: Pino): Logger {
  return {
    debug: (message, fields) => log.debug(fields ?? {}, message),
    info: (message, fields) => log.info(fields ?? {}, message),
    warn: (message, fields) => log.warn(fields ?? {}, message),
    error: (message, fields) => log.error(fields ?? {}, message),
    child: (fields) => adapt(log.child(fields)),
  };
}
