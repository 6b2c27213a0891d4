// The listening sockets that a socket unit of systemd has passed to `dister run`. systemd keeps a copy of each, so connections
// wait while no `dister run` accepts them. See docs/internals/systemd.md.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync } from "node:fs";
import type { HeldPort } from "@dister/supervisor";
import type { Io } from "../../terminal/io.ts";
import { COPY_SOCKETS, REFUSE_CONNECTIONS } from "../scripts/index.ts";
import { PORT_CLOSED_VARIABLE, socketName } from "../units/socket-unit.ts";

/** systemd passes its sockets from this descriptor on, and so does this module to its scripts. */
const FIRST_DESCRIPTOR = 3;

/** Returns the port that systemd holds for this process, or undefined if `dister run` has to open its port by itself. */
export function heldPort(env: Io["env"], log: (line: string) => void): SystemdPort | undefined {
  if (env[PORT_CLOSED_VARIABLE] !== undefined) return new SystemdPort([], env, log);
  if (env["LISTEN_PID"] !== String(process.pid)) return undefined;
  const descriptors = Array.from({ length: Number(env["LISTEN_FDS"]) }, (_, index) => FIRST_DESCRIPTOR + index);
  return new SystemdPort(descriptors, env, log);
}

/**
 * Its operations run one after another. It has no descriptors after {@link release}, and none from the beginning while the unit
 * keeps the port closed because of failed starts. The proxy then listens nowhere.
 */
export class SystemdPort implements HeldPort {
  /** True if the unit keeps the port closed until `dister run` has started properly once. */
  readonly isWithheld: boolean;
  readonly #descriptors: number[];
  readonly #env: Io["env"];
  readonly #log: (line: string) => void;
  #last: Promise<unknown> = Promise.resolve();

  constructor(descriptors: readonly number[], env: Io["env"], log: (line: string) => void) {
    this.isWithheld = descriptors.length === 0;
    this.#descriptors = [...descriptors];
    this.#env = env;
    this.#log = log;
  }

  /** Whether the socket unit was written for this address. */
  isAt(host: string, port: number): boolean {
    return this.isWithheld || this.#env["LISTEN_FDNAMES"]?.split(":")[0] === socketName(host, port);
  }

  async copies(): Promise<object[]> {
    const handles: object[] = [];
    await this.#inTurn(async () => {
      // This path leads to the running Node.js even after an upgrade has removed its file.
      const child = this.#start("/proc/self/exe", ["-e", COPY_SOCKETS], ["ipc"]);
      await succeeded(child.on("message", (_, handle) => handles.push(handle as object)));
    });
    return handles;
  }

  async refuse(): Promise<boolean> {
    try {
      await this.#inTurn(() => succeeded(this.#start("perl", ["-e", REFUSE_CONNECTIONS], [])));
      return true;
    } catch (error) {
      this.#log(`could not close the port that systemd holds, which needs perl: ${(error as Error).message}`);
      return false;
    }
  }

  /**
   * Closes the descriptors. The proxy keeps accepting on its own copies until it is closed.
   * @param next - what happens to connections from then on: they wait for the next `dister run`, or they are refused.
   */
  async release(next: "wait" | "refuse"): Promise<void> {
    if (next === "refuse") void this.refuse();
    await this.#inTurn(async () => {
      for (const descriptor of this.#descriptors.splice(0)) closeSync(descriptor);
    });
  }

  #inTurn(operation: () => Promise<void>): Promise<void> {
    const result = this.#last.then(() => (this.#descriptors.length === 0 ? undefined : operation()));
    this.#last = result.catch(() => {});
    return result;
  }

  /** Starts a script that gets the sockets, and their numbers as its last arguments. */
  #start(program: string, args: readonly string[], channels: readonly "ipc"[]): ChildProcess {
    const numbers = this.#descriptors.map((_, index) => String(FIRST_DESCRIPTOR + index));
    return spawn(program, [...args, ...numbers], {
      env: { PATH: this.#env["PATH"] },
      stdio: ["ignore", "ignore", "inherit", ...this.#descriptors, ...channels],
    });
  }
}

async function succeeded(child: ChildProcess): Promise<void> {
  const [code, signal] = await once(child, "close");
  if (code !== 0) throw new Error(`${child.spawnfile} has ended with ${code ?? signal}`);
}
