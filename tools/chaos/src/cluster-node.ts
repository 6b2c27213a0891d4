import { appendFileSync, existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Daemon, type Ended } from "./daemon.ts";
import type { SmallDisk } from "./small-disk.ts";

/** A process exit that no fault has caused. */
export interface UnexpectedExit {
  readonly node: string;
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly stderr: string;
}

/** True for process exits that are allowed at the moment. */
export type ExpectedExit = (ended: Ended) => boolean;

/** One node of the cluster: its disk, its addresses, and its current process, if any. */
export class ClusterNode {
  readonly position: number;
  readonly name: string;
  readonly disk: SmallDisk;
  readonly logPath: string;
  readonly #args: readonly string[];
  readonly #commandBefore: readonly string[];
  readonly #directory: string;
  readonly #clockOffset: string;
  readonly #hangingSyncs: string;
  readonly #onUnexpected: (exit: UnexpectedExit) => void;
  readonly #excuses = new Set<ExpectedExit>();
  #daemon: Daemon | undefined;
  #startCount = 0;
  #claimed = false;
  #id: string | undefined;

  constructor(parts: {
    position: number;
    name: string;
    disk: SmallDisk;
    directory: string;
    args: readonly string[];
    commandBefore: readonly string[];
    onUnexpected: (exit: UnexpectedExit) => void;
  }) {
    this.position = parts.position;
    this.name = parts.name;
    this.disk = parts.disk;
    this.#directory = parts.directory;
    this.#args = parts.args;
    this.#commandBefore = parts.commandBefore;
    this.#onUnexpected = parts.onUnexpected;
    this.logPath = join(parts.directory, `${parts.name}.log`);
    this.#clockOffset = join(parts.directory, `${parts.name}.clock`);
    this.#hangingSyncs = join(parts.directory, `${parts.name}.syncs`);
  }

  /** The running process. */
  get daemon(): Daemon | undefined {
    return this.#daemon?.isOver === false ? this.#daemon : undefined;
  }

  /** Number of starts: client sessions end with the process. */
  get startCount(): number {
    return this.#startCount;
  }

  get dataDirectory(): string {
    return join(this.disk.path, "dister.db");
  }

  /** The node id on its disk; undefined before the first start. */
  get id(): string | undefined {
    const path = join(this.dataDirectory, "identity.json");
    if (this.#id === undefined && existsSync(path)) {
      this.#id = (JSON.parse(readFileSync(path, "utf8")) as { nodeId: string }).nodeId;
    }
    return this.#id;
  }

  /** Sets how wrong its wall clock is, in milliseconds. */
  setClockOffset(offsetMs: number): void {
    writeFileSync(this.#clockOffset, String(offsetMs));
  }

  /** Delays its syncs until the returned function is called, which returns true if at least one was delayed. */
  hangSyncs(): () => boolean {
    writeFileSync(this.#hangingSyncs, "");
    return () => {
      const wasDelayed = readFileSync(this.#hangingSyncs).length > 0;
      rmSync(this.#hangingSyncs);
      return wasDelayed;
    };
  }

  start(): Daemon {
    const running = this.daemon;
    if (running !== undefined) return running;
    if (this.#startCount === 0) this.setClockOffset(0);
    const daemon = this.#spawn([], `${this.name}.${++this.#startCount}`);
    this.#daemon = daemon;
    void daemon.ended.then((ended) => this.#ended(ended));
    return daemon;
  }

  /** Runs a command of `disterd` on the data of the stopped node, which can get another id. @throws Error if it fails. */
  async offline(command: readonly string[]): Promise<void> {
    const { code, stderr } = await this.#spawn(command, `${this.name}.offline`).ended;
    if (code !== 0) throw new Error(`disterd ${command.join(" ")} failed on ${this.name}: ${stderr}`);
    this.#id = undefined;
  }

  #spawn(command: readonly string[], name: string): Daemon {
    const stderr = join(this.#directory, `${name}.stderr`);
    const faults = { clockOffset: this.#clockOffset, hangingSyncs: this.#hangingSyncs };
    const files = { cwd: this.#directory, stdout: this.logPath, stderr, ...faults };
    return new Daemon([...command, ...this.#args], files, this.#commandBefore);
  }

  /** Allows certain process exits until the returned function is called. */
  expectExit(excuse: ExpectedExit): () => void {
    // Wraps the function, which may be added twice.
    const entry: ExpectedExit = (ended) => excuse(ended);
    this.#excuses.add(entry);
    return () => this.#excuses.delete(entry);
  }

  /** Sends a signal that ends the process, and waits for its exit. */
  async end(signal: "SIGKILL" | "SIGTERM"): Promise<Ended | undefined> {
    const daemon = this.daemon;
    if (daemon === undefined) return undefined;
    // Also allows a regular exit right before the signal arrives.
    const undo = this.expectExit((ended) => ended.signal === signal || (signal === "SIGTERM" && isStop(ended)));
    daemon.signal(signal);
    const ended = await daemon.ended;
    undo();
    return ended;
  }

  /** Reserves this node, so that no other nemesis starts or ends it; returns false if it is reserved already. */
  claim(): boolean {
    if (this.#claimed) return false;
    this.#claimed = true;
    return true;
  }

  release(): void {
    this.#claimed = false;
  }

  get isClaimed(): boolean {
    return this.#claimed;
  }

  #ended(ended: Ended): void {
    const { code, signal, stderr } = ended;
    appendFileSync(join(this.#directory, `${this.name}.exits`), `${JSON.stringify({ code, signal, stderr })}\n`);
    if ([...this.#excuses].some((excuse) => excuse(ended))) return;
    this.#onUnexpected({ node: this.name, code, signal, stderr: stderr.slice(-2_000) });
  }
}

/** A requested stop: code 0, or code 1 without output if a part did not stop within eight seconds. */
function isStop({ code, signal, stderr }: Ended): boolean {
  return signal === "SIGTERM" || code === 0 || (code === 1 && stderr === "");
}
