import type { Socket } from "node:net";
import { type Clock, LIMITS, type Timer } from "@dister/types";
import { Admission, sourceOf } from "./admission.ts";

/** How many handshakes run at a time. One that takes longer than `SLOT_MS` waits for its peer, and no longer counts. */
const SLOTS = 16;
const SLOT_MS = 250;
/**
 * How many handshakes can be unfinished, in all and for one address. With more, the port would close those of slow machines to make
 * room, and a fleet could be busy for ever with handshakes of which none ends.
 */
export const UNFINISHED_MAX = 0.75 * LIMITS.peerHandshakesMax;
const UNFINISHED_PER_ADDRESS_MAX = 2 * SLOTS;
/** The longest time for which handshakes give way to the accepting of connections, in milliseconds. */
const ACCEPTING_MS = 20;
/** No dialer sends this many bytes before its first answer. */
const EARLY_BYTES_MAX = 16 * 1024;

/** A connection whose handshake has not begun. */
interface Waiting {
  readonly socket: Socket;
  readonly source: string;
  /** Runs the handshake, and settles at its end. */
  readonly begin: () => Promise<unknown>;
  /** Stops reading from the socket, and puts back what was read. */
  readonly release: () => void;
  /** Closes the connection if it stays silent, or when its dialer must have given up. */
  timer: Timer;
}

/**
 * Makes the handshakes of strangers and client nodes take turns. A handshake costs milliseconds, and after an outage, thousands of
 * machines connect at once. Without turns, all handshakes would advance together until they time out, also those of the members.
 *
 * Addresses are served in rotation, so a flood from one address delays each other address by one handshake. Node.js accepts one
 * connection in each turn of the event loop. Handshakes therefore pause while connections arrive, which keeps those turns short, and
 * lets the connection of a member pass thousands of others in the kernel's queue.
 */
export class HandshakeQueue {
  readonly #clock: Clock;
  readonly #admission: Admission<Waiting>;
  /** The waiting connections of each address that have sent something, oldest first. The address that is served next comes first. */
  readonly #bySource = new Map<string, Set<Waiting>>();
  /** The unfinished handshakes, oldest first. Each occupies a slot until `untilMs`. */
  readonly #running = new Set<{ readonly source: string; readonly untilMs: number }>();
  /** Set while connections wait for a slot to expire. */
  #slotTimer: Timer | undefined;
  #isPlanned = false;
  #hasArrivals = false;
  #servedMs = Number.NEGATIVE_INFINITY;

  /** @param room - how many connections can wait. Beyond that, the address with the most loses its oldest one. */
  constructor(clock: Clock, room: () => number) {
    this.#clock = clock;
    this.#admission = new Admission({
      connectionsMax: Number.POSITIVE_INFINITY,
      perAddressMax: LIMITS.peerConnectionsPerAddressMax,
      get pendingMax() {
        return room();
      },
    });
  }

  /** Calls `begin` when the turn of a connection has come, unless the connection has closed by then. */
  add(socket: Socket, address: string, begin: Waiting["begin"]): void {
    const source = sourceOf(address);
    if (this.#bySource.size === 0 && this.#running.size < SLOTS) return void this.#run(source, begin);
    const closeAfter = (ms: number): Timer => this.#clock.setTimer(ms, () => socket.destroy());
    const timer = closeAfter(LIMITS.handshakeTimeoutMs);
    const waiting: Waiting = { socket, source, begin, release: readAhead(socket), timer };
    socket.once("close", () => this.#remove(waiting));
    const result = this.#admission.admit(waiting, address);
    if (!result.admitted) return void socket.destroy();
    result.evicted?.socket.destroy();
    this.#hasArrivals = true;
    // The dialer speaks first, so a silent connection needs no turn.
    socket.once("data", () => {
      if (socket.destroyed) return;
      timer.cancel();
      waiting.timer = closeAfter(LIMITS.handshakeWaitMsMax);
      this.#bySource.getOrInsertComputed(source, () => new Set<Waiting>()).add(waiting);
      this.#plan();
    });
  }

  #remove(waiting: Waiting): void {
    const same = this.#bySource.get(waiting.source);
    if (same?.delete(waiting) && same.size === 0) this.#bySource.delete(waiting.source);
    waiting.timer.cancel();
    this.#admission.remove(waiting);
    if (this.#bySource.size === 0) this.#slotTimer?.cancel();
  }

  #inSlots(): { readonly untilMs: number }[] {
    const nowMs = this.#clock.nowMs();
    return [...this.#running].filter(({ untilMs }) => untilMs > nowMs);
  }

  #hasRoom(): boolean {
    return this.#running.size < UNFINISHED_MAX && this.#inSlots().length < SLOTS;
  }

  #allows(source: string): boolean {
    return [...this.#running].filter((one) => one.source === source).length < UNFINISHED_PER_ADDRESS_MAX;
  }

  #plan(): void {
    if (this.#isPlanned || this.#bySource.size === 0) return;
    this.#isPlanned = true;
    setImmediate(() => {
      const givesWay = this.#hasArrivals && this.#clock.nowMs() - this.#servedMs < ACCEPTING_MS;
      this.#isPlanned = false;
      this.#hasArrivals = false;
      if (givesWay) this.#plan();
      else this.#serve();
    });
  }

  #serve(): void {
    this.#servedMs = this.#clock.nowMs();
    this.#slotTimer?.cancel();
    for (const [source, same] of this.#bySource) {
      if (!this.#hasRoom()) return this.#awaitSlot();
      if (!this.#allows(source)) continue;
      const [oldest] = same;
      this.#remove(oldest!);
      if (this.#bySource.delete(source)) this.#bySource.set(source, same);
      if (oldest!.socket.destroyed) continue;
      oldest!.release();
      void this.#run(source, oldest!.begin);
    }
  }

  #awaitSlot(): void {
    const [oldest] = this.#inSlots();
    const plan = (): void => this.#plan();
    this.#slotTimer = oldest && this.#clock.setTimer(Math.max(1, oldest.untilMs - this.#clock.nowMs()), plan);
  }

  async #run(source: string, begin: Waiting["begin"]): Promise<void> {
    const slot = { source, untilMs: this.#clock.nowMs() + SLOT_MS };
    this.#running.add(slot);
    await begin();
    this.#running.delete(slot);
    this.#plan();
  }
}

/**
 * Reads from a socket, because only that shows when its dialer has given up.
 * @returns the function that ends this, and puts the bytes back.
 */
function readAhead(socket: Socket): () => void {
  const chunks: Buffer[] = [];
  const keep = (chunk: Buffer): void => {
    chunks.push(chunk);
    if (socket.bytesRead > EARLY_BYTES_MAX) socket.destroy();
  };
  socket.on("data", keep);
  return () => {
    socket.off("data", keep).pause();
    if (chunks.length > 0) socket.unshift(Buffer.concat(chunks));
  };
}
