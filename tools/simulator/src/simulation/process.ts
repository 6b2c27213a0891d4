import type { CoreStatus, RaftNode } from "@dister/raft/internal";
import type { Gateway, LeaseKeeper, LeaseRenewals, MemberAuthorizer, WhileLeader } from "@dister/server/internal";
import type { Store } from "@dister/store";
import type {
  ChangeEvent,
  Clock,
  CommandOutcome,
  LogEntry,
  LogId,
  LogPosition,
  LogStore,
  LogWrite,
  NodeId,
  StampedCommand,
  Transport,
} from "@dister/types";
import type { MachineDisk } from "./disk.ts";
import { InstrumentedLog } from "./instrumented-log.ts";
import { type DatabaseImage, InstrumentedState, type StateListener } from "./instrumented-state.ts";
import { LogModel, type LogSummary } from "./log-model.ts";
import type { MachineClock } from "./machine-clock.ts";
import type { Network } from "./network.ts";
import type { RunSettings } from "./settings.ts";
import type { Simulation } from "./simulation.ts";

/** The parts of the real server that a process runs above Raft. */
export interface Member {
  readonly gateway: Gateway;
  readonly leases: LeaseRenewals;
  readonly leading: WhileLeader<LeaseKeeper>;
  readonly authorizer: MemberAuthorizer;
}

export interface MemberParts {
  readonly raft: RaftNode<CommandOutcome>;
  readonly transport: Transport;
  readonly clock: Clock;
}

/** Injected damage to the files of a machine. */
export type Damage = "none" | "log";

/** What a process knows of the machine that it runs on. To crash or start that machine, use `Cluster.machineOf`. */
export interface Host {
  readonly id: NodeId;
  readonly name: string;
  readonly simulation: Simulation;
  readonly network: Network;
  readonly settings: RunSettings;
  readonly disk: MachineDisk;
  readonly clock: MachineClock;
  readonly checker: ProcessListener;
  readonly starts: number;
  readonly damage: Damage;
  readonly durablyApplied: LogPosition;
  process: Process | null;
  model: LogModel | null;
  saveImage(image: DatabaseImage): void;
  crashDisk(kind: "kill" | "power", retainedShare?: number): void;
  assertStopReason(error: unknown): void;
}

/** Receives the events of a process. `Invariant` says when each one occurs. */
export interface ProcessListener {
  opened(process: Process, log: LogStore, found: LogSummary): void;
  started(process: Process): void;
  stepped(process: Process): void;
  ended(process: Process): void;
  appending(process: Process, write: LogWrite): void;
  resetting(process: Process): void;
  compacting(process: Process): void;
  applied(process: Process, entries: readonly LogEntry[], outcomes: readonly (CommandOutcome | undefined)[]): void;
  changed(process: Process, event: ChangeEvent): void;
  streamReset(process: Process, logId: LogId): void;
  chunkReceived(process: Process): void;
  restored(process: Process, position: LogPosition): void;
}

/** One process of a node, from its start to its end. */
export class Process {
  readonly machine: Host;
  isAlive = true;
  #deferred: (() => void)[] | null = null;
  readonly #endListeners: (() => void)[] = [];
  log!: InstrumentedLog;
  state!: InstrumentedState;
  raft: RaftNode<CommandOutcome> | null = null;
  member: Member | null = null;
  model: LogModel | null = null;

  constructor(machine: Host) {
    this.machine = machine;
  }

  get name(): string {
    return this.machine.name;
  }

  /** Times of a command that this node proposes as leader. */
  get times(): Pick<StampedCommand, "timeMs" | "wallMs"> {
    return { timeMs: this.member!.gateway.logClock.nowMs(), wallMs: this.machine.clock.wallMs };
  }

  get status(): CoreStatus {
    return this.raft!.status();
  }

  /** Runs the action in this process: after a pause, and never after its end. */
  readonly run = (action: () => unknown): void => {
    if (!this.isAlive) return;
    if (this.#deferred !== null) {
      this.#deferred.push(action);
      return;
    }
    action();
    this.machine.checker.stepped(this);
  };

