import { isIPv4, isIPv6 } from "node:net";

/** The address of an instance or a node, as the type and the data of a DNS record. */
export interface Host {
  readonly type: "A" | "AAAA" | "CNAME";
  readonly data: string;
  /** The bytes of an IP address, in hexadecimal; empty for a name. */
  readonly hex: string;
}

/**
 * A set of hosts, grouped by DNS record type and in no defined order. It counts references: a host stays in the set until it has
 * been removed as often as it was added.
 */
export class HostSet {
  readonly byType: Readonly<Record<Host["type"], Host[]>> = { A: [], AAAA: [], CNAME: [] };
  readonly #places = new Map<string, { at: number; count: number }>();

  get size(): number {
    return this.#places.size;
  }

  /** @param step - 1 adds a host, -1 removes it. */
  count(host: Host, step: 1 | -1): void {
    const hosts = this.byType[host.type];
    const place = this.#places.get(keyOf(host)) ?? { at: hosts.push(host) - 1, count: 0 };
    this.#places.set(keyOf(host), place);
    place.count += step;
    if (place.count > 0) return;
    const last = hosts.at(-1)!;
    hosts[place.at] = last;
    hosts.pop();
    this.#places.get(keyOf(last))!.at = place.at;
    this.#places.delete(keyOf(host));
  }
}

/** Returns a unique key for a host. A name gets a final dot, because it may otherwise look like an IP address. */
function keyOf({ type, data }: Host): string {
  return type === "CNAME" ? `${data}.` : data;
}

/** Whether a name is valid in DNS. Check this before encoding a name, because the codec does not verify lengths. */
export function isDnsName(name: string): boolean {
  return name.length <= 253 && name.split(".").every((label) => /^[ -~]{1,63}$/.test(label));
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
