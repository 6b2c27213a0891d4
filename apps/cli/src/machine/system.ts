import { execFile } from "node:child_process";
import { isSea } from "node:sea";
import { promisify } from "node:util";
import { exists } from "../files/files.ts";
import { DAEMON_CONFIG, type Program } from "../own-programs.ts";
import type { Io } from "../terminal/io.ts";
import { type Account, runAsUser } from "./as-user.ts";
import { setupError } from "./setup-error.ts";

/** Time limit of a small task that runs as another user. */
const USER_TASK_MS = 60_000;
/** An error quotes at most this much of the output of such a task. */
const OUTPUT_CHARS_MAX = 1_000;

export function isRoot(): boolean {
  return process.geteuid?.() === 0;
}

/** True if systemd manages this machine. The test is that of sd_booted(3). */
export function hasSystemd(): boolean {
  return exists("/run/systemd/system");
}

/** Runs the programs of the operating system, such as `systemctl` and `id`, for the commands that install a service. */
export class System {
  /** The environment of the programs. It has no `DISTER_` variables, which would override the configuration of a node. */
  readonly env: Record<string, string | undefined>;

  constructor(env: Io["env"]) {
    this.env = Object.fromEntries(Object.entries(env).filter(([name]) => !name.startsWith("DISTER_")));
  }

  /** Returns the standard output of a program. @throws DisterError `DISTER_ERR_CONFIG` if the program fails. */
  async run(program: string, args: readonly string[]): Promise<string> {
    try {
      return (await promisify(execFile)(program, args, { env: this.env, cwd: "/" })).stdout.trim();
    } catch (error) {
      throw setupError((error as Error).message.trim());
    }
  }

  /** Runs a small task as another user. @throws DisterError `DISTER_ERR_CONFIG` if the task fails. */
  async runAs(account: Account, command: readonly string[]): Promise<void> {
    const { code, text } = await attemptAs(account, command);
    if (code !== 0) throw setupError(`${command[0]} has failed as the user ${account.name}: ${text}`);
  }

  async systemdVersion(): Promise<number> {
    return Number(/\d+/.exec(await this.run("systemctl", ["--version"])));
  }

  /** Returns a property of a service unit, as `systemctl show` prints it. A time has microseconds, and is in UTC. */
  unitProperty(unit: string, property: string): Promise<string> {
    return this.run("systemctl", ["show", "--value", "--timestamp=us+utc", "-p", property, `${unit}.service`]);
  }

  /** Returns the account with this name or id, or undefined if there is none. */
  async account(user: string): Promise<Account | undefined> {
    const entry = await this.run("getent", ["passwd", "--", user]).catch(() => undefined);
    if (entry === undefined) return undefined;
    const [name = "", , uid, gid, , home = "/"] = entry.split(":");
    return { name, uid: Number(uid), gid: Number(gid), home };
  }

  /**
   * Returns the account of a user, after testing that this user can run a program.
   * @throws DisterError `DISTER_ERR_CONFIG` if the user does not exist, or cannot run the program.
   */
  async accountThatRuns(user: string, program: Program): Promise<Account> {
    const account = await this.account(user);
    if (account === undefined) throw setupError(`the user ${user} does not exist`);
    const { code, text } = await attemptAs(account, [...program, "--version"]);
    if (code === 0) return account;
    if (code === DAEMON_CONFIG) throw setupError(text);
    const installed = isSea() ? "dister" : "Node.js and dister";
    throw setupError(`the user ${user} cannot run ${program.join(" ")}: install ${installed} for all users`);
  }
}

/** Runs a small task as another user, and returns its exit code with the end of its output. */
async function attemptAs(account: Account, command: readonly string[]): Promise<{ code: unknown; text: string }> {
  let text = "";
  const output = {
    write: (part: string | Uint8Array) => (text = (text + Buffer.from(part)).slice(-OUTPUT_CHARS_MAX)),
  };
  const streams = { stdout: output, stderr: output, signal: AbortSignal.timeout(USER_TASK_MS) };
  const code = await runAsUser({ account, command }, streams).catch(({ message }: Error) => output.write(message));
  return { code, text: text.trim() };
}
