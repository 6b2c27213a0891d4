/** Shortest time for which a host is tried, in milliseconds: enough for a few handshakes. */
const TRY_MS_MIN = 1_000;
/**
 * Longest time, reached after rounds without an answer: each change of the host resets the backoff of the transport.
 */
const TRY_MS_MAX = 8_000;
/** Maximum number of hosts per node; the oldest is dropped. */
const HOSTS_MAX = 8;

/**
 * The possible hosts of a node and the one in use. That host stays in use while it works and for a short time
 * afterwards. Then the others are tried, starting with the last one where the node was observed.
 */
export class PeerRoute {
  /** Oldest first. */
  readonly #hosts: string[] = [];
  readonly #leftMs = new Map<string, number>();
  #current: string;
  /** Last observed host, tried next. */
  #next: string | undefined;
  #sinceMs: number;
  #tryMs = TRY_MS_MIN;
  #triedCount = 0;

  constructor(host: string, nowMs: number) {
    this.#hosts.push(host);
    this.#current = host;
    this.#sinceMs = nowMs;
  }

  get current(): string {
    return this.#current;
  }

  get hosts(): readonly string[] {
    return this.#hosts;
  }

  /** Adds a host. */
  offer(host: string): void {
    if (this.#hosts.includes(host)) return;
    this.#hosts.push(host);
    if (this.#hosts.length <= HOSTS_MAX) return;
    const oldest = this.#hosts.findIndex((one) => one !== this.#current && one !== host);
    const [dropped] = this.#hosts.splice(oldest, 1);
    this.#leftMs.delete(dropped!);
    if (this.#next === dropped) this.#next = undefined;
  }

  /**
   * Records the host where the node was observed. It is tried at once if the node is disconnected and the host has not
   * just failed, otherwise next.
   */
  prefer(host: string, { isUp, nowMs }: { isUp: boolean; nowMs: number }): void {
    this.offer(host);
    if (host === this.#current) return;
    this.#next = host;
    if (isUp) return;
    const restedMs = nowMs - (this.#leftMs.get(host) ?? Number.NEGATIVE_INFINITY);
    if (restedMs >= TRY_MS_MIN) this.#go(host, nowMs);
  }

  /** Changes to another host if the one in use has not worked for too long. Call this periodically. */
  update({ isUp, nowMs }: { isUp: boolean; nowMs: number }): void {
    if (isUp) {
      this.#sinceMs = nowMs;
      this.#tryMs = TRY_MS_MIN;
      this.#triedCount = 0;
      return;
    }
    if (this.#hosts.length === 1 || nowMs - this.#sinceMs < this.#tryMs) return;
    if (++this.#triedCount % this.#hosts.length === 0) this.#tryMs = Math.min(2 * this.#tryMs, TRY_MS_MAX);
    this.#go(this.#next ?? this.#following(), nowMs);
  }

  #following(): string {
    return this.#hosts[(this.#hosts.indexOf(this.#current) + 1) % this.#hosts.length]!;
  }

  #go(host: string, nowMs: number): void {
    this.#leftMs.set(this.#current, nowMs);
    this.#current = host;
    this.#next = undefined;
    this.#sinceMs = nowMs;
  }
}
