// The one way in which a command of root runs something as another user. Root starts a second process of dister, the helper, with
// an empty environment. The helper becomes the user, and only then starts the command. The command and its variables reach the
// helper through a socket, so they are never in the arguments or the environment of a process that has the rights of root.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, fchownSync, readdirSync, readFileSync } from "node:fs";
import { Socket } from "node:net";
import { createInterface } from "node:readline";
import type { Readable, Writable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { shellQuoted } from "@dister/model/text";
import { codeOfSignal, StartError, startTree } from "@dister/supervisor/internal/processes";
import { cliProgram } from "../own-programs.ts";
import { type Input, type Io, type Output, PASSED_SIGNALS } from "../terminal/io.ts";
import { printable } from "../terminal/table.ts";

export interface Account {
  readonly name: string;
  readonly uid: number;
  readonly gid: number;
  readonly home: string;
}

export interface UserCommand {
  readonly account: Account;
  readonly command: readonly string[];
  /** The command gets these variables, and `HOME`, `USER`, `LOGNAME`, and `PATH` unless they are among them. */
  readonly env?: Readonly<Record<string, string>>;
  /** True if the standard streams of the helper are a terminal that was made for the command. */
  readonly hasTerminal?: boolean;
}

export interface UserStreams extends Pick<Io, "stdout" | "stderr" | "outputLost"> {
  /** Default: the command has no input. */
  readonly stdin?: Input;
  /** Default: no signal is passed on. */
  readonly onSignal?: Io["onSignal"];
  /** Ends the wait, because the user can pause the helper forever. */
  readonly signal?: AbortSignal;
}

/** The only argument of the helper. */
export const HELPER_ARGUMENT = "--become-user";
/** The helper reads its command from this descriptor as one line, and stops the command when the descriptor closes. */
const CHANNEL = 3;
const DEFAULT_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
/** Milliseconds between SIGTERM and SIGKILL for the processes that the command leaves behind. */
const GRACE_MS = 5_000;
const O_CLOEXEC = 0o2_000_000;

/**
 * Runs a command as another user, and returns its exit code. This process must be root's, on Linux.
 *
 * The command has the user's ids and groups, a session of its own, and none of the variables and descriptors of this process.
 * It cannot reach root's terminal: its input and output are copied, and on a terminal its control characters are escaped.
 */
export async function runAsUser(job: UserCommand, streams: UserStreams): Promise<number> {
  const { stdin, onSignal, signal, outputLost } = streams;
  const [file, ...words] = cliProgram();
  const helper = spawn(file, [...words, HELPER_ARGUMENT], {
    env: {},
    cwd: "/",
    detached: true,
    stdio: ["pipe", "pipe", "pipe", "pipe"],
  });
  const channel = helper.stdio[CHANNEL] as Socket;
  const stop = (): void => void channel.end();
  const endListening = onSignal?.((name) => helper.kill(name), PASSED_SIGNALS);
  outputLost?.addEventListener("abort", stop);
  try {
    // A helper that has ended early reports the reason with its exit code.
    channel.on("error", () => {}).write(`${JSON.stringify(job)}\n`);
    channel.resume();
    pipeline(stdin ?? [], helper.stdin).catch(() => {});
    copyOutput(helper.stdout, streams.stdout);
    copyOutput(helper.stderr, streams.stderr);
    const [code, endingSignal] = await once(helper, "close", { signal });
    return (code as number | null) ?? codeOfSignal(endingSignal);
  } finally {
    endListening?.();
    outputLost?.removeEventListener("abort", stop);
    stdin?.unref?.();
    helper.kill("SIGKILL");
    for (const stream of helper.stdio) stream?.destroy();
  }
}

/**
 * Like {@link runAsUser}, for a person at a terminal. `script` of util-linux makes a second terminal for the command, and copies
 * between the two. So the user can neither type into root's terminal, nor read from it later. Returns undefined without `script`.
 */
export async function runOnTerminal(
  job: UserCommand,
  io: Pick<Io, "onSignal" | "stderr">,
): Promise<number | undefined> {
  const line = `exec ${[...cliProgram(), HELPER_ARGUMENT].map(shellQuoted).join(" ")}`;
  const copier = spawn("script", ["--quiet", "--return", "--command", line, "/dev/null"], {
    env: { PATH: DEFAULT_PATH, SHELL: "/bin/sh" },
    cwd: "/",
    stdio: ["inherit", "inherit", "inherit", "pipe"],
  });
  if (copier.pid === undefined) {
    await once(copier, "error");
    io.stderr.write("warning: the command gets no terminal, because the program script of util-linux is missing\n");
    return undefined;
  }
  const channel = copier.stdio[CHANNEL] as Socket;
  const endListening = io.onSignal(() => copier.kill(), PASSED_SIGNALS);
  try {
    channel.on("error", () => {}).write(`${JSON.stringify({ ...job, hasTerminal: true })}\n`);
    const [code, endingSignal] = await once(copier, "exit");
    return (code as number | null) ?? codeOfSignal(endingSignal);
  } finally {
    endListening();
    channel.destroy();
  }
}

/** The main function of the helper that {@link runAsUser} starts. Returns the exit code. */
export async function becomeUser(): Promise<number> {
  closeInheritedDescriptors();
  const channel = new Socket({ fd: CHANNEL });
  const lines = createInterface(channel);
  const abandoned = once(lines, "close").catch(() => {});
  const [line] = await once(lines, "line");
  const job = JSON.parse(line) as UserCommand;
  const { name, uid, gid } = job.account;
  // Programs such as tmux and gpg open their terminal again by its name.
  if (job.hasTerminal) fchownSync(0, uid, -1);
  // Called by root, these functions set the real, the effective, and the saved id, so there is no way back.
  (process as unknown as { initgroups(user: string, group: number): void }).initgroups(name, gid);
  process.setgid!(gid);
  process.setuid!(uid);
  try {
    return await runCommand(job, abandoned);
  } catch (error) {
    if (!(error instanceof StartError)) throw error;
    process.stderr.write(`ERROR: ${error.message}\n`);
    return error.exitCode;
  } finally {
    channel.destroy();
  }
}

async function runCommand({ account, command, env, hasTerminal }: UserCommand, abandoned: Promise<unknown>) {
  const { name, home } = account;
  const variables = { HOME: home, USER: name, LOGNAME: name, PATH: DEFAULT_PATH, ...env };
  const output = hasTerminal ? {} : ({ output: "capture" } as const);
  const starting = startTree(command, { env: variables, stdin: "inherit", ...output, graceMs: GRACE_MS });
  const pass = (signal: NodeJS.Signals): void => void starting.then((tree) => tree.signal(signal)).catch(() => {});
  for (const signal of PASSED_SIGNALS) process.on(signal, pass);
  const tree = await starting;
  const targets: Writable[] = [process.stdout, process.stderr];
  const copies = tree.outputs.map((stream, at) => {
    (stream as Socket).ref();
    return pipeline(stream, targets[at]!, { end: false }).catch(() => {});
  });
  await Promise.race([tree.exited, abandoned]);
  const code = await tree.stop();
  // A process that has escaped from the tree can keep the outputs open. From here on, Ctrl-C ends the wait for them.
  process.off("SIGINT", pass).off("SIGTERM", pass);
  await Promise.race([Promise.all(copies), abandoned]);
  return code;
}

/**
 * Closes the descriptors that root's shell has left open, as in `exec 200>FILE`. Node.js hides only the first few from its children.
 * Its own descriptors all have the flag O_CLOEXEC.
 */
function closeInheritedDescriptors(): void {
  for (const descriptor of readdirSync("/proc/self/fdinfo").map(Number)) {
    if (descriptor > CHANNEL && isInheritable(descriptor)) closeSync(descriptor);
  }
}

function isInheritable(descriptor: number): boolean {
  try {
    const [, flags = ""] = /^flags:\s*(\d+)/m.exec(readFileSync(`/proc/self/fdinfo/${descriptor}`, "utf8")) ?? [];
    return (Number.parseInt(flags, 8) & O_CLOEXEC) === 0;
  } catch {
    // This was the descriptor of the listing itself.
    return false;
  }
}

function copyOutput(source: Readable, target: Output): void {
  if (target.isTTY) source.setEncoding("utf8").on("data", (text: string) => target.write(harmless(text)));
  else source.on("data", (bytes: Buffer) => target.write(bytes));
}

/** Escapes all control characters except line ends, tabs, and colors. Other sequences can make a terminal type an answer. */
function harmless(text: string): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: colors start with the escape character.
  const parts = text.split(/(\x1b\[[\d;]*m|[\n\r\t])/); // oxlint-disable-line no-control-regex
  return parts.map((part, at) => (at % 2 === 0 ? printable(part) : part)).join("");
}
