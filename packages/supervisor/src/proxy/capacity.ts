/** Bounds the connections of a proxy, their memory, and their idle time. It knows no socket. See packages/supervisor/docs/proxy.md. */
import type { Clock, Timer } from "@dister/types";

export interface CapacityOptions {
  /** Returns the present limits. It is called for each new connection, and once a second. */
  readonly limits: (connectionCount: number) => CapacityLimits;
  /** Whether the machine is about to run out of memory for the buffers of its sockets. */
  readonly isSystemFull: () => boolean;
  readonly log: (line: string) => void;
  /** Called when a connection has closed or has become long-lived. */
  readonly onChange?: () => void;
}

/** The bounds on what callers can make a proxy hold. */
export interface CapacityLimits {
  /** The most connections of callers. Each of them can need a second descriptor, for its connection to a process. */
  readonly connectionCount: number;
  /** The most bytes that wait in the proxy, for all connections together. */
  readonly heldBytes: number;
}

/** What a connection can be, in the order in which connections are closed at a limit, and with the names for the log. */
const PHASES = {
  idle: "idle connections",
  request: "unfinished requests",
  unanswered: "unanswered requests",
  reply: "replies under way",
  /** A tunnel or a stream of events, which may be silent for any time. */
  lasting: "long-lived connections",
};
export type Phase = keyof typeof PHASES;

/** The record of one connection. Only {@link Capacity} changes it. */
export interface ConnectionRecord {
  phase: Phase;
  /** When the time limit for the caller has begun to run. Undefined while the caller has no time limit. */
  waitingSinceMs: number | undefined;
  /** Must close the connection and free its memory at once. The record has already been released. */
  readonly evict: (cause: "timeout" | "crowded") => void;
}

export interface ConnectionState {
  readonly phase: Phase;
  /** The bytes that wait in the proxy. */
  readonly heldBytes: number;
  /** Whether the caller or the program has stopped taking bytes. Several megabytes then wait in the buffers of the system. */
  readonly isBlocked: boolean;
  /** Whether the caller must make progress within {@link CALLER_IDLE_MS}. */
  readonly hasTimeLimit: boolean;
}

export const CAPACITY: CapacityLimits = { connectionCount: 8_192, heldBytes: 32 << 20 };
/**
 * How long a connection may wait for its caller. Balancers give up an idle connection sooner (nginx after 60 s, Caddy after
 * 120 s), so they never send a request just as the proxy closes it.
 */
export const CALLER_IDLE_MS = 130_000;
/** The share of the connections that may be long-lived. The rest stays free for requests. */
const LASTING_SHARE = 7 / 8;
/** The descriptors that the proxy leaves to checks, to the pipes of processes, to files, and to the cluster. */
const RESERVED_FILES = { share: 0.5, countMax: 2_048 };
/** A phase that uses less than this share of a limit is skipped. Otherwise a proxy full of replies would close each new request. */
const SPARED_SHARE = 1 / 32;
/**
 * A caller sends its request a moment after it has connected. So idle connections are spared up to a larger share while all of them
 * are this new. Otherwise a burst of connections would displace callers before their first byte.
 */
const NEW_IDLE = { ageMs: 1_000, sparedShare: 1 / 4 };
/** The share of the bytes from which the buffers count as tight. */
const TIGHT_SHARE = 1 / 8;
/** This many blocked connections stay even if the system is full, because another program may have filled it. */
const SPARED_BLOCKED_COUNT = 8;
const SWEEP_MS = 1_000;

/** Returns the limits for a process that can have this many open files. */
export function capacityFor(openFilesMax: number): CapacityLimits {
  const usable = openFilesMax - Math.min(openFilesMax * RESERVED_FILES.share, RESERVED_FILES.countMax);
  return { ...CAPACITY, connectionCount: Math.min(CAPACITY.connectionCount, Math.ceil(usable / 2)) };
}

/** Invariant: an open connection is in `#connections`, and each {@link Usage} lists it only under its present phase. */
export class Capacity {
  readonly #clock: Clock;
  readonly #options: CapacityOptions;
  #limits: CapacityLimits;
  readonly #connections = new Usage();
  readonly #bytes = new Usage();
  readonly #blocked = new Usage();
  /** The lines that the next sweep logs, each with its number of connections. */
  readonly #unlogged = new Map<string, number>();
  /** Set while there are connections. */
  #timer: Timer | undefined;

  constructor(clock: Clock, options: CapacityOptions) {
    this.#clock = clock;
    this.#options = options;
    this.#limits = options.limits(0);
  }

  /** The number of open connections. */
  get count(): number {
    return this.#connections.total;
  }

  get lastingCount(): number {
    return this.#connections.phases.get("lasting")!.total;
  }

  /** Whether connections should read in small pieces, so that many slow callers fit into the buffers. */
  get isTight(): boolean {
    return this.#bytes.total > this.#limits.heldBytes * TIGHT_SHARE;
  }

