// The listening sockets that a socket unit of systemd has passed to `dister run`. systemd keeps a copy of each, so connections
// wait while no `dister run` accepts them. See docs/internals/systemd.md.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync } from "node:fs";
import type { HeldPort } from "@dister/supervisor";
import type { Io } from "../terminal/io.ts";
import { PORT_CLOSED_VARIABLE, socketName } from "../units/socket-unit.ts";

/** systemd passes its sockets from this descriptor on, and so does this module to its scripts. */
const FIRST_DESCRIPTOR = 3;
/** How long the handshakes that are under way get to finish before a stop closes the port. */
const HANDSHAKE_MS = 100;

/**
 * Sends a copy of each socket back. Node.js closes a descriptor together with its server, and can duplicate it only through
 * another process. The script sends bare handles, because a server of its own would accept connections.
 */
const COPY_SCRIPT = `
const { Socket } = require("node:net");
for (const fd of process.argv.slice(1).map(Number))
  process.send("socket", new Socket({ fd, readable: false, writable: false })._handle);
process.on("message", () => {}).disconnect();`;

/**
 * Makes each socket refuse connections for all processes that share it, which Node.js has no call for. `shutdown` resets the
 * connections that nobody has accepted yet, so the script first waits until there are none. With a time for handshakes, a filter
 * meanwhile drops each packet that begins a connection. Its sender repeats it after a second, and is then refused. A kernel
 * that reserves such filters for privileged users merely skips this step.
 */
const REFUSE_SCRIPT = `
my ($SOL_SOCKET, $SO_ATTACH_FILTER, $SO_DETACH_FILTER, $SO_ACCEPTCONN, $SHUT_RD) = (1, 26, 27, 30, 0);
my ($seconds, @descriptors) = @ARGV;
my @sockets = map { open(my $socket, "+<&=", $_) or die "$!"; $socket } @descriptors;
@sockets = grep { unpack("i", getsockopt($_, $SOL_SOCKET, $SO_ACCEPTCONN)) } @sockets;
if ($seconds > 0 && @sockets) {
  # Classic BPF: load the flags of TCP; test for SYN; drop the packet; keep the packet.
  my $filter = pack("(SCCL)4", 0x30, 0, 0, 13,  0x45, 0, 1, 2,  6, 0, 0, 0,  6, 0, 0, 0xffffffff);
  setsockopt($_, $SOL_SOCKET, $SO_ATTACH_FILTER, pack("S x![P] P", 4, $filter)) for @sockets;
  select(undef, undef, undef, $seconds);
}
for my $socket (@sockets) {
  for (1 .. 1000) {
    vec(my $waiting = "", fileno($socket), 1) = 1;
    last if select($waiting, undef, undef, 0) < 1;
    select(undef, undef, undef, 0.001);
  }
  shutdown($socket, $SHUT_RD) or die "$!";
  setsockopt($socket, $SOL_SOCKET, $SO_DETACH_FILTER, 0);
}`;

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
      const child = this.#start("/proc/self/exe", ["-e", COPY_SCRIPT], ["ipc"]);
      await succeeded(child.on("message", (_, handle) => handles.push(handle as object)));
    });
    return handles;
  }

  refuse(): Promise<boolean> {
    return this.#refuse(0);
  }

  /**
   * Closes the descriptors. The proxy keeps accepting on its own copies until it is closed.
   * @param next - what happens to connections from then on: they wait for the next `dister run`, or they are refused.
   */
  async release(next: "wait" | "refuse"): Promise<void> {
    if (next === "refuse") void this.#refuse(HANDSHAKE_MS);
    await this.#inTurn(async () => {
      for (const descriptor of this.#descriptors.splice(0)) closeSync(descriptor);
    });
  }

  async #refuse(handshakeMs: number): Promise<boolean> {
    try {
      await this.#inTurn(() => succeeded(this.#start("perl", ["-e", REFUSE_SCRIPT, String(handshakeMs / 1_000)], [])));
      return true;
    } catch (error) {
      this.#log(`could not close the port that systemd holds, which needs perl: ${(error as Error).message}`);
      return false;
    }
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
