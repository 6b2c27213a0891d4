import { spawn, spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** Path of the freezer's socket. */
const SOCKET = "CHAOS_FREEZER";

/**
 * Reads a path, freezes the file system that is mounted there, and thaws it when its input ends. `$0` is the root directory of the
 * sandbox. The devices are compared because, for a directory that is no mount point, fsfreeze takes the file system around it.
 */
const FREEZE_UNTIL_CLOSED = `
  trap '' HUP INT PIPE TERM
  read -r path && cd "$0$path" || exit
  [ "$(stat -c %d .)" != "$(stat -c %d ..)" ] && fsfreeze --freeze . || exit
  echo frozen
  read -r _
  fsfreeze --unfreeze .`;

/**
 * Freezes disks for a run, from outside of its sandbox. Not even SIGKILL ends a process that writes to a frozen disk, so the
 * disk would outlive the run. Each freeze is therefore a process in a session of its own, which thaws the disk when its
 * connection to the run closes, for whatever reason.
 */
export class Freezer {
  readonly #directory = mkdtempSync(join(tmpdir(), "dister-freezer-"));
  readonly #server = createServer({ pauseOnConnect: true });
  /** Variables with which {@link freeze} finds this freezer. */
  readonly environment = { [SOCKET]: join(this.#directory, "socket") };

  /** @param pid - a process that has the mounts of the sandbox. */
  serve(pid: number): void {
    this.#server.listen(this.environment[SOCKET]).on("connection", (socket) => {
      const args = ["-c", FREEZE_UNTIL_CLOSED, `/proc/${pid}/root`];
      spawn("sh", args, { stdio: [socket, socket, "ignore"], detached: true }).unref();
      socket.destroy();
    });
  }

  close(): void {
    this.#server.close();
    rmSync(this.#directory, { recursive: true, force: true });
  }
}

/** True in a sandbox on a machine that has fsfreeze. */
export function canFreeze(): boolean {
  return process.env[SOCKET] !== undefined && spawnSync("fsfreeze", ["--version"]).status === 0;
}

/**
 * Freezes the file system at a mount point. Until it is thawed, this process must not write to it.
 * @returns a function that thaws it, or undefined if it cannot be frozen.
 */
export function freeze(mountPoint: string): Promise<(() => Promise<void>) | undefined> {
  const socket = connect(process.env[SOCKET]!).on("error", () => {});
  const closed = new Promise<undefined>((resolve) => socket.once("close", () => resolve(undefined)));
  const thaw = async (): Promise<void> => {
    socket.end();
    await closed;
  };
  socket.write(`${mountPoint}\n`);
  return Promise.race([closed, new Promise<typeof thaw>((resolve) => socket.once("data", () => resolve(thaw)))]);
}
