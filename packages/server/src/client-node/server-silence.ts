import { type Clock, DisterError, type NodeId } from "@dister/types";

/**
 * A call is late this many milliseconds after its answer was due. A server that then leaves a probe unanswered for as long may be
 * silent. Both together stay well below a second.
 */
export const LATE_MS = 200;

interface ServerSilenceParts {
  /** Makes a call that a server answers at once, whatever its state. */
  readonly probe: (server: NodeId) => Promise<unknown>;
  readonly connected: () => readonly NodeId[];
  readonly clock: Clock;
}

/** What a call expects of its server. */
export interface Expectation {
  /** For how long the server may hold the call on purpose, in milliseconds. Default: 0. */
  readonly waitMs?: number | undefined;
  /** True if the server must be probed soon although the call may wait, because the call is a write that takes effect at once. */
  readonly isUrgent?: boolean | undefined;
  /** True if the caller can repeat the call at another server. The call then fails as soon as its server is silent. */
  readonly canMove?: boolean | undefined;
}

/** An open probe of a server. */
interface Suspicion {
  isSilent: boolean;
}

/**
 * Notices within half a second that a server is paused or cut off, long before its connection fails. A server is *suspected* from a
 * late call until its next answer. It is *silent* once it has missed a probe, and another server has answered one.
 *
 * So nothing is sent twice, and no machine moves, only because the cluster is slow or has no leader. A node that was itself paused
 * reads its server's answer before that of the other.
 */
export class ServerSilence {
  readonly #parts: ServerSilenceParts;
  readonly #suspicions = new Map<NodeId, Suspicion>();
  /** When each server last answered. */
  readonly #heardMs = new Map<NodeId, number>();
  /** For each server, the functions that fail its open calls which can move. */
  readonly #movable = new Map<NodeId, Set<() => void>>();

  constructor(parts: ServerSilenceParts) {
    this.#parts = parts;
  }

  isSilent(server: NodeId): boolean {
    return this.#suspicions.get(server)?.isSilent === true;
  }

  /**
   * Returns the result of a call that has just been sent.
   * @throws DisterError `DISTER_ERR_TIMEOUT` if the call can move and its server is silent. The server may still execute it.
   */
  watch<T>(server: NodeId, call: Promise<T>, { waitMs = 0, isUrgent, canMove }: Expectation): Promise<T> {
    const { clock } = this.#parts;
    const startMs = clock.nowMs();
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    const movable = this.#movable.getOrInsertComputed(server, () => new Set());
    const move = (): void => {
      end();
      reject(new DisterError("DISTER_ERR_TIMEOUT", { what: `server ${server}`, timeoutMs: clock.nowMs() - startMs }));
    };
    const end = (): void => {
      timer.cancel();
      movable.delete(move);
    };
    // The pauses double, so that a fleet which waits for an election adds few calls.
    const check = (): void => {
      this.#suspect(server);
      timer = clock.setTimer(Math.abs(clock.nowMs() - startMs - waitMs) + LATE_MS, check);
    };
    let timer = clock.setTimer((isUrgent ? 0 : waitMs) + LATE_MS, check);
    if (canMove) movable.add(move);
    call.then(
      (answer) => {
        end();
        this.#heard(server);
        resolve(answer);
      },
      (error: unknown) => {
        end();
        reject(error);
      },
    );
    return promise;
  }

  #heard(server: NodeId): void {
    this.#heardMs.set(server, this.#parts.clock.nowMs());
    this.#suspicions.delete(server);
  }

  #suspect(server: NodeId): void {
    const { probe, clock } = this.#parts;
    if (this.isSilent(server)) return void this.#compare(server, this.#suspicions.get(server)!);
    if (this.#suspicions.has(server) || clock.nowMs() - (this.#heardMs.get(server) ?? -LATE_MS) < LATE_MS) return;
    const suspicion = { isSilent: false };
    const timer = clock.setTimer(LATE_MS, () => void this.#compare(server, suspicion));
    this.#suspicions.set(server, suspicion);
    void probe(server).then(
      () => {
        timer.cancel();
        this.#heard(server);
      },
      () => {
        timer.cancel();
        if (this.#suspicions.get(server) === suspicion) this.#suspicions.delete(server);
      },
    );
  }

  /** Probes the other servers. If one answers first, the suspected server is silent. */
  async #compare(server: NodeId, suspicion: Suspicion): Promise<void> {
    const { probe, connected } = this.#parts;
    const isSuspected = (): boolean => this.#suspicions.get(server) === suspicion;
    const others = isSuspected() ? connected().filter((other) => other !== server) : [];
    const other = await Promise.any(others.map((one) => probe(one).then(() => one))).catch(() => undefined);
    if (other !== undefined) this.#heard(other);
    if (other === undefined || !isSuspected()) return;
    suspicion.isSilent = true;
    for (const move of this.#movable.get(server) ?? []) move();
  }
}
