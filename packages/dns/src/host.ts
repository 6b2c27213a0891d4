import { isIPv4, isIPv6 } from "node:net";
import type { Rng } from "@dister/types";

/** Labels of 1 to 63 printable ASCII characters, with dots between them. */
const LABELS = /^[ -\-/-~]{1,63}(?:\.[ -\-/-~]{1,63})*$/;

/** The address of an instance or a node, as the type and the data of a DNS record. */
export interface Host {
  readonly type: "A" | "AAAA" | "CNAME";
  readonly data: string;
  /** The bytes of an IP address, in hexadecimal; empty for a name. */
  readonly hex: string;
}

/**
 * A set of hosts, grouped by DNS record type and in no defined order. The weight of a host is the sum of the weights that were
 * added for it, and the host stays in the set until all of them have been removed.
 */
export class HostSet {
  readonly byType: Readonly<Record<Host["type"], Host[]>> = { A: [], AAAA: [], CNAME: [] };
  /** The weight of each host in `byType`. */
  readonly #weights: Readonly<Record<Host["type"], number[]>> = { A: [], AAAA: [], CNAME: [] };
  readonly #places = new Map<string, number>();

  get size(): number {
    return this.#places.size;
  }

  get hasAddresses(): boolean {
    return this.size > this.byType.CNAME.length;
  }

  /** @param weight - a whole number, which is negative to remove a weight that was added before. */
  add(host: Host, weight: number): void {
    const hosts = this.byType[host.type];
    const weights = this.#weights[host.type];
    const at = this.#places.get(keyOf(host)) ?? hosts.push(host) - 1;
    this.#places.set(keyOf(host), at);
    weights[at] = (weights[at] ?? 0) + weight;
    if (weights[at] > 0) return;
    const last = hosts.at(-1)!;
    hosts[at] = last;
    weights[at] = weights.at(-1)!;
    hosts.pop();
    weights.pop();
    this.#places.set(keyOf(last), at);
    this.#places.delete(keyOf(host));
  }

  /** Draws one of the hosts of the given types, in proportion to the weights. */
  draw(types: readonly Host["type"][], rng: Pick<Rng, "next">): Host | undefined {
    let total = 0;
    for (const type of types) for (const weight of this.#weights[type]) total += weight;
    let left = Math.floor(rng.next() * total);
    for (const type of types) {
      const weights = this.#weights[type];
      for (let at = 0; at < weights.length; at++) {
        left -= weights[at]!;
        if (left < 0) return this.byType[type][at];
      }
    }
    return undefined;
  }

  /** Yields the hosts of one or two types in random order. */
  *shuffled(types: readonly Host["type"][], rng: Pick<Rng, "next">): Generator<Host> {
    const [first = [], second = []] = types.map((type) => this.byType[type]);
    // A shuffle that records only the moved positions, because few of the hosts fit into an answer.
    const moved = new Map<number, number>();
    for (let left = first.length + second.length; left > 0; left--) {
      const drawn = Math.floor(rng.next() * left);
      const at = moved.get(drawn) ?? drawn;
      moved.set(drawn, moved.get(left - 1) ?? left - 1);
      yield first[at] ?? second[at - first.length]!;
    }
  }
}

/** Returns a unique key for a host. A name gets a final dot, because it may otherwise look like an IP address. */
function keyOf({ type, data }: Host): string {
  return type === "CNAME" ? `${data}.` : data;
}

/** Whether a name is valid in DNS. Check this before encoding a name, because the codec does not verify lengths. */
export function isDnsName(name: string): boolean {
  return name.length <= 253 && LABELS.test(name);
}

/** Parses an address or a name. Returns undefined for text that no record can contain. */
export function hostOf(text: string): Host | undefined {
  if (isIPv4(text)) return { type: "A", data: text, hex: Buffer.from(text.split(".").map(Number)).toString("hex") };
  if (isIPv6(text)) return hostOfHex(ipv6Hex(text));
  const data = text.replace(/\.$/, "");
  return isDnsName(data) ? { type: "CNAME", data, hex: "" } : undefined;
}

export function hostOfHex(hex: string): Host | undefined {
  if (/^[\da-f]{8}$/.test(hex)) return { type: "A", data: Buffer.from(hex, "hex").join("."), hex };
  return /^[\da-f]{32}$/.test(hex) ? { type: "AAAA", data: hex.match(/.{4}/g)!.join(":"), hex } : undefined;
}

/** The address in a name under `in-addr.arpa` or `ip6.arpa`. */
export function reverseHex(name: string): string | undefined {
  const parts = name.split(".").slice(0, -2).reverse();
  if (name.endsWith(".in-addr.arpa")) return isIPv4(parts.join(".")) ? hostOf(parts.join("."))?.hex : undefined;
  return name.endsWith(".ip6.arpa") && parts.length === 32 ? hostOfHex(parts.join(""))?.hex : undefined;
}

/** Returns the 32 hexadecimal digits of an IPv6 address; empty for an address with a zone. */
function ipv6Hex(address: string): string {
  // Normalize through a URL, which converts an embedded IPv4 address to hexadecimal.
  const normal = URL.parse(`http://[${address}]`)?.hostname.slice(1, -1);
  if (normal === undefined) return "";
  const [head = "", tail = ""] = normal.split("::").map((half) =>
    half
      .split(":")
      .map((group) => (group === "" ? "" : group.padStart(4, "0")))
      .join(""),
  );
  return head + tail.padStart(32 - head.length, "0");
}