  /** Calls the listener when the process ends, or at once if it has ended. */
  onEnd(listener: () => void): void {
    if (this.isAlive) this.#endListeners.push(listener);
    else listener();
  }

  get isPaused(): boolean {
    return this.#deferred !== null;
  }

  pause(): void {
    this.#deferred ??= [];
  }

  resume(): void {
    const deferred = this.#deferred ?? [];
    this.#deferred = null;
    const { simulation } = this.machine;
    // Each action runs in a separate event, like in an event loop.
    for (const action of deferred) simulation.after(0, `${this.name} runs a deferred action`, () => this.run(action));
  }

  opened(log: LogStore, store: Store): void {
    const { machine } = this;
    const found = summaryOf(log);
    machine.checker.opened(this, log, found);
    this.model = new LogModel(found);
    machine.model = this.model;
    this.log = new InstrumentedLog(log, {
      appending: (write) => {
        if (!this.isAlive) return;
        machine.checker.appending(this, write);
        this.model!.append(write);
      },
      appended: () => {
        if (this.isAlive) this.model!.completeStep();
      },
      resetting: (base) => {
        this.model!.reset(base);
        machine.checker.resetting(this);
      },
      resetDone: () => {
        if (this.isAlive) this.model!.completeStep();
      },
      compacting: (index) => {
        this.model!.compactedMax = Math.max(this.model!.compactedMax, index);
        machine.checker.compacting(this);
      },
    });
    this.state = new InstrumentedState(store, this.#stateListener());
  }

  /** Passes on events of the state machine until the process ends. */
  #stateListener(): StateListener {
    const { machine } = this;
    const { checker } = machine;
    const whileAlive = (listener: () => void): void => {
      if (this.isAlive) listener();
    };
    return {
      applied: (entries, outcomes) => whileAlive(() => checker.applied(this, entries, outcomes)),
      changed: (event) => whileAlive(() => checker.changed(this, event)),
      streamReset: (logId) => whileAlive(() => checker.streamReset(this, logId)),
      chunkReceived: () => whileAlive(() => checker.chunkReceived(this)),
      transferResumed: () => machine.simulation.coverage.reached("snapshot transfer resumed"),
      transferInterrupted: () => machine.simulation.coverage.reached("snapshot transfer interrupted"),
      restored: (position) => whileAlive(() => checker.restored(this, position)),
      checkpointed: (image) => whileAlive(() => machine.saveImage(image)),
    };
  }

  ready(raft: RaftNode<CommandOutcome>, member: Member): void {
    this.raft = raft;
    this.member = member;
    this.machine.checker.started(this);
    this.machine.checker.stepped(this);
  }

  statusChanged(): void {
    if (!this.isAlive) return;
    this.member?.gateway.statusChanged();
    this.member?.leading.statusChanged();
  }

  restored(): void {
    this.machine.simulation.coverage.reached("snapshot installed");
  }

  /** Ends the process after a fatal error, which must have an injected fault as its cause. */
  fail(error: unknown): void {
    if (!this.isAlive) return;
    this.machine.simulation.trace.line(`  ${this.name} stopped: ${String(error)}`);
    try {
      this.machine.assertStopReason(error);
    } catch (violation) {
      this.machine.simulation.fail(violation as Error);
    }
    this.end("power");
  }

  end(kind: "kill" | "power", retainedShare?: number): void {
    if (!this.isAlive) return;
    const { machine } = this;
    this.isAlive = false;
    machine.checker.ended(this);
    machine.network.disconnect(machine.id);
    machine.process = null;
    this.#deferred = null;
    if (this.state !== undefined) {
      if (this.state.applied().index > machine.durablyApplied.index) {
        machine.simulation.coverage.reached("state machine ended with unsaved changes");
      }
      void this.state.close();
    }
    machine.crashDisk(kind, retainedShare);
    for (const listener of this.#endListeners.splice(0)) listener();
    void this.raft?.stop().catch(() => undefined);
  }
}

export function summaryOf(log: LogStore): LogSummary {
  const base = log.base();
  const terms: number[] = [];
  for (let index = base.index + 1; index <= log.lastIndex(); index++) terms.push(log.termAt(index)!);
  return { base, terms, hardState: log.hardState() };
}
