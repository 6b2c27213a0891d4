import { write, writeSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { promisify } from "node:util";
import type { AuditRecord } from "@dister/server";
import { DisterError, LIMITS, type LogFields, type Logger } from "@dister/types";
import { ROUTES } from "@dister/types/internal";
import { type Logger as Pino, pino, stdSerializers, stdTimeFunctions } from "pino";
import { isJournalStream } from "../process/journal-stream.ts";
import { LogQueue, type Output } from "./log-queue.ts";
import { LineLimiter } from "./rate-limited-logger.ts";
import { RollingFile } from "./rolling-file.ts";

/** The log and the audit trail of the process. */
export interface OpenLogger {
  readonly logger: Logger;
  readonly audit: (record: AuditRecord) => void;
  /** Resolves when all lines are written. */
  flush(): Promise<void>;
}

/** Target, level, and fields of the log. */
export interface LoggerOptions {
  /** Directory for log files; empty for standard output. */
  readonly directory: string;
  readonly level: "debug" | "info" | "warn" | "error";
  /** Fields of every line. */
  readonly fields: LogFields;
}

const FILES = { bytesMax: 20_000_000, filesMax: 10 };
/**
 * Maximum number of audit lines in ten seconds for one kind of read, such as `POST /api/v1/certificates`, per token name. Further calls
 * are only counted.
 */
const READ_LINES_MAX = 5;
const STANDARD_OUTPUT = 1;
const STANDARD_ERROR = 2;
const LINE_FEED = 0x0a;
/** Milliseconds to wait before writing again to a full pipe. */
const RETRY_MS = 10;

const writeAsync = promisify(write);

/**
 * Opens a log and an audit trail of JSON lines on standard output or in files. A write failure and its end are reported on standard
 * error; the node continues.
 * @throws DisterError `DISTER_ERR_CONFIG` if the directory cannot be written.
 */
export async function openLogger({ directory, level, fields }: LoggerOptions): Promise<OpenLogger> {
  // Write reports through the queue, because standard error can be on the blocked disk, too.
  const errors = descriptorOutput(STANDARD_ERROR, () => {});
  const report = (text: string): void => queue.add(errors, `disterd: ${text}\n`);
  const queue = new LogQueue(report);
  process.once("exit", () => queue.flushNow());
  const standard = descriptorOutput(STANDARD_OUTPUT, report);
  const open = async (name: string): Promise<Output> =>
    directory === "" ? standard : logFiles({ directory, name }, report);
  // Refusals go to separate files. Any caller can cause them, and must not be able to push the lines of writes out of the files.
  const events = await open("disterd");
  const calls = await open("audit");
  const refusals = await open("refused");
  const isJournal = directory === "" && isJournalStream(STANDARD_OUTPUT, process.env);
  const root = pino(
    {
      level,
      base: fields,
      serializers: { error: stdSerializers.err },
      timestamp: stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
    },
    { write: (line) => queue.add(events, isJournal ? priorityOf(line) + line : line) },
  );
  const limiter = new LineLimiter(LIMITS.auditRefusalsMax);
  const readLimiter = new LineLimiter(READ_LINES_MAX);
  // Each token name has its own limits, so that no caller can hide the lines of another. Writes are never limited.
  const admit = ({ isRefused, tokenName = "", outcome, call }: AuditRecord): LogFields | null => {
    if (isRefused) return limiter.admit(`${outcome} ${tokenName}`, performance.now());
    // A certificate is a read although it takes a POST.
    const isRead = call.startsWith("GET ") || call === ROUTES["certificate.issue"].route;
    return isRead ? readLimiter.admit(`${call} ${outcome} ${tokenName}`, performance.now()) : {};
  };
  const audit = (given: AuditRecord): void => {
    const { wallMs, isRefused, ...record } = given;
    const more = admit(given);
    if (more === null) return;
    const time = new Date(wallMs).toISOString();
    const line = JSON.stringify({ level: "info", time, ...record, ...more, msg: "audit" });
    queue.add(isRefused ? refusals : calls, `${line}\n`);
  };
  return { logger: adapt(root), audit, flush: () => queue.flush() };
}

/** Returns the prefix from which the journal takes the priority of a line, and which it then removes. See sd-daemon(3). */
function priorityOf(line: string): string {
  const level = /^\{"level":"(\w+)"/.exec(line)?.[1] ?? "";
  return { fatal: "<2>", error: "<3>", warn: "<4>", debug: "<7>" }[level] ?? "";
}

/**
 * Returns an output that writes to a file descriptor. It avoids `process.stdout`, which blocks for files and terminals.
 * @param report - receives a message when writing fails, and when it works again.
 */
function descriptorOutput(descriptor: number, report: (text: string) => void): Output {
  let lostCount = 0;
  /** True if the last line in the output is incomplete. The next write then starts with a newline. */
  let isPartial = false;
  return {
    async write(lines) {
      let bytes = Buffer.from(lines);
      try {
        if (isPartial) await writeSome(descriptor, Buffer.of(LINE_FEED));
        isPartial = false;
        while (bytes.length > 0) {
          const length = await writeSome(descriptor, bytes);
          isPartial = bytes[length - 1] !== LINE_FEED;
          bytes = bytes.subarray(length);
        }
        if (lostCount > 0) report(`the log is written to standard output again, ${lostCount} lines were lost`);
        lostCount = 0;
      } catch (error) {
        if (lostCount === 0)
          report(`cannot write the log to standard output, lines are lost: ${(error as Error).message}`);
        lostCount += bytes.filter((byte) => byte === LINE_FEED).length;
      }
    },
    writeNow: (lines) => void writeSync(descriptor, lines),
  };
}

/** Writes the start of the bytes, and returns its length. Waits while a pipe is full. */
async function writeSome(descriptor: number, bytes: Buffer): Promise<number> {
  for (;;) {
    try {
      return (await writeAsync(descriptor, bytes)).bytesWritten;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EAGAIN") throw error;
      await setTimeout(RETRY_MS);
    }
  }
}

function logFiles(place: { directory: string; name: string }, report: (text: string) => void): Promise<Output> {
  return RollingFile.open({ ...place, ...FILES }, { report, nowMs: () => performance.now() }).catch((cause: Error) => {
    const allowed = `a writable directory: ${cause.message}`;
    throw new DisterError("DISTER_ERR_CONFIG", { key: "LogPath", got: place.directory, allowed }, { cause });
  });
}

function adapt(log: Pino): Logger {
  return {
    debug: (message, fields) => log.debug(fields ?? {}, message),
    info: (message, fields) => log.info(fields ?? {}, message),
    warn: (message, fields) => log.warn(fields ?? {}, message),
    error: (message, fields) => log.error(fields ?? {}, message),
  };
}
