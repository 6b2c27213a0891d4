import { isIPv6 } from "node:net";

/** Connection limits of a port. */
export interface AdmissionLimits {
  /** Maximum number of connections in total. */
  readonly connectionsMax: number;
  /**
   * Maximum number of connections per IPv4 address or IPv6 /64 network. One IPv6 host can use any number of addresses in its
   * network.
   */
  readonly perAddressMax: number;
  /** Maximum number of connections whose handshake is not complete. */
  readonly pendingMax: number;
}

/** Whether a connection is accepted, and which other connection is closed to make room for it. */
export type AdmissionResult<T> =
  | { readonly admitted: true /** Connection to close, if any. */; readonly evicted: T | undefined }
  | { readonly admitted: false; readonly reason: string };

interface Source<T> {
  readonly key: string;
  count: number;
  /** The connections from this IPv4 address or IPv6 network whose handshake is not complete, in order of arrival. */
  readonly pending: Set<T>;
}

/**
 * Decides which incoming connections a port keeps. A connection is pending until its handshake is complete, and only pending
 * connections are ever evicted. When the port is full, the address with the most pending connections loses its oldest one, so
 * that idle connections from one address cannot block other addresses.
 */
export class Admission<T extends object> {
  readonly #limits: AdmissionLimits;
  readonly #sourceOf = new Map<T, Source<T>>();
  readonly #sources = new Map<string, Source<T>>();
  #pending = 0;

  constructor(limits: AdmissionLimits) {
    this.#limits = limits;
  }

  /** Number of admitted connections. */
  get count(): number {
    return this.#sourceOf.size;
  }

  /** Admits or rejects a new connection. An evicted connection is no longer counted. */
  admit(connection: T, address: string): AdmissionResult<T> {
    const { connectionsMax, perAddressMax, pendingMax } = this.#limits;
    const key = sourceOf(address);
    const known = this.#sources.get(key);
    let evicted: T | undefined;
    if (known !== undefined && known.count >= perAddressMax) {
      evicted = oldest(known);
      if (evicted === undefined) return { admitted: false, reason: `${perAddressMax} connections from one address` };
    } else if (this.count >= connectionsMax || this.#pending >= pendingMax) {
      evicted = this.#oldestOfMost();
      if (evicted === undefined) return { admitted: false, reason: `${connectionsMax} connections in total` };
    }
    if (evicted !== undefined) this.remove(evicted);
    const source = this.#sources.getOrInsertComputed(key, () => ({ key, count: 0, pending: new Set<T>() }));
    source.count++;
    source.pending.add(connection);
    this.#pending++;
    this.#sourceOf.set(connection, source);
    return { admitted: true, evicted };
  }

  /** Marks the handshake of a connection as complete. */
  complete(connection: T): void {
    if (this.#sourceOf.get(connection)?.pending.delete(connection) === true) this.#pending--;
  }

  /** Removes a closed connection; does nothing if it is not counted. */
  remove(connection: T): void {
    const source = this.#sourceOf.get(connection);
    if (source === undefined) return;
    this.complete(connection);
    this.#sourceOf.delete(connection);
    source.count--;
    if (source.count === 0) this.#sources.delete(source.key);
  }

  #oldestOfMost(): T | undefined {
    let most: Source<T> | undefined;
    for (const source of this.#sources.values()) {
      if (source.pending.size > (most?.pending.size ?? 0)) most = source;
    }
    return most === undefined ? undefined : oldest(most);
  }
}

function oldest<T>(source: Source<T>): T | undefined {
  const [first] = source.pending;
  return first;
}

/** Returns the key under which an address is counted: the whole IPv4 address, or the first 64 bits of an IPv6 address. */
export function sourceOf(address: string): string {
  const plain = address.replace(/^::ffff:(?=\d+\.)/, "").replace(/%.*/s, "");
  if (!isIPv6(plain)) return plain;
  const [head = "", tail] = plain.split("::");
  const groups = head === "" ? [] : head.split(":");
  if (tail !== undefined) {
    const rest = tail === "" ? [] : tail.split(":");
    while (groups.length + rest.length < 8) groups.push("0");
    groups.push(...rest);
  }
  return `${groups
    .slice(0, 4)
    .map((group) => Number.parseInt(group, 16).toString(16))
    .join(":")}::/64`;
}
