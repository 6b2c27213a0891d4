import type { Client, Lock } from "@dister/client";
import { codeOfSignal, startTree } from "@dister/supervisor/internal/processes";
import { isDisterError } from "@dister/types";
import { EXIT } from "../terminal/exit-code.ts";
import { CommandError } from "../terminal/failure.ts";
import { type Io, PASSED_SIGNALS } from "../terminal/io.ts";
import type { Reply } from "../terminal/output.ts";
import { printable } from "../terminal/table.ts";
import { NOTE_AFTER_MS } from "../terminal/waiting.ts";

export interface LockRequest {
  readonly name: string;
  readonly command: readonly string[];
  /** If this process crashes while it holds the lock, others can get the lock after this many milliseconds. */
  readonly ttl?: number;
  /** Milliseconds to wait for the lock; default: without a limit. */
  readonly wait?: number;
  /** Text that is stored with the lock, and that others can read. */
  readonly value?: string;
}

/** Time between SIGTERM and SIGKILL. */
const GRACE_MS = 5_000;
/**
 * How long a lost lock is withheld from the next holder, so that two commands never overlap. It covers the grace period, plus
 * time for SIGKILL to act.
 */
const DELAY_MS = GRACE_MS + 1_000;
/** How often the deadline for killing the command is moved forward, to keep up with the renewed lease. */
const EXTEND_MS = 1_000;
/** If other processes are still running this long after the command has exited, a note explains the wait. */
const NOTE_MS = 1_000;
/** The time limit for asking who holds a lock that this command is waiting for. */
const HOLDER_MS = 5_000;

/**
 * Runs a command, and holds a lock until its last process has ended.
 * @returns the exit code of the command, or 128 and the number of the signal that ended it, as a shell does.
 * @throws CommandError with `EXIT.lockLost`. The command has ended.
 * @throws DisterError `DISTER_ERR_LOCK_HELD` after `wait`.
 */
export async function runWithLock(client: Client, request: LockRequest, io: Io): Promise<number> {
  const ending = new AbortController();
  // Keep one signal listener from start to end. In any gap, a signal would end only this process, and leave the command running.
  const receiver = { receive: (signal: NodeJS.Signals): void => ending.abort(signal) };
  const endListening = io.onSignal((signal) => receiver.receive(signal), PASSED_SIGNALS);
  try {
    const lock = await acquire(client, request, ending.signal, io);
    try {
      return await runCommand(request.command, lock, { io, receiver });
    } finally {
      // Ignore a failed release, because the lock also ends with its lease.
      await lock.release().catch(() => undefined);
    }
  } catch (error) {
    if (ending.signal.aborted) return codeOfSignal(ending.signal.reason as NodeJS.Signals);
    throw error;
  } finally {
    endListening();
  }
}

/** Shows the leader of an election, which is the value that the holder of the lock has stored. */
export async function showLeader(client: Client, name: string): Promise<Reply> {
  const data = await client.holder(name);
  if (data === null) throw new CommandError("DISTER_ERR_KEY_NOT_FOUND", `${name} has no leader`, EXIT.notFound);
  return { data, text: data.value };
}

async function acquire(client: Client, request: LockRequest, signal: AbortSignal, io: Io): Promise<Lock> {
  const { name, ttl: ttlMs, wait: waitMs, value } = request;
  // Make a short call first, so that a wrong address fails at once. The wait for the lock retries through any outage, and would
  // hide it.
  await client.tokens.self({ signal });
  let isWaiting = true;
  // A log gets this note too, because the wait may have no end.
  const explain = async (): Promise<void> => {
    const reason = await reasonToWait(client, name);
    if (isWaiting) io.stderr.write(`${printable(`waiting for the lock '${name}'${reason}`)}\n`);
  };
  const note = setTimeout(() => void explain(), NOTE_AFTER_MS);
  try {
    return await client.lock(name, { signal, ttlMs, waitMs, value, delayMs: DELAY_MS });
  } finally {
    isWaiting = false;
    clearTimeout(note);
  }
}

/** Returns the end of the note on a wait. It is empty if the token cannot read the lock. Never rejects. */
async function reasonToWait(client: Client, name: string): Promise<string> {
  try {
    const holder = await client.holder(name, { timeoutMs: HOLDER_MS });
    if (holder === null) return ", which has no holder, but stays blocked until its last holder has had time to stop";
    return `, which is held${holder.value && ` by ${holder.value}`} with the fencing token ${holder.token}`;
  } catch (error) {
    return isDisterError(error, "DISTER_ERR_DENIED") ? "" : `. The cluster does not answer; check with "dister status"`;
  }
}

async function runCommand(
  command: readonly string[],
  lock: Lock,
  { io, receiver }: { readonly io: Io; readonly receiver: { receive(signal: NodeJS.Signals): void } },
): Promise<number> {
  const env = { ...io.env, DISTER_LOCK_TOKEN: String(lock.token), DISTER_LOCK_FENCE: lock.fence };
  const tree = await startTree(command, { env, stdin: "inherit", graceMs: GRACE_MS });
  receiver.receive = (signal) => tree.signal(signal);
  // Have the command killed once the lease has run out. This works even if this process is paused and cannot renew the lease.
  const extend = (): void => (lock.signal.aborted ? undefined : tree.killAfter(lock.leftMs + GRACE_MS));
  const extending = setInterval(extend, EXTEND_MS);
  extend();
  lock.signal.addEventListener("abort", () => void tree.stop());
  if (lock.signal.aborted) void tree.stop();

  await tree.exited;
  // Only background processes remain. Those of a shell ignore SIGINT, so Ctrl-C now stops them with SIGTERM.
  receiver.receive = (signal) => (signal === "SIGINT" ? void tree.stop() : tree.signal(signal));
  const note = setTimeout(() => io.stderr.write("waiting for processes that the command has started\n"), NOTE_MS);
  const code = await tree.ended;
  clearTimeout(note);
  clearInterval(extending);
  // Check the lease's time and not the lock's signal, which may not have aborted yet if this process was paused.
  if (lock.leftMs === 0) throw lost(lock);
  return code;
}

function lost({ name, signal }: Lock): CommandError {
  const reason = (signal.reason as Error | undefined)?.message ?? "its lease has expired";
  return new CommandError(
    "DISTER_ERR_LEASE_NOT_FOUND",
    `lost the lock '${name}', so the command was stopped: ${reason}`,
    EXIT.lockLost,
  );
}
