import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { exists } from "../files/files.ts";
import type { Io } from "../terminal/io.ts";
import { setupError } from "./machine.ts";

export interface Account {
  readonly uid: number;
  readonly gid: number;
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
  async run(program: string, args: readonly string[], account?: Account): Promise<string> {
    try {
      return (await promisify(execFile)(program, args, { ...account, env: this.env, cwd: "/" })).stdout.trim();
    } catch (error) {
      throw setupError((error as Error).message.trim());
    }
  }

  async systemdVersion(): Promise<number> {
    return Number(/\d+/.exec(await this.run("systemctl", ["--version"])));
  }

  /** Returns a property of a service unit, as `systemctl show` prints it. A time has microseconds, and is in UTC. */
  unitProperty(unit: string, property: string): Promise<string> {
    return this.run("systemctl", ["show", "--value", "--timestamp=us+utc", "-p", property, `${unit}.service`]);
  }

  /** Returns the user id and group id of a user, or undefined if the user does not exist. */
  async account(user: string): Promise<Account | undefined> {
    const id = async (flag: string): Promise<number> => Number(await this.run("id", [flag, "--", user]));
    const uid = await id("-u").catch(() => undefined);
    return uid === undefined ? undefined : { uid, gid: await id("-g") };
  }

  /**
   * Returns the user id and group id of a system user, after testing that this user can run `script`.
   * @throws DisterError `DISTER_ERR_CONFIG` if the user does not exist, or cannot run the script of `dister` or `disterd`.
   */
  async accountThatRuns(user: string, script: string): Promise<Account> {
    const account = await this.account(user);
    if (account === undefined) throw setupError(`the user ${user} does not exist`);
    await this.run(process.execPath, [script, "--version"], account).catch(() => {
      const programs = `${process.execPath} ${script}`;
      throw setupError(`the user ${user} cannot run ${programs}: install Node.js and dister for all users`);
    });
    return account;
  }
}
