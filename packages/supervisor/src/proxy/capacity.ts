/** Bounds the connections of a proxy, their memory, and their idle time. It knows no socket. See docs/internals/proxy.md. */
import type { Clock, Timer } from "@dister/types/internal";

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

/**
 * What a connection is doing.
 * - `waiting`: it waits for its caller to send or to read.
 * - `working`: it waits for the program.
 * - `lasting`: it is a tunnel or a stream of events, which may be silent for any time.
 */
export type Activity = "waiting" | "working" | "lasting";

/** The record of one connection. Only {@link Capacity} changes it. */
export interface Slot {
  activity: Activity;
  /** When the connection last made progress. */
  sinceMs: number;
  heldBytes: number;
  /** Must close the connection and free its memory at once. The slot has already been given up. */
  readonly evict: (cause: "timeout" | "crowded") => void;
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
/** The most bytes that a connection of each size class holds. */
const SIZE_CLASSES = [0, 2 << 10, 8 << 10, 24 << 10, Number.POSITIVE_INFINITY];
/** The share of the bytes from which the buffers count as tight. */
const TIGHT_SHARE = 1 / 8;
/** This many blocked connections stay even if the system is full, because another program may have filled it. */
const SPARED_BLOCKED_COUNT = 8;
const SWEEP_MS = 1_000;
const LOG_PAUSE_MS = 60_000;

/** Returns the limits for a process that can have this many open files. */
export function capacityFor(openFilesMax: number): CapacityLimits {
  const usable = openFilesMax - Math.min(openFilesMax * RESERVED_FILES.share, RESERVED_FILES.countMax);
  return { ...CAPACITY, connectionCount: Math.min(CAPACITY.connectionCount, Math.ceil(usable / 2)) };
}

/**
 * At a limit, the connection that has been stuck for the longest time makes way. An ordinary caller keeps making progress, so a
 * flood displaces its own connections.
 *
 * Invariant: each slot is in the set of its activity, and each set is ordered by `sinceMs`.
 */
export class Capacity {
  readonly #clock: Clock;
  readonly #options: CapacityOptions;
  #limits: CapacityLimits;
  readonly #slots = { waiting: new Set<Slot>(), working: new Set<Slot>(), lasting: new Set<Slot>() };
  /** For each size class: its slots in the order in which they have entered it, and the sum of their bytes. */
  readonly #classes = SIZE_CLASSES.map((bytesMax) => ({ bytesMax, slots: new Set<Slot>(), heldBytes: 0 }));
  #heldBytes = 0;
  /** The slots whose receiver takes no more bytes, in the order in which that began. */
  readonly #blocked = new Set<Slot>();
  /** Set while there are connections. */
  #timer: Timer | undefined;
  #quietUntilMs = 0;

  constructor(clock: Clock, options: CapacityOptions) {
    this.#clock = clock;
    this.#options = options;
    this.#limits = options.limits(0);
  }

  /** The number of open connections. */
  get count(): number {
    const { waiting, working, lasting } = this.#slots;
    return waiting.size + working.size + lasting.size;
  }

  get lastingCount(): number {
    return this.#slots.lasting.size;
  }

  /** Whether connections should read in small pieces, so that many slow callers fit into the buffers. */
  get isTight(): boolean {
    return this.#heldBytes > this.#limits.heldBytes * TIGHT_SHARE;
  }

