/** Shortest time for which a host is tried, in milliseconds: enough for a few handshakes. */
const TRY_MS_MIN = 1_000;
/**
 * Longest time for which a host is tried, in milliseconds. The time grows with each round without an answer, because each change
 * of the host resets the backoff of the transport.
 */
const TRY_MS_MAX = 8_000;
/** Maximum number of hosts per node; the oldest is dropped. */
const HOSTS_MAX = 8;

/**
 * The hosts at which a node may be reachable, and the host in use. The host in use stays so while it works, and for a short time
 * afterwards. Then the other hosts are tried in turn, starting with the host at which the node was last observed.
 */
export class PeerRoute {
  /** All candidate hosts, oldest first. */
  readonly #hosts: string[] = [];
  /** For each host, when it last stopped being the host in use. */
  readonly #leftMs = new Map<string, number>();
  #current: string;
  /** Last observed host, tried next. */
  #next: string | undefined;
  /** When the host in use was chosen, or last worked. */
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
   * Records the host at which the node was observed. If the node is disconnected and this host has not just failed, the host is
   * tried at once. Otherwise, it is the next host to be tried.
   */
  prefer(host: string, { isUp, nowMs }: { isUp: boolean; nowMs: number }): void {
    this.offer(host);
    if (host === this.#current) return;
    this.#next = host;
    if (isUp) return;
    const restedMs = nowMs - (this.#leftMs.get(host) ?? Number.NEGATIVE_INFINITY);
    if (restedMs >= TRY_MS_MIN) this.#go(host, nowMs);
  }

  /**
   * Switches to another address of the peer if the connection to its current address has been down for too long. Call this
   * periodically.
   */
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