  /** Returns the record of a new connection, which is idle. If the proxy is full, another connection is evicted first. */
  admit(evict: ConnectionRecord["evict"]): ConnectionRecord {
    this.#makeRoom(1);
    const record: ConnectionRecord = { phase: "idle", waitingSinceMs: this.#clock.nowMs(), evict };
    this.#connections.set(record, 1);
    this.#timer ??= this.#clock.setTimer(SWEEP_MS, () => this.#sweep());
    return record;
  }

  /** Makes a connection long-lived for the rest of its exchange. Returns false if there are too many such connections. */
  prolong(record: ConnectionRecord): boolean {
    if (record.phase === "lasting") return true;
    if (this.lastingCount + 1 > this.#limits.connectionCount * LASTING_SHARE) {
      this.logClosing("lasting", `${this.lastingCount} are already open, which is the limit`);
      return false;
    }
    this.update(record, { phase: "lasting", heldBytes: 0, isBlocked: false, hasTimeLimit: false });
    this.#options.onChange?.();
    return true;
  }

  /** Records that a caller has made progress, so that its time limit begins again. */
  progress(record: ConnectionRecord): void {
    if (record.waitingSinceMs !== undefined) record.waitingSinceMs = this.#clock.nowMs();
  }

  /** Records what a connection does and holds. That can evict any connection, including this one. */
  update(record: ConnectionRecord, { phase, heldBytes, isBlocked, hasTimeLimit }: ConnectionState): void {
    if (!this.#connections.has(record)) return;
    if (phase !== record.phase) this.#remove(record);
    const isNewlyBlocked = isBlocked && !this.#blocked.has(record);
    record.phase = phase;
    record.waitingSinceMs = hasTimeLimit ? (record.waitingSinceMs ?? this.#clock.nowMs()) : undefined;
    this.#connections.set(record, 1);
    this.#bytes.set(record, heldBytes);
    this.#blocked.set(record, isBlocked ? 1 : 0);
    while (this.#bytes.total > this.#limits.heldBytes) this.#evict(this.#bytes, "the buffers of the proxy are full");
    if (isNewlyBlocked) this.#relieveSystem();
  }

  /** Forgets a closed connection. Does nothing if it was released before. */
  release(record: ConnectionRecord): void {
    if (!this.#connections.has(record)) return;
    this.#remove(record);
    this.#options.onChange?.();
    if (this.count > 0) return;
    this.#flushLog();
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  /** Logs that a connection is about to be closed. Equal lines are counted, and logged once a second. */
  logClosing(phase: Phase, reason: string): void {
    const line = `of the ${PHASES[phase]}, because ${reason}.`;
    this.#unlogged.set(line, (this.#unlogged.get(line) ?? 0) + 1);
  }

  #flushLog(): void {
    for (const [line, count] of this.#unlogged) this.#options.log(`The proxy has closed ${count} ${line}`);
    this.#unlogged.clear();
  }

  #remove(record: ConnectionRecord): void {
    for (const usage of [this.#connections, this.#bytes, this.#blocked]) usage.set(record, 0);
  }

  #makeRoom(newCount: number): void {
    this.#limits = this.#options.limits(this.count);
    const { connectionCount } = this.#limits;
    while (this.count + newCount > connectionCount)
      this.#evict(this.#connections, `it has reached its limit of ${connectionCount} connections`);
  }

  #relieveSystem(): void {
    while (this.#blocked.total > SPARED_BLOCKED_COUNT && this.#options.isSystemFull())
      this.#evict(this.#blocked, "the machine's memory for TCP (net.ipv4.tcp_mem) is nearly full");
  }

  /**
   * Applies the time limit. It also applies the limit on connections, because none is admitted while the descriptors are used up,
   * and that of the system, whose buffers keep filling after a connection is blocked.
   */
  #sweep(): void {
    const nowMs = this.#clock.nowMs();
    for (const { amounts } of this.#connections.phases.values()) {
      for (const record of amounts.keys())
        if (nowMs - (record.waitingSinceMs ?? nowMs) >= CALLER_IDLE_MS) this.#timeOut(record);
    }
    this.#makeRoom(0);
    this.#relieveSystem();
    this.#flushLog();
    if (this.count > 0) this.#timer = this.#clock.setTimer(SWEEP_MS, () => this.#sweep());
  }

  #timeOut(record: ConnectionRecord): void {
    const advice = record.phase === "reply" ? ". A proxy that is named in --trust-proxy may read at any speed" : "";
    if (record.phase !== "idle")
      this.logClosing(record.phase, `the caller has stalled for ${CALLER_IDLE_MS / 1_000} s${advice}`);
    this.release(record);
    record.evict("timeout");
  }

  #evict(usage: Usage, reason: string): void {
    const nextToClose = usage.nextToClose(this.#clock.nowMs());
    this.logClosing(nextToClose.phase, reason);
    this.release(nextToClose);
    nextToClose.evict("crowded");
  }
}

/** Returns the share of a limit below which a phase is skipped, given its oldest connection. */
function sparedShare({ phase, waitingSinceMs }: ConnectionRecord, nowMs: number): number {
  const isNew = phase === "idle" && waitingSinceMs !== undefined && nowMs - waitingSinceMs < NEW_IDLE.ageMs;
  return isNew ? NEW_IDLE.sparedShare : SPARED_SHARE;
}

/** How much each connection uses of one limited resource. Each phase lists its connections from the oldest use to the newest. */
class Usage {
  total = 0;
  readonly phases = new Map(
    Object.keys(PHASES).map((phase) => [phase, { total: 0, amounts: new Map<ConnectionRecord, number>() }]),
  );

  /** The oldest connection of the first phase that is not spared. The total must be above zero. */
  nextToClose(nowMs: number): ConnectionRecord {
    const groups = Array.from(this.phases.values(), ({ total, amounts }) => ({
      total,
      oldest: amounts.keys().next().value,
    }));
    return groups.find(({ total, oldest }) => oldest && total >= this.total * sparedShare(oldest, nowMs))!.oldest!;
  }

  has(record: ConnectionRecord): boolean {
    return this.phases.get(record.phase)!.amounts.has(record);
  }

  set(record: ConnectionRecord, amount: number): void {
    const phase = this.phases.get(record.phase)!;
    const change = amount - (phase.amounts.get(record) ?? 0);
    phase.total += change;
    this.total += change;
    if (amount === 0) phase.amounts.delete(record);
    else phase.amounts.set(record, amount);
  }
}
