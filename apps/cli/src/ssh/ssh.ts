// Runs dister on another machine, through the `ssh` of this system. The user's configuration, keys, and known hosts apply.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import type { Readable, Writable } from "node:stream";
import { text } from "node:stream/consumers";
import { durationText, shellQuoted } from "@dister/model/text";
import { codeOfSignal } from "@dister/supervisor/internal/processes";
import { withoutCredentials } from "../terminal/credentials.ts";
import { EXIT } from "../terminal/exit-code.ts";
import { CommandError } from "../terminal/failure.ts";
import { type Io, PASSED_SIGNALS } from "../terminal/io.ts";
import { printable } from "../terminal/table.ts";

/** The option with which dister is started on a host. It then uses no further host, and may use sudo. */
export const FROM_SSH = "--from-ssh";
/** A dead host is given up within 10 s, and one that dies later within 15 s. */
const LIMITS = ["ConnectTimeout=10", "ServerAliveInterval=5", "ServerAliveCountMax=3"];
/** Whoever controls the SSH user could use a forwarded agent, display, or port. */
const NO_FORWARDING = ["ForwardAgent=no", "ForwardX11=no", "ClearAllForwardings=yes"];
/**
 * Overrides the settings for interactive logins that would replace our command, or take away its input or output. OpenSSH before
 * 8.7 lacks the last three. `IgnoreUnknown` covers all options, because it replaces the user's own list.
 */
const OWN_COMMAND = [
  "IgnoreUnknown=*",
  "RemoteCommand=none",
  "PermitLocalCommand=no",
  "SessionType=default",
  "ForkAfterAuthentication=no",
  "StdinNull=no",
];
/** A host that accepts the login, and then hangs, is given up after this time without a pulse. A slow host is awaited. */
const ANSWER_MS = 20_000;
const SILENCE = { exitCode: EXIT.unreachable, error: `it has not answered within ${durationText(ANSWER_MS)}` };
/** Without a terminal, dister on a host writes this to its standard error every second, and the caller removes it. */
const PULSE = 0;
const PULSE_MS = 1_000;
const NO_SUCH_COMMAND = 127;
const ERROR_CHARS_MAX = 2_000;

/** A dister on a host whose input and output this process handles. */
export interface Remote {
  readonly stdin: Writable;
  readonly stdout: Readable;
  /** Resolves with its exit code, and with the last of its errors or those of `ssh`. Never rejects. */
  readonly ended: Promise<{ readonly exitCode: number; readonly error: string }>;
  /** Ends the time limit for its pulse. A stream needs that, because output that is not read holds up the pulse too. */
  allowAnyTime(): void;
  stop(): void;
}

/** A host that could not be used. */
export interface HostFailure {
  readonly host: string;
  readonly exitCode: number;
  readonly error: string;
}

export function startRemote(
  host: string,
  args: readonly string[],
  { env, stderr }: Pick<Io, "env" | "stderr">,
): Remote {
  const child = spawn("ssh", sshArguments(host, args, false), { env: withoutCredentials(env) });
  child.stdin.on("error", () => {});
  let errors = "";
  let isSilent = false;
  const silence = setTimeout(() => {
    isSilent = true;
    child.kill();
  }, ANSWER_MS);
  const notice = setTimeout(() => {
    if (!isSilent)
      stderr.write(`still waiting for ${host}. To go on without it, name the other hosts with --ssh
`);
  }, ANSWER_MS + PULSE_MS);
  child.stderr.setEncoding("utf8").on("data", (part: string) => {
    silence.refresh();
    errors = (errors + part.replaceAll(String.fromCharCode(PULSE), "")).slice(-ERROR_CHARS_MAX);
  });
  const allowAnyTime = (): void => {
    clearTimeout(silence);
    clearTimeout(notice);
  };
  const ended = exitCodeOf(child)
    .finally(allowAnyTime)
    .then(
      (exitCode) => (isSilent ? SILENCE : { exitCode, error: errorText(exitCode, errors) }),
      ({ message }: Error) => ({ exitCode: EXIT.unreachable, error: `cannot start ssh on this machine: ${message}` }),
    );
  return {
    stdin: child.stdin,
    stdout: child.stdout,
    ended,
    allowAnyTime,
    stop: () => void child.kill(),
  };
}

