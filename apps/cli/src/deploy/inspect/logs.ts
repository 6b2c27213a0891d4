// `dister logs`: prints the lines of this machine, or merges those of all hosts. No line passes through the cluster.

import { createInterface } from "node:readline";
import { integer, object, optional, parse, text, time, uncutText } from "@dister/model/shape";
import { isRoot } from "../../machine/system.ts";
import type { Session } from "../../session/session.ts";
import { documentOf, failureLine, type HostFailure, noHost, startRemote } from "../../ssh/ssh.ts";
import { repeatWithSudo } from "../../ssh/sudo.ts";
import { EXIT } from "../../terminal/exit-code.ts";
import { type Io, onEnding } from "../../terminal/io.ts";
import { warn } from "../../terminal/output.ts";
import { plainLine, printable } from "../../terminal/table.ts";
import { notInstalled, unitsOf } from "../units/installed-units.ts";
import { CAUGHT_UP, canReadJournal, type LogItem, type LogLine, type LogQuery, readJournal } from "./journal.ts";

const DEFAULT_LINES = 100;

const LINE = object<LogLine>({
  time,
  instance: text,
  process: text,
  release: optional(text),
  version: optional(text),
  priority: integer(),
  message: uncutText,
});

export async function showLogs(given: LogQuery, session: Session): Promise<number> {
  const { io } = session;
  const query = { ...given, lines: given.lines ?? (given.since === undefined ? DEFAULT_LINES : undefined) };
  const hosts = await session.hosts();
  const units = unitsOf(query.service).filter(({ process }) => query.process?.includes(process) ?? true);
  if (hosts.length === 0 && units.length === 0) throw notInstalled(query.service, session, query.process);
  if (hosts.length === 0 && !isRoot() && !(await canReadJournal()))
    return await repeatWithSudo("root", session, "Add this user to the group systemd-journal.");

  const ending = new AbortController();
  const { signal } = ending;
  using _signals = { [Symbol.dispose]: onEnding(io, () => ending.abort()) };
  // Without a terminal, sshd sends no signal when its caller has gone. It only closes the input.
  if (session.isFromSsh) process.stdin.on("end", () => ending.abort()).resume();
  const failures: HostFailure[] = [];
  const onFailure = (failure: HostFailure): void => {
    const isLast = failures.push(failure) === hosts.length;
    if (failure.exitCode !== EXIT.notFound && !isLast) warn(io, `lines are missing from ${failureLine(failure)}`);
  };
  const sources = hosts.map((host) => readHost(host, query, { io, signal, onFailure }));
  let lineCount = 0;
  const print = (item: LogItem): void => {
    if (!("isCaughtUp" in item)) lineCount++;
    printItem(item, session);
  };
  try {
    await mergeLogs(hosts.length > 0 ? sources : [readJournal(units, query, signal)], query.lines, print);
  } finally {
    ending.abort();
    if (session.isFromSsh) process.stdin.destroy();
  }
  if (failures.length > 0 && failures.length === hosts.length) throw noHost(failures);
  if (lineCount === 0 && query.release !== undefined && !session.json)
    warn(io, printable(`no line is from the release ${query.release}. "dister history" lists the releases`));
  return failures.every(({ exitCode }) => exitCode === EXIT.notFound) ? EXIT.done : EXIT.unreachable;
}

/**
 * Prints the earlier lines of all sources in the order of their times, then {@link CAUGHT_UP}, and then the new lines as they arrive.
 * @param lineCount - how many of the earlier lines to print; undefined for all.
 */
export async function mergeLogs(
  sources: readonly AsyncGenerator<LogItem>[],
  lineCount: number | undefined,
  print: (item: LogItem) => void,
): Promise<void> {
  const nextEarlier = async (source: AsyncGenerator<LogItem>): Promise<LogLine | undefined> => {
    const { done, value } = await source.next();
    return done || "isCaughtUp" in value ? undefined : value;
  };
  const heads = await Promise.all(sources.map(nextEarlier));
  const last: LogLine[] = [];
  while (heads.some(Boolean)) {
    const line = heads.reduce((best, one) => (best === undefined || (one && one.time < best.time) ? one : best))!;
    if (lineCount === undefined) print(line);
    else if (last.push(line) > 2 * lineCount) last.splice(0, last.length - lineCount);
    const at = heads.indexOf(line);
    heads[at] = await nextEarlier(sources[at]!);
  }
  for (const line of last.slice(Math.max(0, last.length - (lineCount ?? 0)))) print(line);
  print(CAUGHT_UP);
  await Promise.all(
    sources.map(async (source) => {
      for await (const item of source) print(item);
    }),
  );
}

async function* readHost(
  host: string,
  { service, follow, lines, since, process, release }: LogQuery,
  { io, signal, onFailure }: { io: Io; signal: AbortSignal; onFailure: (failure: HostFailure) => void },
): AsyncGenerator<LogItem> {
  const values = { lines, since: since === undefined ? undefined : new Date(since).toISOString(), process, release };
  const options = Object.entries(values).flatMap(([name, value]) =>
    value === undefined ? [] : `--${name}=${String(value)}`,
  );
  const remote = startRemote(host, ["--json", "logs", ...options, ...(follow ? ["--follow"] : []), "--", service], io);
  signal.addEventListener("abort", () => remote.stop());
  let message: unknown;
  for await (const json of createInterface({ input: remote.stdout })) {
    const line = parse(LINE, json);
    if (json.startsWith("{")) remote.allowAnyTime();
    if (line !== undefined) yield line;
    else if (json === JSON.stringify(CAUGHT_UP)) yield CAUGHT_UP;
    else message = documentOf(json)?.["message"];
  }
  const { exitCode, error } = await remote.ended;
  if (exitCode !== EXIT.done && !signal.aborted)
    onFailure({ host, exitCode, error: typeof message === "string" ? message : error });
}

function printItem(item: LogItem, { io, json, isFromSsh }: Session): void {
  const isLine = !("isCaughtUp" in item);
  if (json && (isLine || isFromSsh)) io.stdout.write(`${printable(JSON.stringify(item))}\n`);
  else if (isLine) io.stdout.write(`${lineText(item)}\n`);
}

export function lineText({ time: at, instance, process, release, version, message }: LogLine): string {
  const date = new Date(at);
  const local = new Date(date.getTime() - 60_000 * date.getTimezoneOffset())
    .toISOString()
    .slice(0, 19)
    .replace("T", " ");
  const words = [local, instance, process, release ?? version, plainLine(message)];
  return printable(words.filter((word) => word !== undefined).join(" "));
}
