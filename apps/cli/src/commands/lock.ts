import { spawn } from "node:child_process";
import { once } from "node:events";
import { constants } from "node:os";
import { isatty } from "node:tty";
import type { Client, Lock } from "@dister/client";
import { EXIT } from "../exit-code.ts";
import { CommandError } from "../failure.ts";
import type { Io } from "../io.ts";
import type { Reply } from "../output.ts";

export interface LockRequest {
  readonly name: string;
  readonly command: readonly string[];
  /** Milliseconds until others can get the lock after a crash. */
  readonly ttl?: number;
  /** Milliseconds to wait for the lock; default: without a limit. */
  readonly wait?: number;
  /** Text that others see. */
  readonly value?: string;
}

/** Time between SIGTERM and SIGKILL. The lock remains free for as long, so that two commands never overlap. */
const GRACE_MS = 5_000;
/** Exit codes of a shell for a command that does not exist, and for one that cannot be executed. */
const [NOT_FOUND, NOT_EXECUTABLE] = [127, 126];

/**
 * Runs a command while it holds a lock.
 * @returns the exit code of the command, or 128 and the number of the signal that ended it, as a shell does.
 * @throws CommandError with `EXIT.lockLost`. The command has ended.
 * @throws DisterError `DISTER_ERR_LOCK_HELD` after `wait`.
 */
export async function runWithLock(client: Client, request: LockRequest, io: Io): Promise<number> {
  const ending = new AbortController();
  // One listener until the end: without any, a signal would end only this process, and not the command.
  const receiver = { receive: (signal: NodeJS.Signals): void => ending.abort(signal) };
  const endListening = io.onSignal((signal) => receiver.receive(signal));
  try {
    const lock = await acquire(client, request, ending.signal);
    try {
      return await runCommand(request.command, lock, { env: io.env, receiver });
    } finally {
      // Otherwise the lock ends with its lease.
      await lock.release().catch(() => undefined);
    }
  } catch (error) {
    if (ending.signal.aborted) return codeOfSignal(ending.signal.reason as NodeJS.Signals);
    throw error;
  } finally {
    endListening();
  }
}

/** The value of the holder of a lock. */
export async function showLeader(client: Client, name: string): Promise<Reply> {
  const data = await client.holder(name);
  if (data === null) throw new CommandError("DISTER_ERR_KEY_NOT_FOUND", `${name} has no leader`, EXIT.notFound);
  return { data, text: data.value };
}

async function acquire(client: Client, request: LockRequest, signal: AbortSignal): Promise<Lock> {
  const { name, ttl: ttlMs, wait: waitMs, value } = request;
  // The wait for the lock outlasts any outage, but a wrong address must not look like a held lock.
  await client.tokens.self({ signal });
  return await client.lock(name, { signal, ttlMs, waitMs, value, delayMs: GRACE_MS });
}

async function runCommand(
  [file = "", ...args]: readonly string[],
  lock: Lock,
  { env: given, receiver }: Pick<Io, "env"> & { readonly receiver: { receive(signal: NodeJS.Signals): void } },
): Promise<number> {
  // A terminal sends Ctrl-C to the command itself, and only commands in its process group can read from it.
  const onTerminal = [0, 1, 2].some((descriptor) => isatty(descriptor));
  // Without one, the command gets its own group, so that signals also reach the processes that it has started.
  const ownsGroup = !onTerminal && process.platform !== "win32";
  const env = { ...given, DISTER_LOCK_TOKEN: String(lock.token), DISTER_LOCK_FENCE: lock.fence };
  const guard = startGuard();
  const child = spawn(file, args, { env, stdio: "inherit", detached: ownsGroup });
  const pid = child.pid ?? Number.NaN;
  const target = ownsGroup ? -pid : pid;
  receiver.receive = (signal) => {
    if (signal !== "SIGINT" || !onTerminal) send(target, signal);
  };
  let kill: NodeJS.Timeout | undefined;
  const end = (): void => {
    send(target, "SIGTERM");
    kill = setTimeout(() => send(target, "SIGKILL"), GRACE_MS);
  };
  lock.signal.addEventListener("abort", end);
  if (lock.signal.aborted) end();
  const endGuard = guard(target);
  try {
    const [code, signal] = (await once(child, "exit")) as [number | null, NodeJS.Signals | null];
    if (kill === undefined) return code ?? codeOfSignal(signal!);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    const exitCode = code === "ENOENT" ? NOT_FOUND : NOT_EXECUTABLE;
    throw new CommandError("DISTER_ERR_INVALID", `cannot run ${JSON.stringify(file)}: ${code}`, exitCode);
  } finally {
    clearTimeout(kill);
    lock.signal.removeEventListener("abort", end);
    endGuard();
  }
  if (ownsGroup) send(target, "SIGKILL");
  throw lost(lock);
}

/** Sends a signal to a process, or to a group with a negative id. */
function send(target: number, signal: NodeJS.Signals): void {
  try {
    process.kill(target, signal);
  } catch {
    // It has ended.
  }
}

/**
 * Ends the command even if this process is killed: a shell waits for the end of its input.
 * @returns a function that sets the command and returns the one that ends the shell.
 */
function startGuard(): (target: number) => () => void {
  if (process.platform === "win32") return () => () => {};
  const end = `kill -s TERM -- "$target" && sleep ${GRACE_MS / 1_000} && kill -s KILL -- "$target"`;
  const script = `read -r target && { read -r line || { ${end}; }; }`;
  // Detached, so that signals of the terminal do not end it.
  const guard = spawn("/bin/sh", ["-c", script], { detached: true, stdio: ["pipe", "ignore", "ignore"] });
  guard.on("error", () => {});
  guard.stdin.on("error", () => {});
  guard.unref();
  return (target) => {
    guard.stdin.write(`${target}\n`);
    return () => void guard.stdin.end("\n");
  };
}

function lost({ name, signal }: Lock): CommandError {
  const reason = (signal.reason as Error).message;
  return new CommandError("DISTER_ERR_LEASE_NOT_FOUND", `lock '${name}' lost, command ended: ${reason}`, EXIT.lockLost);
}

function codeOfSignal(signal: NodeJS.Signals): number {
  return 128 + constants.signals[signal];
}