/** Runs dister with `--json` on a host. Returns the document that it has printed, or else why there is none. */
export async function askRemote<Data>(
  host: string,
  args: readonly string[],
  io: Pick<Io, "env" | "stderr">,
): Promise<HostFailure & { readonly data?: Data | undefined; readonly code?: unknown }> {
  const remote = startRemote(host, ["--json", ...args], io);
  remote.stdin.end();
  const [jsonLines, { exitCode, error }] = await Promise.all([text(remote.stdout), remote.ended]);
  const { data, message, code } = jsonLines.split("\n").map(documentOf).findLast(Boolean) ?? {};
  return { host, exitCode, code, data: data as Data | undefined, error: typeof message === "string" ? message : error };
}

/** Runs dister on a host with the input and output of this process, and returns its exit code. */
export async function attachRemote(host: string, args: readonly string[], io: Io): Promise<number> {
  const hasTerminal = io.stdin.isTTY === true && io.stdout.isTTY === true;
  const child = spawn("ssh", sshArguments(host, args, hasTerminal), {
    env: withoutCredentials(io.env),
    stdio: ["inherit", "inherit", hasTerminal ? "inherit" : "pipe"],
  });
  child.stderr?.on("data", (bytes: Buffer) => io.stderr.write(bytes.filter((byte) => byte !== PULSE)));
  return await awaitChild(child, io).catch(({ message }: Error) => {
    throw noHost([{ host, exitCode: EXIT.unreachable, error: `cannot start ssh on this machine: ${message}` }]);
  });
}

/** For dister on a host: shows its caller that it is alive, for as long as this process runs. */
export function startPulse(): void {
  if (!process.stderr.isTTY) setInterval(() => process.stderr.write(Uint8Array.of(PULSE)), PULSE_MS).unref();
}

/**
 * For the other end of {@link attachRemote}: sends SIGTERM to this process when its caller has gone. Without a terminal, sshd sends no
 * signal then, and the input may have ended long before. Only the pulse notices it.
 */
export function endWithCaller(): void {
  process.stderr.once("error", () => process.kill(process.pid, "SIGTERM"));
}

/** Passes signals on to a process until it ends, and returns its exit code. Rejects if it could not be started. */
export async function awaitChild(child: ChildProcess, io: Pick<Io, "onSignal">): Promise<number> {
  const endListening = io.onSignal((signal) => child.kill(signal), PASSED_SIGNALS);
  return await exitCodeOf(child).finally(endListening);
}

/** Returns the object in a line of output. The start-up files of a shell can print other lines. */
export function documentOf(line: string): Record<string, unknown> | undefined {
  try {
    return line.startsWith("{") ? (JSON.parse(line) as Record<string, unknown>) : undefined;
  } catch {
    return undefined;
  }
}

export function failureLine({ host, error }: HostFailure): string {
  return printable(`${host}: ${error}`);
}

export function noHost(failures: readonly HostFailure[]): CommandError {
  const help = "To use a node directly, without SSH, add --api.";
  const message = ["ERROR: no host could be used", ...failures.map(failureLine), help].join("\n");
  const own = [EXIT.denied, EXIT.notFound].find((code) => failures.every(({ exitCode }) => exitCode === code));
  return new CommandError("DISTER_ERR_PEER_UNREACHABLE", message, own ?? EXIT.unreachable);
}

function sshArguments(host: string, args: readonly string[], hasTerminal: boolean): string[] {
  const [, name = host, port] = /^(.*):(\d+)$/.exec(host) ?? [];
  return [
    ...(hasTerminal ? ["-t", "-o", "LogLevel=ERROR"] : ["-T"]),
    ...[...LIMITS, ...NO_FORWARDING, ...OWN_COMMAND].flatMap((option) => ["-o", option]),
    ...(port === undefined ? [] : ["-p", port]),
    "--",
    name.replace(/[[\]]/g, ""),
    ["dister", FROM_SSH, ...args].map(shellQuoted).join(" "),
  ];
}

async function exitCodeOf(child: ChildProcess): Promise<number> {
  const [code, signal] = await once(child, "close");
  return (code as number | null) ?? codeOfSignal(signal);
}

function errorText(exitCode: number, errors: string): string {
  if (exitCode === NO_SUCH_COMMAND) return "dister is not installed there, or is not in the PATH of this user";
  const lines = errors.split(/[\r\n]+/).filter((line) => line.trim() !== "");
  return lines.slice(-2).join(" ") || `ssh has ended with the code ${exitCode}`;
}