  /** Returns the slot of a new connection, which is `waiting`. If the proxy is full, another connection is evicted first. */
  admit(evict: Slot["evict"]): Slot {
    this.#makeRoom(1);
    const slot: Slot = { activity: "waiting", sinceMs: this.#clock.nowMs(), heldBytes: 0, evict };
    this.#slots.waiting.add(slot);
    this.#timer ??= this.#clock.setTimer(SWEEP_MS, () => this.#sweep());
    return slot;
  }

  /** Makes a connection long-lived for the rest of its exchange. Returns false if there are too many such connections. */
  prolong(slot: Slot): boolean {
    if (slot.activity === "lasting") return true;
    if (this.lastingCount + 1 > this.#limits.connectionCount * LASTING_SHARE) {
      this.#note(`${this.lastingCount} long-lived connections are open, which is the limit. Further ones are refused`);
      return false;
    }
    this.progress(slot, "lasting");
    this.#options.onChange?.();
    return true;
  }

  /** Records that a connection has made progress, or has changed its activity. */
  progress(slot: Slot, activity: Activity): void {
    if (!this.#slots[slot.activity].delete(slot)) return;
    slot.activity = activity;
    slot.sinceMs = this.#clock.nowMs();
    this.#slots[activity].add(slot);
  }

  /** Records how many bytes wait in the proxy for a connection. That can evict any connection, including this one. */
  hold(slot: Slot, heldBytes: number): void {
    if (heldBytes === slot.heldBytes || !this.#slots[slot.activity].has(slot)) return;
    this.#setHeld(slot, heldBytes);
    while (this.#heldBytes > this.#limits.heldBytes) {
      this.#note("the buffers of the proxy are full. The longest stuck connections are closed");
      // Take the size class that fills most of the room, so that a flood of small buffers spares an upload, and the other way round.
      const fullest = this.#classes.reduce((most, one) => (one.heldBytes > most.heldBytes ? one : most));
      this.#evict(first(fullest.slots)!, "crowded");
    }
  }

  /**
   * Records whether the caller or the program has stopped taking bytes. Several megabytes then wait in the buffers of the system,
   * where {@link hold} does not count them. That can evict other connections.
   */
  setBlocked(slot: Slot, isBlocked: boolean): void {
    if (!isBlocked) return void this.#blocked.delete(slot);
    if (this.#blocked.has(slot) || !this.#slots[slot.activity].has(slot)) return;
    this.#blocked.add(slot);
    this.#relieveSystem();
  }

  /** Gives up the slot of a closed connection. Does nothing if the slot was given up before. */
  release(slot: Slot): void {
    if (!this.#slots[slot.activity].delete(slot)) return;
    this.#setHeld(slot, 0);
    this.#blocked.delete(slot);
    this.#options.onChange?.();
    if (this.count > 0) return;
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  /** The oldest slot of the more crowded activity, so that a flood of one kind spares the other. Long-lived connections go last. */
  get #longestStuck(): Slot {
    const { waiting, working, lasting } = this.#slots;
    return first(waiting.size >= working.size ? waiting : working) ?? first(lasting)!;
  }

  #setHeld(slot: Slot, heldBytes: number): void {
    const before = this.#classes.find(({ bytesMax }) => slot.heldBytes <= bytesMax)!;
    const after = this.#classes.find(({ bytesMax }) => heldBytes <= bytesMax)!;
    if (after !== before) before.slots.delete(slot);
    if (heldBytes > 0) after.slots.add(slot);
    before.heldBytes -= slot.heldBytes;
    after.heldBytes += heldBytes;
    this.#heldBytes += heldBytes - slot.heldBytes;
    slot.heldBytes = heldBytes;
  }

  #makeRoom(newCount: number): void {
    this.#limits = this.#options.limits(this.count);
    while (this.count + newCount > this.#limits.connectionCount) {
      this.#note(`${this.count} connections are open, which is the limit. The longest stuck ones are closed`);
      this.#evict(this.#longestStuck, "crowded");
    }
  }

  #relieveSystem(): void {
    while (this.#blocked.size > SPARED_BLOCKED_COUNT && this.#options.isSystemFull()) {
      this.#note(
        "the machine's memory for TCP (net.ipv4.tcp_mem) is nearly full. The longest stuck connections are closed",
      );
      this.#evict(first(this.#blocked)!, "crowded");
    }
  }

  /**
   * Applies the time limit. It also applies the limit on connections, because none is admitted while the descriptors are used up,
   * and that of the system, whose buffers keep filling after a connection is blocked.
   */
  #sweep(): void {
    const nowMs = this.#clock.nowMs();
    for (const slot of this.#slots.waiting) {
      if (nowMs - slot.sinceMs < CALLER_IDLE_MS) break;
      this.#evict(slot, "timeout");
    }
    this.#makeRoom(0);
    this.#relieveSystem();
    if (this.count > 0) this.#timer = this.#clock.setTimer(SWEEP_MS, () => this.#sweep());
  }

  #evict(slot: Slot, cause: Parameters<Slot["evict"]>[0]): void {
    this.release(slot);
    slot.evict(cause);
  }

  #note(line: string): void {
    const nowMs = this.#clock.nowMs();
    if (nowMs < this.#quietUntilMs) return;
    this.#quietUntilMs = nowMs + LOG_PAUSE_MS;
    this.#options.log(line);
  }
}

function first(slots: ReadonlySet<Slot>): Slot | undefined {
  return slots.values().next().value;
}
