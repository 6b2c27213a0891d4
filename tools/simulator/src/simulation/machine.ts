import { openLog } from "@dister/log";
import { RaftNode } from "@dister/raft/internal";
import { openStore } from "@dister/store";
import { isPurge } from "@dister/store/internal";
import type { CrashChoice } from "@dister/testing";
import {
  type Clock,
  type CommandOutcome,
  DisterError,
  isDisterError,
  type Logger,
  type LogPosition,
  type Membership,
  NO_LOGGER,
  type NodeId,
} from "@dister/types";
import { NO_MEMBERSHIP } from "@dister/types/internal";
import { countingScheduler } from "./counting-scheduler.ts";
import { MachineDisk } from "./disk.ts";
import type { DatabaseImage } from "./instrumented-state.ts";
import type { InvariantChecker } from "./invariant-checker.ts";
import type { LogModel } from "./log-model.ts";
import { MachineClock } from "./machine-clock.ts";
import type { Network } from "./network.ts";
import type { Damage, Host, Member, MemberParts, Process } from "./process.ts";
import type { Random } from "./random.ts";
import type { RunSettings } from "./settings.ts";
import type { Simulation } from "./simulation.ts";
import { Violation } from "./violation.ts";

/** Small, so that snapshots have many chunks and can be interrupted between them. */
const CHUNK_BYTES = 64;

/** A machine with its disk, its clocks, and at most one process. */
export class Machine implements Host {
  readonly id: NodeId;
  readonly name: string;
  readonly simulation: Simulation;
  readonly network: Network;
  readonly settings: RunSettings;
  readonly disk: MachineDisk;
  readonly clock: MachineClock;
  readonly random: Random;
  readonly bootstrap: Membership;
  readonly checker: InvariantChecker;
  readonly #startMember: (process: Process, parts: MemberParts) => Member;
  readonly #newProcess: (machine: Machine) => Process;
  process: Process | null = null;
  /** The database as of the last checkpoint. */
  image: Uint8Array | null = null;
  durablyApplied: LogPosition = { index: 0, term: 0 };
  damage: Damage = "none";
  /** Expected log of the current or last process. */
  model: LogModel | null = null;
  /** The node has refused to start because of a damaged log, and remains stopped. */
  refusedToStart = false;
  starts = 0;
  /** Earliest time of an automatic restart. */
  restartAtMs = 0;

  constructor(options: {
    id: NodeId;
    name: string;
    simulation: Simulation;
    network: Network;
    settings: RunSettings;
    bootstrap: Membership;
    checker: InvariantChecker;
    newProcess: (machine: Machine) => Process;
    startMember: (process: Process, parts: MemberParts) => Member;
  }) {
    this.id = options.id;
    this.name = options.name;
    this.simulation = options.simulation;
    this.network = options.network;
    this.settings = options.settings;
    this.bootstrap = options.bootstrap;
    this.checker = options.checker;
    this.#startMember = options.startMember;
    this.#newProcess = options.newProcess;
    this.random = this.simulation.random(`machine ${this.name}`);
    this.disk = new MachineDisk(this.simulation, this.name);
    this.clock = new MachineClock(this.simulation, this.name, this.random.between(0, 1e6));
    this.disk.files.makeDirectory("/data");
    this.disk.files.syncDirectory("/");
  }

  /** Stores the database as of a checkpoint. */
  saveImage({ bytes, applied }: DatabaseImage): void {
    this.image = bytes;
    this.durablyApplied = applied;
  }

  /** Starts a process, unless one is running or the node has refused to start. */
  start(): void {
    if (this.process !== null || this.refusedToStart) return;
    this.starts++;
    const process = this.#newProcess(this);
    this.process = process;
    void this.#open(process);
  }

  async #open(process: Process): Promise<void> {
    const { settings, simulation } = this;
    const clock: Clock = this.clock.forProcess(process.run);
    const logger: Logger = NO_LOGGER;
    try {
      const fileSystem = this.disk.forProcess({
        run: process.run,
        isAlive: () => process.isAlive,
        syncing: () => this.checker.syncing(process),
      });
      const identity = { group: "sim", nodeId: this.id, clusterId: "00000000000000C1" };
      const log = await openLog({
        directory: "/data/log",
        identity,
        canRepair: true,
        ...settings.log,
        fileSystem,
        logger,
      });
      if (!process.isAlive) return;
      const { image } = this;
      const state = await openStore({
        path: ":memory:",
        chunkBytes: CHUNK_BYTES,
        ...(image === null ? {} : { image }),
        logger,
        scheduler: countingScheduler(),
      });
      if (!process.isAlive) return void state.close();
      process.opened(log, state);
      const transport = this.network.transportOf(this.id, process.run, () => process.isAlive);
      const raft = await RaftNode.start<CommandOutcome>(
        {
          log: process.log,
          stateMachine: process.state,
          transport,
          clock,
          rng: simulation.random(`raft ${this.name} ${this.starts}`),
          logger,
          defer: (run) => void simulation.after(0, `${this.name} turn`, () => process.run(run)),
        },
        {
          id: this.id,
          bootstrapMembership: this.bootstrap.members.some(({ id }) => id === this.id) ? this.bootstrap : NO_MEMBERSHIP,
          raft: settings.raft,
          compaction: settings.compaction,
          isPurge,
          onFatal: (error) => process.fail(error),
          onStatus: () => process.statusChanged(),
          onRestored: () => process.restored(),
        },
      );
      if (process.isAlive) process.ready(raft, this.#startMember(process, { raft, transport, clock }));
    } catch (error) {
      if (process.isAlive) this.#onStartFailure(process, error);
    }
  }

  #onStartFailure(process: Process, error: unknown): void {
    if (isDisterError(error, "DISTER_ERR_LOG_CORRUPT") && this.damage !== "none") {
      this.simulation.coverage.reached("start refused because of a damaged log");
      this.refusedToStart = true;
      process.end("kill");
      return;
    }
    process.fail(error);
  }

  /**
   * Ends the process, by `kill -9` or a power loss.
   * @param retainedShare - share of the unsynced data that survives a power loss; default: random.
   */
  crash(kind: "kill" | "power", retainedShare?: number): void {
    this.process?.end(kind, retainedShare);
  }

  /** Removes data that does not survive the end of the process. */
  crashDisk(kind: "kill" | "power", retainedShare?: number): void {
    const { random } = this;
    const drawnShare = random.next();
    const share = retainedShare ?? drawnShare;
    const choice: CrashChoice =
      kind === "kill"
        ? { keepSector: () => true, keepName: () => true }
        : { keepSector: () => random.next() < share, keepName: () => random.next() < share };
    this.disk.crash(choice);
  }

  /** @throws Violation if no injected fault explains why the process has stopped itself. */
  assertStopReason(error: unknown): void {
    const { coverage } = this.simulation;
    const { injectedFault, isFull } = this.disk;
    const isDisk = error instanceof DisterError && error.code.startsWith("DISTER_ERR_DISK");
    if (injectedFault === "sync" && isDisk) return coverage.reached("failed sync stopped a node");
    if (injectedFault === "write" && isDisk) return coverage.reached("failed write stopped a node");
    if (isFull && isDisk) return coverage.reached("full disk stopped a node");
    if (this.damage !== "none" && isDisterError(error, "DISTER_ERR_LOG_CORRUPT")) return;
    const description = error instanceof Error ? (error.stack ?? error.message) : String(error);
    throw new Violation("unexpected-stop", `${this.name} stopped without an injected fault: ${description}`);
  }
}
