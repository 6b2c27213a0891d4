// Reads the log of an installed service from the journal of systemd.

import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { promisify } from "node:util";
import { documentOf } from "../../ssh/ssh.ts";
import { refused } from "../../terminal/failure.ts";
import { versionOfIdentifier } from "../run/journal-sinks.ts";
import type { InstalledUnit } from "../units/installed-units.ts";

export interface LogQuery {
  readonly service: string;
  readonly follow?: boolean | undefined;
  /** How many of the last lines to show. Undefined for all. */
  readonly lines?: number | undefined;
  /** In milliseconds since 1970. */
  readonly since?: number | undefined;
  readonly process?: readonly string[] | undefined;
  /** The name of a release, or a version such as `#12`. */
  readonly release?: string | undefined;
}

/** One line, as `dister logs --json` prints it. Its texts come from the program, so escape them for output. */
export interface LogLine {
  /** ISO 8601, by the clock of its machine. */
  readonly time: string;
  readonly instance: string;
  readonly process: string;
  /** Both are absent from the lines of dister itself, and of systemd. */
  readonly release?: string | undefined;
  readonly version?: string | undefined;
  /** From 0 (emergency) to 7 (debug), as in syslog. */
  readonly priority: number;
  readonly message: string;
}

/** Follows the last of the earlier lines. */
export const CAUGHT_UP = { isCaughtUp: true } as const;
export type LogItem = LogLine | typeof CAUGHT_UP;

const IDENTIFIER_CHARS_MAX = 10_000;

export function canReadJournal(): Promise<boolean> {
  return promisify(execFile)("journalctl", ["--system", "--quiet", "--lines=1"]).then(
    () => true,
    () => false,
  );
}

/** Returns the earlier lines of some units, then {@link CAUGHT_UP}, and with `follow` the new lines until the signal aborts. */
export async function* readJournal(
  units: readonly InstalledUnit[],
  { follow, lines, since, release }: LogQuery,
  signal: AbortSignal,
): AsyncGenerator<LogItem> {
  const startMs = Date.now();
  const selection = ["--output=json", "--all", ...units.map(({ unit }) => `--unit=${unit}.service`)];
  const isWanted = (identifier: unknown): boolean =>
    release === undefined || Object.values(versionOfIdentifier(identifier)).includes(release);
  const identifiers: string[] = [];
  if (release !== undefined)
    for await (const one of journalctl(["--field=SYSLOG_IDENTIFIER"], signal)) if (isWanted(one)) identifiers.push(one);

  // Any user can add identifiers to the journal, and so make their list too long for a command line.
  const isListed = identifiers.join().length <= IDENTIFIER_CHARS_MAX;
  // The versions of journalctl disagree about the meaning of both limits together.
  const limit =
    since === undefined ? `--lines=${(isListed ? lines : undefined) ?? "all"}` : `--since=@${since / 1_000}`;
  const earlier = [...selection, limit, ...(isListed ? identifiers.map((one) => `--identifier=${one}`) : [])];
  const hasEarlier = lines !== 0 && (release === undefined || identifiers.length > 0);
  let position = `--since=@${startMs / 1_000}`;
  for await (const json of hasEarlier ? journalctl(earlier, signal) : []) {
    const entry = documentOf(json) ?? {};
    position = `--after-cursor=${String(entry["__CURSOR"])}`;
    if (isWanted(entry["SYSLOG_IDENTIFIER"])) yield lineOf(entry, units);
  }
  yield CAUGHT_UP;
  for await (const json of follow ? journalctl([...selection, "--follow", "--no-tail", position], signal) : []) {
    const entry = documentOf(json) ?? {};
    if (isWanted(entry["SYSLOG_IDENTIFIER"])) yield lineOf(entry, units);
  }
}

/** A program can set any field that does not start with an underscore, and can give it several values, or bytes. */
function lineOf(entry: Record<string, unknown>, units: readonly InstalledUnit[]): LogLine {
  const unitNamed = (name: unknown) => units.find(({ unit }) => `${unit}.service` === name);
  const { instance, process } = unitNamed(entry["_SYSTEMD_UNIT"]) ?? unitNamed(entry["UNIT"]) ?? units[0]!;
  return {
    time: new Date(Number(entry["__REALTIME_TIMESTAMP"] ?? 0) / 1_000).toISOString(),
    instance,
    process,
    ...versionOfIdentifier(entry["SYSLOG_IDENTIFIER"]),
    priority: Number(/^[0-7]$/.exec(textOf(entry["PRIORITY"]))?.[0] ?? 6),
    message: textOf(entry["MESSAGE"]),
  };
}

function textOf(field: unknown): string {
  if (!Array.isArray(field)) return typeof field === "string" ? field : "";
  return field.every(Number.isInteger) ? Buffer.from(field).toString() : field.map(textOf).join(" ");
}

async function* journalctl(args: readonly string[], signal: AbortSignal): AsyncGenerator<string> {
  const child = spawn("journalctl", ["--quiet", "--no-pager", ...args], { signal, stdio: ["ignore", "pipe", "pipe"] });
  const ended = Promise.all([once(child, "close"), text(child.stderr)]).then(
    ([[code, killer], errors]) => (code === 0 || killer === "SIGINT" ? undefined : errors.trim() || "it was killed"),
    ({ message }: Error) => message,
  );
  try {
    yield* createInterface({ input: child.stdout, signal });
    const failure = await ended;
    if (failure !== undefined && !signal.aborted) throw refused(`journalctl has failed: ${failure}`);
  } finally {
    child.kill();
  }
}
