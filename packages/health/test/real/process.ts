import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, globSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { reservePort } from "@dister/testing/internal";

const run = promisify(execFile);

/** A real server on a port of 127.0.0.1 that tests can kill, pause, and restart with its data. */
export interface RealServer {
  readonly port: number;
  /** Sends SIGSTOP: the kernel still accepts connections, but the server does not respond. */
  pause(): void;
  resume(): void;
  kill(): Promise<void>;
  /** Starts the server again on the same port and waits until it is ready. */
  restart(): Promise<void>;
  /** Kills the server and removes its files. */
  end(): Promise<void>;
}

/** How to start one kind of server. */
export interface Recipe {
  /** Possible paths of its program; the last one that exists is used. */
  readonly program: readonly string[];
  /** Runs once in a new directory, before the first start. */
  readonly prepare?: (place: Place) => Promise<void> | void;
  readonly args: (place: Place) => readonly string[];
  /** Account for servers that refuse to run as root, if the tests run as root. */
  readonly user?: string;
  /** Resolves when the server is ready. */
  readonly ready: (place: Place) => Promise<unknown>;
  /** Runs once after the first start. */
  readonly populate?: (place: Place) => Promise<unknown>;
}

/** Directory, port, and program of one server. */
export interface Place {
  readonly directory: string;
  readonly port: number;
  readonly program: string;
  /** Runs a program to its end with the account of the server. */
  readonly run: (program: string, ...args: string[]) => Promise<unknown>;
}

/** The program of a recipe; undefined if it is not installed, so that its tests are skipped. */
export function installed({ program }: Pick<Recipe, "program">): string | undefined {
  return program.flatMap((pattern) => (existsSync(pattern) ? [pattern] : globSync(pattern).sort())).at(-1);
}

/** Starts a server in its own directory. */
export async function startServer(recipe: Recipe): Promise<RealServer> {
  const program = installed(recipe)!;
  const account = process.getuid?.() === 0 ? recipe.user : undefined;
  const under = (command: string, args: readonly string[]): [string, string[]] =>
    account === undefined
      ? [command, [...args]]
      : ["setpriv", ["--reuid", account, "--regid", account, "--clear-groups", command, ...args]];
  const directory = mkdtempSync(join(tmpdir(), "dister-real-"));
  if (account !== undefined) await run("chown", [account, directory]);
  const place: Place = {
    directory,
    port: (await reservePort()).port,
    program,
    run: (command, ...args) => run(...under(command, args), { cwd: directory }),
  };
  await recipe.prepare?.(place);
  let child: ChildProcess | undefined;

  const restart = async (): Promise<void> => {
    const started = spawn(...under(program, recipe.args(place)), {
      cwd: directory,
      stdio: ["ignore", "ignore", "pipe"],
    });
    let output = "";
    started.stderr!.on("data", (chunk: Buffer) => {
      output = (output + chunk.toString()).slice(-4_000);
    });
    child = started;
    for (;;) {
      if (started.exitCode !== null) throw new Error(`${program} ended: ${output}`);
      if (
        await recipe.ready(place).then(
          () => true,
          () => false,
        )
      )
        return;
      await sleep(20);
    }
  };
  const kill = async (): Promise<void> => {
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    const ended = once(child, "exit");
    child.kill("SIGKILL");
    await ended;
  };
  const end = async (): Promise<void> => {
    await kill();
    rmSync(directory, { recursive: true, force: true });
  };
  try {
    await restart();
    await recipe.populate?.(place);
  } catch (error) {
    await end();
    throw error;
  }
  return {
    port: place.port,
    pause: () => child?.kill("SIGSTOP"),
    resume: () => child?.kill("SIGCONT"),
    kill,
    restart,
    end,
  };
}
